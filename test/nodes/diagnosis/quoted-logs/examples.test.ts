import { generateKeyPairSync } from "node:crypto"
import { inspect } from "node:util"
import { describe, expect, it } from "vitest"
import { limits } from "../../../../core/limits.ts"
import { listReader } from "../../../../core/store/list-reader.ts"
import { secretsIn } from "../../../../nodes/diagnosis/log-lines.ts"
import { type Given, quote } from "./quote.ts"

describe("a quoted log hides", () => {
  it.each<[Given, string]>([
    [{ variable: "DB=host=db password=a&b\\ c;d user=app" }, "a&b c;d"],
    [{ variable: "DB=Server=db;Password=a b&c,d;Encrypt=True" }, "a b&c,d"],
    [{ variable: "DB=jdbc:sqlserver://db;user=app;password=a b&c" }, "a b&c"],
    [{ variable: "DB=jdbc:oracle:thin:app/a-b&c@db:1521:shop" }, "a-b&c"],
    [{ variable: "DB=app:a/b@c@/shop" }, "a/b@c"],
    [{ variable: "DB=postgres://app:a/b+c@db/shop?application_name=me@home" }, "a/b+c"],
    [{ variable: "QUEUES=amqp://app:first1@a,amqp://app:second2@b" }, "first1"],
    [{ variable: "CACHE=cache:6379,password=a b;c,ssl=true" }, "a b;c"],
    [{ variable: "JAVA_OPTS=-Xmx1g -Ddb.password=a&b;c -server" }, "a&b;c"],
    [{ variable: 'CONFIG={"api_keys":["key1","key2"],"pin":73914}' }, "key2"],
    [{ variable: 'CONFIG={"api_keys":["key1","key2"],"pin":73914}' }, "73914"],
    [{ variable: "API_KEYS=first-key,second-key" }, "second-key"],
    [{ variable: "AUTHORIZATION=Bearer a1b2=c3d4" }, "a1b2=c3d4"],
    [{ secret: "https://hooks.example.com/T1/B2/0123456789abcdefghijklmn" }, "0123456789abcdefghijklmn"],
    [{ secret: "port 6379\nrequirepass Zx81&kQp@Lm2\n" }, "Zx81&kQp@Lm2"],
    [{ secret: "machine git login app password hunterhunter" }, "hunterhunter"],
    [{ secret: "<db><password>Zx 81;kQp</password></db>" }, "Zx 81;kQp"],
    [{ secret: "<?php\ndefine('DB_PASSWORD', 'Zx 81;kQp');" }, "Zx 81;kQp"],
    [{ secret: '{"user":"app","password":"Zx 81;kQp",}' }, "Zx 81;kQp"],
    [{ secret: "# the old one was Zx81kQpLm2\nuser=app" }, "Zx81kQpLm2"],
    [{ secret: '{"header":"Bearer Zx81kQpLm2"}' }, "Zx81kQpLm2"],
    [{ secret: '{"stripe":"Zx81kQpLm2,Yy81kQpLm2"}' }, "Zx81kQpLm2"],
    [{ secret: '{"account":12345678901234567891}' }, "12345678901234567891"],
    [{ secret: "<api><url>https://example.com</url><id>Zx81kQpLm2</id></api>" }, "Zx81kQpLm2"],
    [{ secret: "database=Zx81kQpLm2\ncache=Yy81kQpLm2" }, "Zx81kQpLm2"],
    [{ secret: "user:app\npassword:48213" }, "48213"],
    [{ secret: "users[0].password=Zx81k" }, "Zx81k"],
    [{ secret: "$db['password'] = 'Zx81k';" }, "Zx81k"],
    [{ secret: "Zx81kQp\n" }, btoa("Zx81kQp\n")],
    [{ secret: "contraseña" }, btoa("app:contraseña")],
    [{ secret: Buffer.from("/wD+gYKDhIXAwQ==", "base64") }, "/wD+gYKDhIXAwQ=="],
  ])("of %j the value %s", (given, value) => {
    expect(quote(`cannot use ${value} here`, given)).toBe("cannot use *** here")
  })

  it("the key of a service account, with its line ends or with their escapes", () => {
    const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" })
    const key = String(privateKey.export({ type: "pkcs8", format: "pem" })).trim()
    const secret = JSON.stringify({ type: "service_account", private_key: key }, undefined, 2)
    for (const printed of [key, JSON.stringify(key), inspect(key), key.replaceAll("\n", "\r\n"), secret])
      expect(quote(printed, { secret }).replaceAll("\\n", "")).not.toMatch(/\w/)
  })

  it.each([
    ["q8Zr/3kLw", 'invalid port ":q8Zr" after host', 'invalid port ":***" after host'],
    ["q8@Zr3kLw", 'could not translate host name "Zr3kLw@db"', 'could not translate host name "***@db"'],
  ])("the part of the password %s that a URL parser has mistaken for the address", (password, line, quoted) => {
    expect(quote(line, { variable: `DB=postgres://app:${password}@db/shop` })).toBe(quoted)
  })

  it.each([
    ["it's-Zx81kQp", `+ : 'it'"'"'s-Zx81kQp'`],
    ["Zx81''kQp", `+ : 'Zx81'"''"'kQp'`],
  ])("the password %s in the trace of BusyBox's shell", (password, line) => {
    expect(quote(line, { variable: `DB_PASSWORD=${password}` })).toBe("+ : '***'")
  })

  it("the start of a long secret that the program has cut off", () => {
    const secret = Array.from({ length: 50 }, (_, at) => at).join("-")
    expect(quote(`bad key ${secret.slice(0, 64)}...`, { secret })).toBe("bad key ***...")
  })

  it.each([
    ["postgres://app:q8Zr/3kL+w=@db/shop", "postgres://app:***@db/shop"],
    ["redis://:p@ss@cache:6379", "redis://:***@cache:6379"],
    ["https://ghp_a1b2c3@example.com/shop.git", "https://***@example.com/shop.git"],
    ["https://sk_live_1:@api.example.com", "https://***:@api.example.com"],
    ["amqp://a:first@one,amqp://b:second@two", "amqp://a:***@one,amqp://b:***@two"],
    ["dial: app:a/b:c@tcp(db:3306)/shop", "dial: app:***@tcp(db:3306)/shop"],
    ['{"level":"error","dsn":"app:a/b@unix(/db)/shop"}', '{"level":"error","dsn":"app:***@unix(/db)/shop"}'],
  ])("the credentials in %s, although the task was not given them", (line, quoted) => {
    expect(quote(line, {})).toBe(quoted)
  })

  it("a short password that is an ordinary word, but no word that contains it", () => {
    const quoted = quote("mysql -ppass: the password pass does not bypass it", { variable: "DB_PASSWORD=pass" })
    expect(quoted).toBe("mysql -p***: the password *** does not bypass it")
  })
})

describe("a quoted log keeps", () => {
  const error = 'database: connection to db.internal:5432/shop_production failed for "app" (ssl: true, retries: null)'

  it.each<Given>([
    { secret: "postgres://app:hunter22@db.internal:5432/shop_production" },
    { secret: "host=db.internal port=5432 dbname=shop_production user=app password=hunter22" },
    { secret: '{"user":"app","port":5432,"ssl":true,"ca":null,"note":"rotate if the connection failed"}' },
    { secret: "# The connection to production\ndatabase:\n  password: hunter22\n" },
    { secret: "purple connection database monkey" },
    { variable: "CONNECTION_STRING=Server=db.internal;Database=shop_production;User Id=app;Password=hunter22" },
    { variable: "DSN=app:hunter22@tcp(db.internal:5432)/shop_production" },
    { variable: 'CONFIG={"host":"db.internal","name":"shop_production"}' },
    { variable: "UPSTREAM=token-service:5432" },
    { variable: "COOKIE_SECURE=true" },
    { variable: "TOKEN_TTL=543" },
  ])("an ordinary error of a task with %j", (given) => {
    expect(quote(error, given)).toBe(error)
  })

  it.each([
    "404 Not Found - GET http://registry:4873/@shop/api",
    "at file:///app/node_modules/@shop/api/index.js:10:5",
    "cannot reach postgres://db:5432/shop?user=me@example.com",
    "cannot clone ssh://git@example.com/shop.git",
    "cannot reach postgres://postgres@db/shop",
    '{"url":"http://api:8080","user":"me@example.com"}',
    "C:\\new\\100% of 50%25 é 漢",
  ])("the line %s", (line) => {
    expect(quote(line, { variable: `LAST=${line}`, secret: "hunter22" })).toBe(line)
  })
})

// Work that grows with the square of these sizes would take far longer than the timeout of a test.
describe("a secret of the largest size", () => {
  const filled = (part: (at: number) => string): string =>
    Array.from({ length: limits.secretBytes / 2 }, (_, at) => part(at))
      .join("")
      .slice(0, limits.secretBytes)

  it("with many values is hidden in a long log", () => {
    const secret = filled((at) => `KEY_${at}=value-${at}-x\n`)
    const log = `${'{"message":"value- and\\t50%25"}'.repeat(500)}\n`.repeat(199)
    expect(quote(`${log}cannot use value-20000-x`, { secret })).toMatch(/"}\ncannot use \*\*\*$/)
  })

  it.each(['"\\', "a=", "a://b:@", "a:@(", "[", " '"])("that repeats %j is parsed", (part) => {
    expect(quote("cannot connect", { secret: `${filled(() => part)}\\` })).toBe("cannot connect")
  })
})

it("a line that is too long to be searched is left out", () => {
  const log = `${"hunter22 ".repeat(2_000)}\nSyntaxError`
  expect(quote(log, { secret: "hunter22" })).toBe("[a line of 18000 characters]\nSyntaxError")
})

describe("the log of a task", () => {
  function isWithheld(...values: ReadonlyArray<string>): boolean {
    const meta = { Version: { Index: 1 }, CreatedAt: "", UpdatedAt: "" }
    const secrets = values.map((value, at) => ({
      ...meta,
      ID: `id${at}`,
      Spec: { Name: `key${at}`, Labels: {}, Data: btoa(value) },
    }))
    const Secrets = secrets.map(({ ID, Spec }) => ({ SecretID: ID, SecretName: Spec.Name }))
    return secretsIn(listReader({ secrets }), { ContainerSpec: { Secrets } }) === undefined
  }

  it("is withheld if a secret is too short to be removed", () => {
    expect(isWithheld("123\n")).toBe(true)
  })

  it("is withheld if its secrets together are too large for a manager to parse", () => {
    const half = "x".repeat(128 * 1024)
    expect(isWithheld(half, half)).toBe(false)
    expect(isWithheld(half, half, "hunter22")).toBe(true)
  })
})
