import fc from "fast-check"
import { describe, expect, it } from "vitest"
import { file } from "../../../core/files/entry.ts"
import { defaultClusterSpec } from "../../../core/model/cluster.ts"
import { pack } from "../../../core/tar/tar.ts"
import { Cluster } from "../../../sim/index.ts"
import { digestOf } from "../../../sim/session/digest.ts"
import { LiveSession } from "../../../sim/session/live-session.ts"
import { Replay } from "../../../sim/session/replay.ts"
import type { Run } from "../../../sim/session/run.ts"
import { describeDifference } from "../../../sim/session/run.ts"
import { readLink, runToLink } from "../../../sim/session/run-link.ts"
import { Session } from "../../../sim/session/session.ts"
import { Cleaner } from "../../../sim/session/sharing/cleaner.ts"
import { engineRequests, inputs, requests } from "../../../sim/session/sharing/decisions.ts"
import { sharedRun } from "../../../sim/session/sharing/share.ts"
import { StandIns } from "../../../sim/session/sharing/stand-ins.ts"
import type { Input } from "../../../sim/world/input.ts"
import { defaultStart } from "../../../sim/world/world.ts"
import { randomRuns } from "../../support/runs.ts"

/** As passwords are made, and as people make them. */
const secret = fc
  .tuple(
    fc.stringMatching(/^[a-z]{2}\d[A-Z]{2}\d[a-z]{1,2}\d{2}[A-Z]{1,4}$/),
    fc.constantFrom("", "-", "/", "+", ".", "!"),
    fc.stringMatching(/^[0-9][a-z][0-9][A-Z][0-9]{2}[a-z]{3}$/),
  )
  .map((parts) => parts.join(""))

const base64 = (text: string): string => Buffer.from(text).toString("base64")
const archive = (text: string): string => pack([["app/.env", file(text)]]).toString("base64")
const login = (text: string): string => base64(JSON.stringify({ username: "me", password: text, serveraddress: "reg" }))

/** The value of a field with the secret in it, in the form that the field has. */
function planted(decision: unknown, text: string): unknown {
  if (decision === "plain") return 1
  if (decision === "login") return login(text)
  if (decision === "archive") return { "/srv": archive(`KEY=${text}`) }
  if (decision !== "text") return text
  return {
    Name: text,
    Command: ["run", "--password", text],
    Env: [`A=${text}`, `DB_PASSWORD=${text}`],
    Data: base64(text),
    Labels: { [text]: text },
    ContainerSpec: { PullOptions: { RegistryAuth: login(text) } },
    archive: archive(text),
    CAConfig: { SigningCAKey: text },
    token: text,
    cookie: text,
    authorization: `Basic ${base64(text)}`,
    body: text,
  }
}

type Fields = Readonly<Record<string, unknown>>
const filled = (tag: string, name: string, fields: Fields, text: string): Fields => ({
  ...Object.fromEntries(Object.entries(fields).map(([field, decision]) => [field, planted(decision, text)])),
  [tag]: name,
})

/** Every kind of input, with the secret in every field. */
const allWith = (text: string): ReadonlyArray<Input> =>
  Object.entries(inputs).flatMap(([type, fields]) => {
    const input = filled("type", type, fields, text)
    const table = type === "request" ? requests : type === "engine" ? engineRequests : undefined
    const all = table
      ? Object.entries(table).map(([op, more]) => ({ ...input, request: filled("op", op, more, text) }))
      : [input]
    return all as unknown as ReadonlyArray<Input>
  })

const bytesIn = (json: string): string =>
  [...json.matchAll(/"([A-Za-z0-9+/=]{8,})"/g)]
    .map(([, text = ""]) => Buffer.from(text, "base64").toString("latin1"))
    .join("\n")

describe("a shared run", () => {
  it("has no secret, whatever field of whatever input it was in", () => {
    fc.assert(
      fc.property(secret, (text) => {
        for (const input of allWith(text)) {
          const json = JSON.stringify(new Cleaner([input]).input(input))
          expect(json).not.toContain(text)
          expect(json).not.toContain(base64(text))
          expect(bytesIn(json)).not.toContain(text)
        }
      }),
      { numRuns: 4 },
    )
  })

  it("keeps the values that are not secret", () => {
    const spec = {
      Name: "shop_db-2",
      Labels: { "com.docker.stack.namespace": "shop", "traefik.http.routers.db.rule": "Host(`db.example.org`)" },
      TaskTemplate: {
        ContainerSpec: {
          Image: `postgres:15.4-alpine3.18@sha256:${"a1".repeat(32)}`,
          Args: ["sh", "-c", "while true; do wget -qO- http://api:8080/health || exit 1; sleep 0.5; done"],
          Env: [
            "POSTGRES_USER=postgres",
            "POSTGRES_PASSWORD_FILE=/run/secrets/db_password",
            "PORT=5432",
            "MODE=production",
          ],
          Healthcheck: { Test: ["CMD-SHELL", "pg_isready -U postgres"], Interval: 5_000_000_000 },
          Secrets: [{ SecretID: "5ip22i9gpo355bh5lkzxgbdp1", SecretName: "shop_db_password" }],
        },
        Placement: { Constraints: ["node.labels.zone == eu-west-1", "node.role==manager"] },
      },
      Mode: { Replicated: { Replicas: 2 } },
      EndpointSpec: { Ports: [{ Protocol: "tcp" as const, TargetPort: 5432, PublishedPort: 5432 }] },
    }
    const input: Input = { type: "request", host: "manager1", request: { op: "service.create", spec } }
    expect(new Cleaner([input]).input(input)).toEqual(input)
  })

  it("keeps the names of the API's fields, also those with a digit", () => {
    const spec = { Name: "back", Driver: "overlay", EnableIPv6: true }
    const input: Input = { type: "request", host: "manager1", request: { op: "network.create", spec } }
    expect(new Cleaner([input]).input(input)).toEqual(input)
  })

  it("hides keys that look like IDs, under any name", () => {
    const [key, uuid] = ["5e".repeat(32), "9f86d081-884c-7d65-9a2f-eaa0c55ad015"]
    const ContainerSpec = { Image: "app", Env: [`SEED=${key}`], Args: ["--tenant", uuid] }
    const spec = { Name: "app", TaskTemplate: { ContainerSpec } }
    const input: Input = { type: "request", host: "manager1", request: { op: "service.create", spec } }
    const cleaner = new Cleaner([input])
    const shown = JSON.stringify(cleaner.input(input)) + cleaner.texts.clean(`docker service create -e SEED=${key} app`)
    for (const part of [key, ...uuid.split("-")]) expect(shown).not.toContain(part)
  })

  it("hides a secret also where only its value identifies it", () => {
    const given: ReadonlyArray<Input> = [
      {
        type: "request",
        host: "manager1",
        request: { op: "secret.create", spec: { Name: "db", Data: base64("hunter2") } },
      },
      { type: "request", host: "manager1", request: { op: "service.inspect", name: "hunter2", insertDefaults: false } },
      ...[..."echo hunter2"].map(
        (data): Input => ({ type: "engine", host: "worker1", request: { op: "input", id: "a", data } }),
      ),
    ]
    const cleaner = new Cleaner(given)
    const cleaned = given.map((input) => cleaner.input(input))
    expect(JSON.stringify(cleaned)).not.toContain("hunter2")
    const typed = cleaned.flatMap((input) =>
      input.type === "engine" && input.request.op === "input" ? [input.request.data] : [],
    )
    expect(typed.join("")).toMatch(/^echo x.{6}$/)
    for (const line of [
      "printf letmein | docker secret create db -",
      "docker login -u me -p letmein registry",
      "mysql -uroot -pletmein",
      "define('SMTP_PASSWORD', 'letmein!');",
      "cypher-shell -p letmein",
      "sqlcmd -P letmein",
      "user:letmein:1001",
      "curl -u me:letmein http://web",
      "curl -H 'Authorization: Bearer letmein' http://web",
      "docker service create -e API_KEY=letmein nginx",
      "psql postgres://me:letmein@db/shop",
      "docker run -e POSTGRES_PASSWORD=letmein postgres",
      "docker run -d -e POSTGRES_PASSWORD=letmein postgres",
      "docker run -e 'DB_PASSWORD=please letmein' postgres",
      'docker run -e DB_PASSWORD="please letmein" postgres',
      "docker run -e ADMIN_PASSWORD_1=letmein -e PW=letmein postgres",
      "mysql --password=letmein",
      "redis-server --requirepass letmein",
      "curl 'http://web/?a=1&token=letmein&b=2'",
      '{ "a": "b", "password": "please letmein" }',
      "docker secret create db - <<< letmein",
      "docker config create app - <<EOF\na\nletmein\nEOF",
      "htpasswd -nb me letmein",
      "echo root:letmein | chpasswd",
      `psql -c "CREATE USER me WITH PASSWORD 'letmein'"`,
      "CREATE USER me IDENTIFIED WITH mysql_native_password BY 'letmein';",
      "redis-cli -h db AUTH me letmein",
    ])
      expect(cleaner.texts.clean(line)).not.toContain("letmein")
  })
})

/** The requests with which the library deploys a stack. */
function deployed(stack: string): ReadonlyArray<Input> {
  const inputs: Array<Input> = []
  new Cluster({ seed: 1, managers: 1, workers: 0, observeInput: (input) => inputs.push(input) }).deploy(
    { text: stack },
    "shop",
  )
  return inputs.filter((input) => input.type === "request")
}

/** Copies a value, and changes each of its texts in turn: its strings, and the keys of its labels and options. */
function* withEachText(
  value: unknown,
  change: (text: string) => string,
  field = "",
): Generator<readonly [unknown, string]> {
  if (typeof value === "string") yield [change(value), field]
  if (typeof value !== "object" || value === null) return
  for (const [key, one] of Object.entries(value)) {
    if (/^(type|op|host)$/.test(key)) continue
    if (/^(Labels|Options|Sysctls)$/.test(field)) yield [{ ...value, [change(key)]: one }, field]
    for (const [changed, at] of withEachText(one, change, Array.isArray(value) ? field : key))
      yield [Array.isArray(value) ? value.with(Number(key), changed) : { ...value, [key]: changed }, at]
  }
}

describe("a made-up password at any position of a stack's text never reaches a link", () => {
  const requests = deployed(`
services:
  db:
    image: postgres:15-alpine
    hostname: db.example.org
    user: "70:70"
    working_dir: /srv/app
    entrypoint: [sh, -ec]
    command: ["mysql -uroot --host=db -p -e 'select 1' && curl https://me@example.org/a?b=c"]
    environment: { MODE: quiet, CONFIG: "define('A', 'b');", JSON: '{"a": ["b"]}', WHEN: "2026-01-01", ADDRESS: "::1" }
    labels: { note: a b, drydock.umask: "022" }
    healthcheck: { test: "pg_isready -U postgres || exit 1" }
    extra_hosts: ["other:10.0.0.9"]
    sysctls: { net.core.somaxconn: 1024 }
    logging: { driver: json-file, options: { tag: db } }
    volumes: ["data:/var/lib/postgresql/data", "/srv/conf:/conf:ro"]
    networks: { back: { aliases: [store] } }
    deploy: { labels: { owner: me }, placement: { constraints: [node.labels.zone == a] } }
networks: { back: { driver_opts: { encrypted: "" } } }
volumes: { data: { driver_opts: { type: cifs, o: "username=me,vers=3.0", device: //nas/data } } }
`)
  const leaks = (password: string, position: number, around: string): ReadonlyArray<string> => {
    const insert = (text: string) => {
      const at = position % (text.length + 1)
      return text.slice(0, at) + around + password + around + text.slice(at)
    }
    return [...withEachText(requests, insert)].flatMap(([changed, field]) => {
      const inputs = changed as ReadonlyArray<Input>
      const cleaner = new Cleaner(inputs)
      return JSON.stringify(inputs.map((input) => cleaner.input(input))).includes(password) ? field : []
    })
  }

  it("with capitals, long numbers or other letters, in every text", () => {
    const password = fc.stringMatching(
      /^([A-Z]?[a-z]{3,8}([A-Z][a-z]{2,6}|\d{3,6})[a-z]{0,2}|[1-9]{7,12}|[a-z]{3}[äßя][a-z]{3})$/,
    )
    const around = fc.constantFrom("", " ", ..."'\":=/@-_.,!$(")
    fc.assert(
      fc.property(password, fc.nat(), around, (...given) => void expect(leaks(...given)).toEqual([])),
      { numRuns: randomRuns(200) },
    )
  })

  it("of small letters, in every text but the names of objects, images and variables", () => {
    const password = fc.stringMatching(/^[a-z]{7,14}\d{0,2}$/)
    const names = /^(Name|Image|Aliases|Source|Env)$/
    fc.assert(
      fc.property(password, fc.nat(), fc.constantFrom(" ", ..."'\":=/@,"), (text, position, around) => {
        expect(leaks(text, position, around).filter((field) => !names.test(field))).toEqual([])
        const Env = [`A=b${around}${text}${around}c`]
        expect(JSON.stringify(cleanedSpec({ Env }))).not.toContain(text)
      }),
      { numRuns: randomRuns(100) },
    )
  })
})

function cleanedSpec(ContainerSpec: object, standIns?: StandIns): object {
  const spec = { Name: "db", TaskTemplate: { ContainerSpec } }
  const input: Input = { type: "request", host: "manager1", request: { op: "service.create", spec } }
  return Object(new Cleaner([input], undefined, standIns).input(input)).request.spec.TaskTemplate.ContainerSpec
}

describe("a stand-in", () => {
  it.each([
    ["PGPASSWORD=$POSTGRES_PASSWORD psql -c 'select 1'", "PGPASSWORD=$POSTGRES_PASSWORD psql -c 'select 1'"],
    ["PGPASSWORD=postgres psql -h db -U postgres", "PGPASSWORD=x0xxxxxx psql -h db -U postgres"],
    ["mysqladmin ping -uroot -proot --silent", "mysqladmin ping -uroot -px0xx --silent"],
    ["redis-server --requirepass redis --port 6380", "redis-server --requirepass x0xxx --port 6380"],
    ["printf 'tiger\\nlion\\n'; sleep 1000000; sleep 1m30s", "printf 'x0xxx\\nx0xx\\n'; sleep 1000001; sleep 1m30s"],
  ])("replaces only its word in: %s", (script, cleaned) => {
    expect(cleanedSpec({ Args: ["sh", "-c", script] })).toEqual({ Args: ["sh", "-c", cleaned] })
  })

  it("is the same for a server and its client, and the sender can put its word back", () => {
    const spec = { Env: ["DB_PASSWORD=tiger", "MODE=fancy"], Args: ["--url", "redis://:tiger@db", "-a", "tiger"] }
    const standIns = new StandIns(["fancy"])
    expect(cleanedSpec(spec, standIns)).toEqual(JSON.parse(JSON.stringify(spec).replaceAll("tiger", "x0xxx")))
    expect([...standIns.listed.keys()]).toEqual(["tiger", "fancy"])
  })
})

describe("a password of harmless parts", () => {
  const passwords = ["48213", "Test@1234", "Q#7!z%4", "!@#%^&*", "1987-03-14", "Plum2031!", "test"]

  it.each(passwords)("has one stand-in for a server and for the clients before it: %s", (password) => {
    const Args = ["redis-cli", "-a", password, `redis-cli -a '${password}' ping`, `mysql -p${password}`]
    const cleaned = Object(cleanedSpec({ Args, Env: [`REDIS_PASSWORD=${password}`] }))
    const standIn = cleaned.Env[0].split("=")[1]
    expect(standIn).toMatch(/^(x\dx+|10+\d)$/)
    expect(cleaned.Args).toEqual(Args.map((text) => text.replace(password, standIn)))
  })

  it.each(["Test@1234", "root#42", "4821-9930-1177-2205", "dead:beef:cafe"])(
    "is replaced under any name: %s",
    (text) => {
      expect(JSON.stringify(cleanedSpec({ Env: [`A=${text}`], Args: [text] }))).not.toContain(text)
    },
  )
})

describe("a label", () => {
  it("is cleaned as a text, even if a field of the API has its name", () => {
    const Labels = { archive: "true", Data: "false", description: '{"swordfish":83920174}' }
    const values = Object.values(Object(cleanedSpec({ Labels })).Labels)
    expect(values).toEqual(["true", "false", '{"x0xxxxxxx":10000000}'])
  })
})

it.each([
  "{{.Node.Platform.Architecture}}",
  "no-new-privileges:true",
  "0 3 * JAN MON-FRI",
  "redis-server --maxmemory-policy allkeys-lru --appendfsync everysec",
  "python -c 'import urllib.request; urllib.request.urlopen(url)'",
  "ssh root@10.0.0.1",
  "fd00::1/64",
  "02:42:ac:11:00:02",
])("a link keeps the fixed words of Docker and of common programs: %s", (text) => {
  expect(cleanedSpec({ Args: [text] })).toEqual({ Args: [text] })
})

describe("a link's list of differences", () => {
  async function differencesOf(services: object, configs: Readonly<Record<string, string>> = {}, putBack?: string) {
    const options = { seed: "share", managers: 1, workers: 0, start: defaultStart, strict: true }
    const session = new LiveSession(options)
    session.cluster.converge()
    const ids = Object.entries(configs).map(([Name, text]) => {
      const ConfigID = session.request({ op: "config.create", spec: { Name, Data: base64(text) } }).ID
      return { ConfigID, ConfigName: Name, File: { Name: `/etc/nginx/${Name}`, UID: "0", GID: "0", Mode: 0o444 } }
    })
    for (const [Name, spec] of Object.entries(services)) {
      const ContainerSpec = { ...spec, ...(Name === "web" && { Configs: ids }) }
      session.request({ op: "service.create", spec: { Name, TaskTemplate: { ContainerSpec } } })
    }
    const end = { ...session.moment, digest: digestOf(session) }
    const run = await readLink(
      await runToLink({ options, entries: session.log.entries, end }, new StandIns(putBack ? [putBack] : [])),
    )
    if (typeof run === "string") throw new Error(run)
    return (run.differences ?? []).map(describeDifference)
  }

  it("names a service that needs a config's contents, and none whose password was replaced", async () => {
    const Test = ["CMD-SHELL", "PGPASSWORD=$POSTGRES_PASSWORD psql -U postgres -c 'select 1'"]
    const db = { Image: "postgres:15", Env: ["POSTGRES_PASSWORD=Plum2031"], Healthcheck: { Test, Interval: 2e9 } }
    const configs = { "nginx.conf": "events {}\nhttp { server { listen 80; } }\n" }
    expect(await differencesOf({ db, web: { Image: "nginx" } }, configs)).toEqual([
      "web does not work in the link, but does in the original run. The link lacks the contents of its configs.",
    ])
  })

  it("names a service that needs a replaced word, until that is put back", async () => {
    const picky = { Image: "busybox", Args: ["sh", "-c", "echo tiger | grep -q ^t && sleep 1d"] }
    expect(await differencesOf({ picky })).toEqual([expect.stringMatching(/^picky .* lacks some words/)])
    expect(await differencesOf({ picky }, {}, "tiger")).toEqual([])
  })
})

describe("a shared command", () => {
  const sql = "CREATE USER app WITH PASSWORD 'letmein'"
  const quoted = (word: string) => `'${word.replaceAll("'", "'\\''")}'`

  it.each<[words: ReadonlyArray<string>, spec: object]>([
    [["psql", "-c", sql], { Args: ["psql", "-c", sql] }],
    [["sh", "-c", `psql -c ${quoted(sql)}`], { Args: ["sh", "-c", `psql -c ${quoted(sql)}`] }],
    [["mysql", "-e", 'ALTER USER a IDENTIFIED BY "letmein"'], { Args: ['ALTER USER a IDENTIFIED BY "letmein"'] }],
    [["mongosh", "-u", "me", "-p", "letmein"], { Args: ["mongosh", "-u", "me", "-p", "letmein"] }],
    [["-e", "SFTP_USERS=foo:letmein:1001"], { Env: ["SFTP_USERS=foo:letmein:1001"] }],
    [["--env=SFTP_USERS=a:b c:letmein"], { Env: ["SFTP_USERS=a:b c:letmein"] }],
    [["--env=DB_PASSWORD=it's letmein"], { Env: ["DB_PASSWORD=it's letmein"] }],
    [["-e", "DB=me:letmein@tcp(db)/shop"], { Env: ["DB=me:letmein@tcp(db)/shop"] }],
    [["--label=token=a,b letmein"], { Labels: { token: "a,b letmein" } }],
    [["--label", "ftp.users=me:letmein"], { Labels: { "ftp.users": "me:letmein" } }],
  ])("has no password, and neither has its request: %j", (words, given) => {
    const spec = { Name: "app", TaskTemplate: { ContainerSpec: { Image: "app", ...given } } }
    const input: Input = { type: "request", host: "manager1", request: { op: "service.create", spec } }
    const cleaner = new Cleaner([input])
    expect(JSON.stringify(cleaner.input(input))).not.toContain("letmein")
    const line = cleaner.texts.clean(`docker service create ${words.map(quoted).join(" ")}`)
    expect(line).toMatch(/^docker service create (?!.*letmein)/)
  })

  it("keeps an image or user whose name is the password too", () => {
    const Env = ["POSTGRES_PASSWORD=postgres", "URL=postgres://postgres:postgres@db"]
    const spec = { Name: "db", TaskTemplate: { ContainerSpec: { Image: "postgres", Env } } }
    const input: Input = { type: "request", host: "manager1", request: { op: "service.create", spec } }
    const cleaner = new Cleaner([input])
    cleaner.input(input)
    expect(cleaner.texts.clean(`docker service create -e ${Env.join(" -e ")} postgres`)).toBe(
      "docker service create -e POSTGRES_PASSWORD=x0xxxxxx -e URL=postgres://postgres:x0xxxxxx@db postgres",
    )
  })
})

/** A run in which secrets matter: a locked manager, a node that joins, a service with a password. */
function eventfulRun(): Run {
  const options = { seed: "share", managers: 1, workers: 0, start: defaultStart }
  const session = new LiveSession(options)
  const { cluster } = session
  cluster.converge()
  const ask = (type: "request", request: Extract<Input, { type: "request" }>["request"]) =>
    session.apply({ type, host: "manager1", request })
  session.apply({ type: "create", host: "spare", size: {} })
  const address = cluster.world.host("manager1")?.addr ?? ""
  const token = cluster.token("worker")
  session.apply({
    type: "join",
    host: "spare",
    request: {
      listenAddr: "0.0.0.0:2377",
      advertiseAddr: "",
      remoteAddrs: [`${address}:2377`],
      token,
      availability: "active",
    },
  })
  cluster.run(5_000)
  const version = session.swarm?.Version.Index ?? 0
  const spec = { ...defaultClusterSpec, EncryptionConfig: { AutoLockManagers: true } }
  const rotate = { rotateWorkerToken: false, rotateManagerToken: false, rotateUnlockKey: false }
  session.apply({ type: "update", host: "manager1", update: { version, spec, ...rotate } })
  cluster.run(5_000)
  ask("request", { op: "secret.create", spec: { Name: "db", Data: base64("hunter2") } })
  const Env = ["POSTGRES_PASSWORD=hunter2", "POSTGRES_USER=me"]
  const TaskTemplate = { ContainerSpec: { Image: "postgres:15", Env } }
  ask("request", { op: "service.create", spec: { Name: "db", TaskTemplate, Mode: { Replicated: { Replicas: 2 } } } })
  cluster.run(10_000)
  const key = session.swarm?.UnlockKey ?? ""
  expect(key).toMatch(/^SWMKEY/)
  session.apply({ type: "crash", host: "manager1" })
  session.apply({ type: "start", host: "manager1" })
  cluster.run(1_000)
  session.apply({ type: "unlock", host: "manager1", key })
  cluster.run(30_000)
  expect(cluster.running("db")).toHaveLength(2)
  const acts = [{ at: 1, line: `docker swarm join --token ${token} ${address}` }]
  return { options, entries: session.log.entries, end: { ...session.moment, digest: digestOf(cluster) }, acts }
}

it("a shared run has no secrets, and replays to its recorded digest", () => {
  const run = eventfulRun()
  const shared = sharedRun(run)
  const text = JSON.stringify(shared)
  for (const part of ["hunter2", base64("hunter2"), "SWMKEY-1", "SWMTKN-1-"]) expect(text).not.toContain(part)
  const session = new Session(shared.options)
  new Replay(session, shared.entries).advance(shared.end ?? { at: 0 })
  expect(digestOf(session.cluster)).toBe(shared.end?.digest)
  expect(session.cluster.running("db")).toHaveLength(2)
  expect(session.cluster.nodes()).toHaveLength(2)
})

it("a shared run keeps the secrets of two releases hidden, and different from each other", () => {
  const deploys = ["plum-tiger-47", "pear-zebra-93", "plum-tiger-47"].map((text): Input => {
    const Secrets = [{ Name: "key", Data: base64(text) }]
    const stack = { Name: "s", Networks: [], ExternalNetworks: [], Secrets, Configs: [], Services: [] }
    return { type: "request", host: "manager1", request: { op: "stack.deploy", stack, rotate: true } }
  })
  const cleaner = new Cleaner(deploys)
  const hidden = deploys.map((input) => atob(Object(cleaner.input(input)).request.stack.Secrets[0].Data))
  expect(hidden).toEqual(["x", "y", "x"].map((letter) => letter.repeat(13)))
})
