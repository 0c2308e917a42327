// biome-ignore-all lint/suspicious/noTemplateCurlyInString: variables of compose files
import { rmSync } from "node:fs"
import { basename, join } from "node:path"
import { describe, expect, it } from "vitest"
import { requestOf } from "../../../client/connection/request.ts"
import { limits } from "../../../core/limits.ts"
import { Shop, server } from "../../support/shop.ts"

const commands = {
  deploy: ["deploy", "--detach"],
  "stack deploy": ["stack", "deploy", "--detach", "--rotate", "-c", "compose.yaml", "shop"],
  "stack deploy --compat spec": [
    "stack",
    "deploy",
    "--detach",
    "--rotate",
    "--compat",
    "spec",
    "-c",
    "compose.yaml",
    "shop",
  ],
}

type Variables = Readonly<Record<string, string>>

/** Returns a function that deploys the service web with these keys and variables. */
function deployer(command: ReadonlyArray<string>, shop = new Shop({ workers: 0 })) {
  return (keys: object, env: Variables, more: object = {}, ...flags: ReadonlyArray<string>) => {
    shop.write(
      "compose.yaml",
      JSON.stringify({
        ...(command[0] === "deploy" && { name: "shop" }),
        services: { web: { ...server, ...keys } },
        ...more,
      }),
    )
    shop.parts = { env: { ...env, DOCKER_CONFIG: shop.folder } }
    return shop.run(...command.slice(0, -1), ...flags, ...command.slice(-1))
  }
}

describe.each(Object.entries(commands))("%s", (_, command) => {
  it.each<[string, object, Variables, object?]>([
    ["a variable", { environment: { A: "${GONE}" } }, { GONE: "tulip" }],
    ["a variable that is passed on", { environment: ["GONE"] }, { GONE: "tulip" }],
    ["a variable that is passed on in a mapping", { environment: { GONE: null } }, { GONE: "tulip" }],
    ["a word of a command", { command: "sleep 1d $GONE" }, { GONE: "tulip" }],
    ["the end of a word", { environment: { A: "queue${GONE}" } }, { GONE: "tulip" }],
    ["a part of a URL", { environment: { A: "pg://${OTHER}:${GONE}@db" } }, { GONE: "tulip", OTHER: "app" }],
    ["a label", { deploy: { labels: { rule: "Host(`${GONE}`)" } } }, { GONE: "tulip" }],
    ["a health check", { healthcheck: { test: "true ${GONE}" } }, { GONE: "tulip" }],
    ["the end of a tag", { image: "redis:7${GONE}" }, { GONE: "-alpine" }],
    ["a port's address", { ports: ["${GONE}:8080:80"] }, { GONE: "127.0.0.1" }],
    ["a published port", { ports: ["${GONE}:80"] }, { GONE: "8080" }],
    ["a port's protocol", { ports: ["53:53${GONE}"] }, { GONE: "/udp" }],
    ["the mode of a mount", { volumes: ["/srv/a:/a${GONE}"] }, { GONE: ":ro" }],
    ["a part of a label's key", { labels: ["routers.${GONE}.rule=a"] }, { GONE: "tulip" }],
    ["a part of an alias", { networks: { default: { aliases: ["web${GONE}"] } } }, { GONE: "tulip" }],
    ["a user", { user: "${GONE}" }, { GONE: "1000" }],
    [
      "a word of a command that changes too",
      { command: "sleep 1d a $GONE b" },
      { GONE: "tulip" },
      { command: "sleep 2d a $GONE b c" },
    ],
    [
      "a word of a command whose neighbours change",
      { command: "sleep 1d a $GONE b" },
      { GONE: "tulip" },
      { command: "sleep 1d c $GONE d" },
    ],
    [
      "a value that has just moved into a variable",
      { environment: { A: "tulip" } },
      {},
      { environment: { A: "${GONE}" } },
    ],
  ])("refuses to blank %s, and names only the variable", async (_, keys, env, later = keys) => {
    const deploy = deployer(command)
    expect(await deploy(keys, env)).toMatchObject({ code: 0 })

    const { code, text } = await deploy(later, {})

    expect(text).toContain("the variable GONE is not set, which would empty or cut a value that web uses now")
    expect(text).not.toContain("tulip")
    expect(code).toBe(1)
    expect(await deploy(later, { ...env, GONE: "" })).toMatchObject({ code: 0 })
  })

  it("refuses an empty secret beside a new flag until it is allowed, which holds for one deploy", async () => {
    const deploy = deployer(command)
    const keys = { command: "sleep 1d --pass ${DB_PASSWORD} --new" }
    await deploy({ command: "sleep 1d --pass ${DB_PASSWORD}" }, { DB_PASSWORD: "tulip" })

    const refused = await deploy(keys, { DB_PASSWORD: "" })

    expect(refused).toMatchObject({ code: 1, text: expect.stringMatching(/is empty.*--allow-missing DB_PASSWORD/) })
    expect(await deploy({ command: "sleep 1d --pass ${DB_PASSWORD:-}" }, {})).toMatchObject({ code: 1 })
    expect(await deploy(keys, {}, {}, "--allow-missing", "DB_PASSWORD")).toMatchObject({ code: 0 })
    expect(await deploy(keys, {})).toMatchObject({ code: 0 })
    await deploy(keys, { DB_PASSWORD: "tulip" })
    expect(await deploy(keys, {})).toMatchObject({ code: 1 })
  })

  it.each<[string, string, string, string | undefined, number]>([
    ["${DB_PASSWORD:-changeme}", "DB_PASSWORD", "tulip", undefined, 1],
    ["${DATABASE_URL}", "DATABASE_URL", "postgres://shop:tulip-42@db/shop", "", 1],
    ["${DATABASE_URL}", "DATABASE_URL", "postgres://db/shop", "", 0],
    ["${MAX_TOKENS}", "MAX_TOKENS", "100", "", 0],
    ["${MAX_TOKENS}", "MAX_TOKENS", "100", undefined, 1],
    ["${COOKIE_SECURE:-false}", "COOKIE_SECURE", "true", undefined, 0],
    ["${ADMIN_PIN}", "ADMIN_PIN", "1234", "", 1],
    ["${LEVEL:-info}", "LEVEL", "debug", undefined, 0],
  ])("with %s, a change of %s from %j to %j exits with %i", async (A, name, before, after, code) => {
    const deploy = deployer(command)
    await deploy({ environment: { A } }, { [name]: before })
    expect(await deploy({ environment: { A } }, after === undefined ? {} : { [name]: after })).toMatchObject({ code })
  })

  it.each([
    ["an empty secret", "DB_PASSWORD=\nTITLE=shop\n", 1],
    ["another empty value", "DB_PASSWORD=tulip\nTITLE=\n", 0],
    ["a deleted line", "TITLE=shop\n", 0],
  ])("an env_file with %s (%j) exits with %i, also for a renamed service", async (_, text, code) => {
    const shop = new Shop({ workers: 0 })
    const deploy = deployer(command, shop)
    const keys = { env_file: "app.env" }
    shop.write("app.env", "DB_PASSWORD=tulip\nTITLE=shop\n")
    await deploy(keys, {})
    shop.write("app.env", text)
    expect(await deploy({}, {}, { services: { site: { ...server, ...keys } } })).toMatchObject({ code })
    expect(await deploy(keys, {})).toMatchObject({ code })
  })

  it.each<[string, object, number]>([
    ["its command", { command: "sh -c 'sleep 1d; app --pass $$DB_PASSWORD'" }, 1],
    ["its command, with a default", { command: "sh -c 'sleep 1d; app --pass $${DB_PASSWORD:-changeme}'" }, 1],
    ["its health check", { healthcheck: { test: "true $$DB_PASSWORD" } }, 1],
    ["a command that sets it", { command: "sh -c 'DB_PASSWORD=$$(cat /key); sleep 1d; app $$DB_PASSWORD'" }, 0],
  ])("without the line of a secret that the container expands in %s (%j) exits with %i", async (_, keys, code) => {
    const shop = new Shop({ workers: 0 })
    const deploy = (...flags: ReadonlyArray<string>) =>
      deployer(command, shop)({ env_file: "app.env", ...keys }, {}, {}, ...flags)
    shop.write("app.env", "DB_PASSWORD=tulip\nTITLE=shop\n")
    await deploy()
    shop.write("app.env", "TITLE=shop\n")
    expect(await deploy()).toMatchObject({ code })
    expect(await deploy("--allow-missing", "DB_PASSWORD")).toMatchObject({ code: 0 })
  })

  it("names its variables in the query for a manager of 0.15.0, which refuses them in the body", async () => {
    const shop = new Shop({ workers: 0 })
    shop.intercept = async (request, send) => {
      if (request.method !== "POST" || !request.url.includes("/releases")) return send()
      // Under another name, today's manager does not know the field either, and refuses it in the same words.
      const body: unknown = JSON.parse((await request.text()).replace('"Variables"', '"Unknown"'))
      const response = await send(requestOf("POST", request.url, body))
      return new Response((await response.text()).replace(".Unknown", ".Variables"), response)
    }
    const deploy = deployer(command, shop)
    const keys = { environment: { A: "${DB_PASSWORD:-changeme}" } }
    expect(await deploy(keys, { DB_PASSWORD: "tulip" })).toMatchObject({ code: 0 })
    expect(await deploy(keys, {})).toMatchObject({ code: 1, text: expect.stringContaining("DB_PASSWORD is not set") })
  })

  it("records a secret beside a variable that is not set", async () => {
    const deploy = deployer(command)
    const keys = { environment: { A: "${DB_PASSWORD:-changeme}", B: "${EXTRA}" } }
    expect(await deploy(keys, { DB_PASSWORD: "tulip" })).toMatchObject({ code: 0 })
    expect(await deploy(keys, {})).toMatchObject({ code: 1 })
  })

  it("refuses a renamed service that has lost its secret", async () => {
    const deploy = deployer(command)
    const keys = { environment: { A: "${DB_PASSWORD}" } }
    await deploy(keys, { DB_PASSWORD: "tulip" })
    expect(await deploy({}, {}, { services: { site: { ...server, ...keys } } })).toMatchObject({
      code: 1,
      text: expect.stringContaining("that site uses"),
    })
  })

  it.each<[string, object, object]>([
    ["an argument before it changes", { command: "sleep 1d $EXTRA" }, { command: "sleep 2d $EXTRA" }],
    ["a flag before it is deleted", { command: "sleep 1d --debug $EXTRA" }, { command: "sleep 1d $EXTRA" }],
    ["a flag after it is deleted", { command: "sleep 1d $A_TOKEN -v" }, { command: "sleep 1d $A_TOKEN" }],
    ["the suffix of its tag is deleted", { image: "redis:7-alpine${EXTRA}" }, { image: "redis:7${EXTRA}" }],
    ["its tag changes", { image: "redis:7.2${EXTRA}" }, { image: "redis:8${EXTRA}" }],
    [
      "a host after it changes",
      { environment: { A: "r://:${A_TOKEN}@a" } },
      { environment: { A: "r://:${A_TOKEN}@b" } },
    ],
    [
      "another value changes",
      { environment: ["A_TOKEN", "B=${B}", "C=1"] },
      { environment: ["A_TOKEN", "B=${B}", "C=2"] },
    ],
    ["it is new", { environment: { A: "a" } }, { environment: { A: "a", B: "${A_TOKEN}" } }],
    ["it has a default", { environment: { A: "a", B: "${A}" } }, { environment: { A: "${A:-b}", B: "${A}" } }],
  ])("accepts a variable that was never set if %s", async (_, before, after) => {
    const deploy = deployer(command)
    expect(await deploy(before, {})).toMatchObject({ code: 0 })
    expect(await deploy(after, {})).toMatchObject({ code: 0 })
  })
})

describe.each([commands.deploy, commands["stack deploy"]])("a variable that was blank at the last %s", (...command) => {
  const keys = { environment: { A: "${DB_PASSWORD}" } }

  it("is missed if its value was set by hand since", async () => {
    const shop = new Shop({ workers: 0 })
    const deploy = deployer(command, shop)
    await deploy(keys, {})
    await shop.does("service update --detach --env-add A=tulip shop_web")
    expect(await deploy(keys, {})).toMatchObject({ code: 1, text: expect.stringContaining("DB_PASSWORD is not set") })
  })

  it("is missed if a rollback has brought its value back", async () => {
    const shop = new Shop({ workers: 0 })
    const deploy = deployer(command, shop)
    const plain = { environment: { A: "${GONE}" } }
    await deploy(plain, { GONE: "tulip" })
    shop.settle()
    await deploy(plain, { GONE: "" })
    await shop.does("stack rollback --detach shop")
    expect(await deploy(plain, {})).toMatchObject({ code: 1, text: expect.stringContaining("GONE is not set") })
  })

  it("is still known as blank after the service was scaled", async () => {
    const shop = new Shop({ workers: 0 })
    const deploy = deployer(command, shop)
    await deploy({ command: "sleep 1d --debug $EXTRA" }, {})
    await shop.does("service scale --detach shop_web=2")
    expect(await deploy({ command: "sleep 1d $EXTRA" }, {})).toMatchObject({ code: 0 })
  })
})

describe("a service whose variables no release has recorded is judged by its text", () => {
  it.each<[string, object, Variables, number]>([
    ["a part of a URL", { environment: { A: "pg://app:${GONE}@db" } }, { GONE: "tulip" }, 1],
    ["a word of a command", { command: "sleep 1d $GONE" }, { GONE: "tulip" }, 1],
    ["a port's address", { ports: ["${GONE}:8080:80"] }, { GONE: "127.0.0.1" }, 1],
    ["a variable that was never set", { environment: { A: "pg://app:${GONE}@db" } }, {}, 0],
  ])("%s", async (_, keys, env, code) => {
    const shop = new Shop({ workers: 0 })
    const deploy = deployer(commands.deploy, shop)
    await deploy(keys, env)
    await shop.does("service update --detach --label-add by=hand shop_web")
    expect(await deploy(keys, {})).toMatchObject({ code })
  })
})

describe("a project's deploy refuses to blank", () => {
  const env = { DB_PASSWORD: "tulip" }

  it.each<[string, object, object, Variables]>([
    ["a config's content", { configs: ["c"] }, { configs: { c: { content: "port 1\npass ${DB_PASSWORD}\n" } } }, {}],
    ["an alternative", { command: "sleep 1d ${DB_PASSWORD:+--pass $DB_PASSWORD}" }, {}, {}],
    ["a value of an env_file", { env_file: "app.env" }, {}, { "app.env": "URL=pg://app:${DB_PASSWORD}@db" }],
    ["a value of .env", { environment: { A: "${URL}" } }, {}, { ".env": "URL=pg://app:${DB_PASSWORD}@db" }],
    ["a value that may not be unset", { environment: { A: "${DB_PASSWORD?}" } }, {}, {}],
  ])("%s", async (_, keys, more, files) => {
    const shop = new Shop({ workers: 0 })
    for (const [name, text] of Object.entries(files)) shop.write(name, text)
    const deploy = deployer(commands.deploy, shop)
    expect(await deploy(keys, env, more)).toMatchObject({ code: 0 })

    expect(await deploy(keys, { DB_PASSWORD: "" }, more)).toMatchObject({
      code: 1,
      text: expect.stringContaining("DB_PASSWORD is empty"),
    })
  })

  it("no alternative whose secret was never set", async () => {
    const deploy = deployer(commands.deploy)
    for (const port of [80, 81]) {
      const command = `sleep 1d \${DB_PASSWORD:+--pass $DB_PASSWORD} --port ${port}`
      expect(await deploy({ command }, {})).toMatchObject({ code: 0 })
    }
  })

  it("a secret", async () => {
    const deploy = deployer(commands.deploy)
    const more = { secrets: { s: { environment: "DB_PASSWORD" } } }
    expect(await deploy({ secrets: ["s"] }, env, more)).toMatchObject({ code: 0 })
    expect(await deploy({ secrets: ["s"] }, { DB_PASSWORD: "" }, more)).toMatchObject({ code: 1 })
  })
})

describe("a project's deploy", () => {
  const secret = { environment: { A: "${DB_PASSWORD:-changeme}" } }

  it.each<[string, string, string, number]>([
    ["a secret that the base file has too", "DB_PASSWORD=changeme", "DB_PASSWORD=tulip", 1],
    ["a setting that no other file has", "", "LEVEL=debug", 1],
    ["a setting that the base file has too", "LEVEL=info", "LEVEL=debug", 0],
  ])("without the optional env_file that had %s (%j, %j) exits with %i", async (_, base, local, code) => {
    const shop = new Shop({ workers: 0 })
    const deploy = deployer(commands.deploy, shop)
    const keys = { env_file: ["base.env", { path: "local.env", required: false }] }
    shop.write("base.env", base)
    shop.write("local.env", local)
    await deploy(keys, {})
    rmSync(join(shop.folder, "local.env"))
    expect(await deploy(keys, {})).toMatchObject({ code })
  })

  it("refuses a secret that .env empties and uses in another line", async () => {
    const shop = new Shop({ workers: 0 })
    const deploy = deployer(commands.deploy, shop)
    for (const [value, code] of [
      ["tulip", 0],
      ["", 1],
    ] as const) {
      shop.write(".env", `DB_PASSWORD=${value}\nURL=pg://app:\${DB_PASSWORD}@db\n`)
      expect(await deploy({ environment: { A: "${URL}" } }, {})).toMatchObject({ code })
    }
  })

  it("refuses a deleted line of an env_file that another line uses", async () => {
    const shop = new Shop({ workers: 0 })
    const deploy = deployer(commands.deploy, shop)
    const url = "URL=pg://app:${DB_PASSWORD}@db\n"
    shop.write("app.env", `DB_PASSWORD=tulip\n${url}`)
    await deploy({ env_file: "app.env" }, {})
    shop.write("app.env", url)
    expect(await deploy({ env_file: "app.env" }, {})).toMatchObject({ code: 1 })
  })

  it.each<[string, object]>([
    ["a folder of the project", { volumes: ["./site:/site:ro"] }],
    ["a folder that it writes", { volumes: ["./site:/site"] }],
    ["a step before its start", { pre_start: [{ command: "true" }] }],
  ])("refuses to lose the secret of a service with %s", async (_, keys) => {
    const shop = new Shop({ workers: 0 })
    const deploy = deployer(commands.deploy, shop)
    shop.write("site/index.html", "shop")
    shop.track("site")
    expect(await deploy({ ...secret, ...keys }, { DB_PASSWORD: "tulip" })).toMatchObject({ code: 0 })
    expect(await deploy({ ...secret, ...keys }, {})).toMatchObject({
      code: 1,
      text: expect.stringContaining("is not set"),
    })
  })

  it("reads each file once, so that its variables may come from a pipe", async () => {
    const shop = new Shop({ workers: 0 })
    const names = Array.from({ length: 200 }, (_, index) => `OPTION_${index}`)
    const environment = { ...secret.environment, ...Object.fromEntries(names.map((name) => [name, `\${${name}}`])) }
    shop.write(".env", "DB_PASSWORD=tulip")
    shop.write("app.env", "TITLE=shop")
    for (const version of ["1", "2"]) {
      const read: Array<string> = []
      shop.parts = { onRead: (path) => read.push(basename(path)) }
      shop.save({ web: { ...server, env_file: "app.env", environment: { ...environment, version } } })
      await shop.deploys(0, "--detach")
      expect(read.filter((name) => name.endsWith(".env"))).toEqual([".env", "app.env"])
    }
  })

  it("refuses an unset build argument", async () => {
    const shop = new Shop({ workers: 0 })
    const deploy = deployer(commands.deploy, shop)
    shop.write("app/Dockerfile", "FROM alpine:3.20\nARG API\nENV API=$API\n")
    const keys = { image: undefined, build: { context: "app", args: ["API"] } }
    expect(await deploy(keys, { API: "https://example.org" })).toMatchObject({ code: 0 })
    expect(await deploy(keys, {})).toMatchObject({ code: 1, text: expect.stringContaining("API is not set") })
  })

  it("judges only the services that it names, and the others keep their records beyond the history's limit", async () => {
    const shop = new Shop({ workers: 0 })
    const deploy = (version: number, env: Variables, ...named: ReadonlyArray<string>) => {
      shop.save({ db: { ...server, ...secret }, web: { ...server, labels: { version: `${version}` } } })
      shop.parts = { env: { ...env, DOCKER_CONFIG: shop.folder } }
      return shop.run("deploy", "--detach", ...named)
    }
    await deploy(0, { DB_PASSWORD: "tulip" })
    for (let version = 1; version <= limits.releases; version++)
      expect(await deploy(version, {}, "web")).toMatchObject({ code: 0 })
    expect(await deploy(0, {})).toMatchObject({ code: 1, text: expect.stringContaining("a secret that db uses") })
  })

  it("records a secret although it changes no service", async () => {
    const deploy = deployer(commands.deploy)
    await deploy({ environment: { A: "tulip" } }, {})
    await deploy(secret, { DB_PASSWORD: "tulip" })
    expect(await deploy(secret, {})).toMatchObject({ code: 1 })
  })

  it("names each of 300 lost variables", async () => {
    const deploy = deployer(commands.deploy)
    const names = Array.from({ length: 300 }, (_, index) => `SERVICE_${index}_PASSWORD`)
    const keys = { environment: Object.fromEntries(names.map((name) => [name, `\${${name}:-changeme}`])) }
    await deploy(keys, Object.fromEntries(names.map((name) => [name, "tulip"])))
    expect((await deploy(keys, {})).text.match(/is not set, which/g)).toHaveLength(300)
  })
})
