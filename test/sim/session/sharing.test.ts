import fc from "fast-check"
import { describe, expect, it } from "vitest"
import { file } from "../../../core/files/entry.ts"
import { defaultClusterSpec } from "../../../core/model/cluster.ts"
import { pack } from "../../../core/tar/tar.ts"
import { digestOf } from "../../../sim/session/digest.ts"
import { LiveSession } from "../../../sim/session/live-session.ts"
import { Replay } from "../../../sim/session/replay.ts"
import type { Run } from "../../../sim/session/run.ts"
import { Session } from "../../../sim/session/session.ts"
import { Cleaner } from "../../../sim/session/sharing/cleaner.ts"
import { engineRequests, inputs, requests } from "../../../sim/session/sharing/decisions.ts"
import { sharedRun } from "../../../sim/session/sharing/share.ts"
import type { Input } from "../../../sim/world/input.ts"
import { defaultStart } from "../../../sim/world/world.ts"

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
    const line = cleaner.commandLine(`docker service create ${words.map(quoted).join(" ")}`)
    expect(line).toMatch(/^docker service create (?!.*letmein)/)
  })

  it("keeps an image or user whose name is the password too", () => {
    const Env = ["POSTGRES_PASSWORD=postgres", "URL=postgres://postgres:postgres@db"]
    const spec = { Name: "db", TaskTemplate: { ContainerSpec: { Image: "postgres", Env } } }
    const input: Input = { type: "request", host: "manager1", request: { op: "service.create", spec } }
    const cleaner = new Cleaner([input])
    cleaner.input(input)
    expect(cleaner.commandLine(`docker service create -e ${Env.join(" -e ")} postgres`)).toBe(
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
