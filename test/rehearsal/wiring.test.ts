import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { describe, expect, it, onTestFinished } from "vitest"
import { examine, statementsOf } from "../../rehearsal/finding.ts"
import { player } from "../../rehearsal/job.ts"
import { type OpenOptions, openRehearsal } from "../../rehearsal/open.ts"
import { playProject, runOptions, subjectsOf } from "../../rehearsal/play.ts"
import { diagnose, rehearse } from "../../rehearsal/rehearse.ts"
import { runScenarios } from "../../rehearsal/run-scenario.ts"
import { start } from "../../rehearsal/scenario.ts"
import { profilesOf } from "../../rehearsal/stack/profile.ts"
import { hostsOf } from "../../rehearsal/wiring.ts"
import { opened, optionsOf } from "./opened.ts"

const one = { managers: 1, workers: 0 }

/** By service, what keeps it from working, found when the stack starts. A note ends with "?". */
async function faultsOf(text: string, given: OpenOptions = one): Promise<Readonly<Record<string, string>>> {
  const options = optionsOf(text, given)
  const { project } = options.stack
  const run = { ...runOptions(options, 1), hosts: hostsOf(profilesOf(options.stack)), scenarios: [start] }
  const outcomes = project ? await playProject(options, project) : runScenarios(run)
  const found = subjectsOf(options, outcomes)
    .flatMap(examine)
    .filter(({ severity }) => severity === "cannot-work")
  return Object.fromEntries(found.map(({ service, id, level }) => [service, `${id}${level === "note" ? "?" : ""}`]))
}

const db = 'image: "postgres:16", environment: { POSTGRES_USER: shop, POSTGRES_PASSWORD: right }'

describe.each<[string, OpenOptions]>([
  ["a swarm", one],
  ["one host", { as: "compose" }],
])("on %s", (_, options) => {
  it("each address is followed from inside its service", async () => {
    const text = `services:
  db: { ${db}, ports: ["5433:5432"] }
  right: { image: a/b, environment: { DATABASE_URL: "postgres://shop:right@db:5432/shop", BASE_URL: "http://localhost:5433" } }
  apart: { image: a/b, environment: { DSN: "Host=x;Port=1", DB_HOST: db }, networks: [front] }
  published: { image: a/b, environment: { DB_HOST: db, DB_PORT: "5433" } }
  local: { image: a/b, environment: { DATABASE_URL: "jdbc:postgresql://localhost:5432/shop" } }
  by-image: { image: a/b, command: "serve --store postgres://postgres/shop" }
  unknown: { image: a/b, environment: { SEARCH_HOST: finder } }
  listed: { image: a/b, environment: { SEARCH_HOST: finder }, extra_hosts: ["finder:10.1.1.1"] }
  outside: { image: a/b, environment: { SMTP_HOST: mail.example.com, IMAGE: "db:16" } }
  broker: { image: a/k, environment: { KAFKA_ADVERTISED_LISTENERS: "PLAINTEXT://localhost:9092" } }
  producer: { image: a/b, environment: { KAFKA_BROKERS: "broker:9092" } }
  password: { image: a/b, environment: { DB_HOST: db, DB_USER: shop, DB_PASSWORD: wrong } }
  user: { image: a/b, environment: { DB_HOST: db, DB_USER: blog, DB_PASSWORD: right } }
  colon: { image: a/b, environment: ["LOG_LEVEL:debug", "URL=http://example.com", HOME] }
networks: { front: {} }`
    expect(await faultsOf(text, options)).toEqual({
      apart: "no-common-network",
      published: "wrong-port",
      local: "calls-localhost",
      "by-image": "unknown-host",
      unknown: "unknown-host?",
      producer: "calls-localhost",
      password: "wrong-value",
      user: "wrong-value?",
      colon: "wrong-value",
    })
  })

  it("a connection succeeds only on the ports that its server listens on", async () => {
    const labels = (text: string): string => (options.as ? `labels: [${text}]` : `deploy: { labels: [${text}] }`)
    const text = `services:
  db: { ${db}, command: "-p 5433" }
  cache: { image: "redis:7" }
  queue: { image: "rabbitmq:4" }
  api: { image: a/b, ports: ["80:80"] }
  plain: { image: alpine, command: "httpd -f -p 8000" }
  moved: { image: a/b, healthcheck: { test: "nc -z db 5433" }, environment: { URL: "postgres://db:5433/shop" } }
  unpublished: { image: a/b, healthcheck: { test: "nc -z api 9000 && nc -z plain 8000" } }
  by-variable: { image: a/b, environment: { URL: "postgres://db/shop", PGPORT: "5433" } }
  by-default: { image: a/b, environment: { URL: "postgres://db/shop" } }
  mixed-up: { image: a/b, environment: { URL: "postgres://cache/shop" } }
  console: { image: a/b, environment: { URL: "amqp://queue:15672" } }
  admin: { image: a/b, environment: { RABBITMQ_URL: "http://queue:15672" } }
  waiting: { image: a/b, command: 'sh -c "until nc -z -w 2 db 5432; do sleep 1; done; exec ./api"' }
  checked: { image: "redis:7", command: "--port 6380", healthcheck: { test: redis-cli ping } }
  checked-wrong: { image: "mongo:7", healthcheck: { test: "mongosh --port=27018 --eval 1" } }
  checked-right: { image: "redis:7", command: "--port 6380", healthcheck: { test: redis-cli -p 6380 ping } }
  shard: { image: "mongo:7", command: "mongod --shardsvr --replSet a" }
  sql: { image: "mysql:8", command: "--mysqlx-port=33061", environment: { MYSQL_ROOT_PASSWORD: x } }
  clients: { image: a/b, environment: { A_URL: "mongodb://shard:27018", B_URL: "mysql://sql:3306" } }
  by-own-variable: { image: grafana/grafana, environment: { GF_SERVER_HTTP_PORT: 3001 }, ports: [3000] }
  bound: { image: a/b, command: "serve --host 0.0.0.0 --port 3000", ports: [8000] }
  traefik-port: { image: nginx, ${labels("traefik.http.services.a.loadbalancer.server.port=8080")} }
  caddy-port: { image: nginx, ${labels('"caddy.reverse_proxy={{upstreams 81}}"')} }`
    const wrong = [
      "by-default",
      "mixed-up",
      "console",
      "waiting",
      "checked",
      "checked-wrong",
      "by-own-variable",
      "bound",
      "traefik-port",
      "caddy-port",
    ]
    expect(await faultsOf(text, options)).toEqual(Object.fromEntries(wrong.map((name) => [name, "wrong-port"])))
  })

  it("a client's database is compared with the one that its server creates", async () => {
    const text = `services:
  db: { ${db} }
  sql: { image: "mariadb:11", environment: { MYSQL_ROOT_PASSWORD: x, MARIADB_DATABASE: blog } }
  scripted: { ${db}, volumes: ["/mnt/nfs/init:/docker-entrypoint-initdb.d"] }
  right: { image: a/b, environment: { A_URL: "postgres://db/shop?ssl=off", B_URL: "postgres://db/postgres", C_URL: "mysql://root:x@sql/blog" } }
  unknown: { image: a/b, environment: { URL: "postgres://scripted/other" } }
  in-url: { image: a/b, environment: { URL: "postgres://shop:right@db:5432/other" } }
  in-variable: { image: a/b, environment: { DB_HOST: "sql:3306", DB_NAME: other } }`
    expect(await faultsOf(text, options)).toEqual({ "in-url": "wrong-value?", "in-variable": "wrong-value?" })
  })

  it("a route is followed from its proxy", async () => {
    const route = (name: string, ...more: ReadonlyArray<string>): string => {
      const labels = [
        `traefik.http.routers.${name}.rule=x`,
        `traefik.http.services.${name}.loadbalancer.server.port=80`,
        ...more,
      ]
      return options.as ? `labels: [${labels}]` : `deploy: { labels: [${labels}] }`
    }
    const text = `services:
  proxy: { image: "traefik:v3.1", command: "--providers.swarm --entrypoints.web.address=:80", networks: [edge] }
  right: { image: a/b, networks: [edge, back], ${route("right", "traefik.docker.network=edge")} }
  guessed: { image: a/b, networks: [edge, back], ${route("guessed")} }
  apart: { image: a/b, networks: [back], ${route("apart")} }
  entry: { image: a/b, networks: [edge], ${route("entry", "traefik.http.routers.entry.entrypoints=https")} }
networks: { edge: { external: true }, back: {} }`
    expect(await faultsOf(text, options)).toEqual({ guessed: "no-route", apart: "no-route", entry: "no-route" })
  })

  it("a route is also followed from Traefik 1", async () => {
    const route = (...more: ReadonlyArray<string>): string => {
      const labels = `labels: [${["traefik.frontend.rule=x", ...more]}]`
      return options.as ? labels : `deploy: { ${labels} }`
    }
    const text = `services:
  proxy: { image: "traefik:1.7", command: "--docker ${options.as ? "" : "--docker.swarmmode"}", networks: [edge] }
  right: { image: a/b, networks: [edge], ${route("traefik.port=80")} }
  guessed: { image: a/b, networks: [edge, back], ${route("traefik.port=80")} }
  portless: { image: a/b, networks: [edge], ${route()} }
networks: { edge: { external: true }, back: {} }`
    expect(await faultsOf(text, options)).toEqual({ guessed: "no-route", ...(!options.as && { portless: "no-route" }) })
  })
})

it("a container also accepts connections for those that share its network", async () => {
  const text = `services:
  web: { image: "nginx:1.27", ports: ["3000:3000"] }
  side: { image: a/b, network_mode: "service:web" }
  client: { image: a/b, environment: { API_URL: "http://web:3000" } }
  private: { image: a/b, command: "serve --host 127.0.0.1", ports: ["80:4180"] }
  login: { image: a/b, network_mode: "service:private" }`
  expect(await faultsOf(text, { as: "compose" })).toEqual({})
})

it("one finding has all wrong ports of a service, and their fixes", async () => {
  const text = `services:
  db: { ${db}, command: "-p 5433", restart: always }
  cache: { image: "redis:7", command: "--port 6380", restart: always }
  api: { image: a/b, environment: { DB_HOST: db, DB_PORT: "5432", CACHE_URL: "redis://cache:6379" }, restart: always }`
  const { findings, mended } = await rehearse(optionsOf(text, {}, "shop.yml"))
  expect(statementsOf(findings.filter(({ id }) => id === "wrong-port"))).toMatchObject([
    {
      text: expect.stringContaining("port 6379, which CACHE_URL"),
      detail: expect.stringContaining("port 5432, which DB_PORT"),
    },
  ])
  expect(mended.text).toBe(text.replace("5432", "5433").replace("6379", "6380"))
})

it("the report says whose ports are unknown", async () => {
  const text = `services:
  web: { image: "nginx:1.27", ports: ["80:80"], environment: { API_URL: "http://api:3000" } }
  api: { image: a/b }
  templated: { image: "nginx:1.27", ports: ["81:8080"], environment: { UPSTREAM: "8080" } }
  upstream: { image: "nginx:1.27", environment: { BACKEND: "9000" } }
  worker: { image: a/b, environment: { SITE_HOST: "upstream:9000" } }`
  const { unexamined } = await rehearse(optionsOf(text, { as: "compose" }))
  expect(unexamined).toContain("the ports of api, templated and upstream (unknown image or settings)")
})

it.each([[[]], [["NONE"]]])("a service responds if its registry says that its image's health check is %j", (Test) => {
  const options = {
    ...optionsOf("services: { web: { image: a/b } }", one),
    images: [{ repository: "a/b", healthcheck: { Test } }],
  }
  expect(runScenarios({ ...runOptions(options, 1), scenarios: [start] })[0]?.services).toMatchObject([{ answered: 1 }])
})

it("a swarm has no container names, and no name for a task until it is healthy", async () => {
  const member =
    'image: quay.io/coreos/etcd, command: "etcd --initial-cluster a=http://a:2380,b=http://b:2380", healthcheck: { test: probe }'
  const text = `services:
  db: { ${db}, container_name: store }
  named: { image: a/b, environment: { DB_HOST: store } }
  prefixed: { image: a/b, environment: { DB_HOST: shop_db } }
  self: { image: a/b, healthcheck: { test: "probe http://self:8000/" } }
  hosted: { image: a/b, hostname: hosted, healthcheck: { test: "probe http://hosted:8000/" } }
  advertised: { image: a/b, environment: { ADVERTISED_HOST: advertised }, healthcheck: { test: probe } }
  a: { ${member} }
  b: { ${member} }`
  expect(await faultsOf(text)).toEqual({
    named: "unknown-host",
    prefixed: "unknown-host?",
    self: "waits-for-name",
    advertised: "waits-for-name?",
    a: "waits-for-name",
    b: "waits-for-name",
  })
})

it("addresses are also followed for services that have no running container", async () => {
  const client = "image: a/b, environment: { DB_HOST: db }"
  const text = `services:
  db: { image: "mysql:8", environment: { MYSQL_ROOT_PASSWORD: x }, networks: [back] }
  finished: { ${client}, deploy: { mode: replicated-job } }
  scheduled: { ${client}, deploy: { replicas: 0 } }
  connected: { ${client}, deploy: { replicas: 0 }, networks: [back] }
networks: { back: {} }`
  expect(await faultsOf(text)).toEqual({ finished: "no-common-network", scheduled: "no-common-network" })
})

it("a name that another stack has on a shared network is ambiguous", async () => {
  const networks = "networks: { shared: { external: true } }"
  const other = opened(`services: { db: { image: mysql, networks: [shared] } }\n${networks}`, one).stack.specs.services
  const services = other.map((spec) => ({ ...spec, Name: "blog_db", Labels: {} }))
  const like = {
    nodes: [{ name: "elm", role: "manager" as const }],
    networks: [{ Name: "shared", Driver: "overlay" }],
    secrets: [],
    configs: [],
    services,
  }
  const text = `services: { db: { ${db} }, api: { image: a/b, environment: { DB_HOST: db }, networks: [default, shared] } }\n${networks}`
  expect(await faultsOf(text, { like })).toEqual({ api: "ambiguous-host" })
})

it.each([
  ['command: "npm run migrate && npm start", entrypoint: [tini, --]', "broken-command"],
  ['command: sh -c "npm run migrate && npm start"', undefined],
  ['healthcheck: { test: [CMD, "probe --quick"] }', "broken-command"],
  ['command: "serve --host 127.0.0.1", ports: [8000]', "listens-on-loopback"],
  ["environment: { KEY_FILE: /run/secrets/key }", "missing-setting"],
  ["environment: [AUTH=ann:$apr1$x$y]", "wrong-value"],
  ["environment: [AUTH=ann:$$apr1$$x$$y]", undefined],
  ['environment: [NAME=a], command: "greet $NAME"', "wrong-value?"],
  ["tmpfs: [/tmp]", "ignored-key?"],
])("a service with { %s } has %s", (keys, id) => {
  const found = subjectsOf(optionsOf(`services: { app: { image: a/b, ${keys} } }`), [])
    .flatMap(examine)
    .find(({ severity }) => severity === "cannot-work")
  expect(found && `${found.id}${found.level === "note" ? "?" : ""}`).toBe(id)
})

it.each([
  ['image: a/b, volumes: ["/data"]', "has-no-volume", true],
  ['image: a/b, volumes: ["/app/node_modules"]', "has-no-volume", false],
  ['image: "mysql:8", ports: ["3306:3306"], environment: [MYSQL_ALLOW_EMPTY_PASSWORD=1]', "exposed-port", true],
  ['image: "mysql:8", ports: ["3306:3306"], environment: [MYSQL_ROOT_PASSWORD=x]', "exposed-port", false],
])("the data of a service with { %s } is at risk from %s: %s", async (keys, id, isAtRisk) => {
  const { findings } = await diagnose(optionsOf(`services: { app: { ${keys} } }`, one))
  expect(findings.some((finding) => finding.id === id && finding.severity === "loses-data")).toBe(isAtRisk)
})

it("addresses are also read from a mounted folder of config files", async () => {
  const folder = mkdtempSync(join(tmpdir(), "drydock-wiring-"))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  mkdirSync(join(folder, "conf.d"))
  writeFileSync(join(folder, "conf.d/app.conf"), "server { location / { proxy_pass http://app:3000; } }")
  writeFileSync(join(folder, "conf.d/old.conf.off"), "server { location / { proxy_pass http://gone:3000; } }")
  const text = `services:
  proxy: { image: "nginx:1.27", restart: always, volumes: ["./conf.d:/etc/nginx/conf.d:ro", "./none:/etc/other"] }
  app: { image: a/b, restart: always, networks: [back] }
networks: { back: {} }`
  writeFileSync(join(folder, "compose.yaml"), text)
  const { findings } = await diagnose({ ...openRehearsal(join(folder, "compose.yaml"), {}), seed: 1, player })
  const faults = findings.filter(({ severity }) => severity === "cannot-work")
  expect(faults).toMatchObject([{ service: "proxy", id: "no-common-network" }])
})

it("the fix for a wrong mount path, port or host is that one word", async () => {
  const text = `services:
  db: { ${db}, volumes: ["data:/var/lib/postgres"], ports: ["5433:5432"], restart: always }
  api: { image: a/b, environment: ["DATABASE_URL=postgres://db@db:5433/db"], restart: always }
  web: { image: a/b, environment: { DB_HOST: localhost }, restart: always }
volumes: { data: {} }`
  const { findings, mended } = await rehearse(optionsOf(text, {}, "shop.yml"))
  const words = findings
    .flatMap(({ proposal }) => proposal?.edits ?? [])
    .map(({ replaces, value }) => `${replaces} ${value}`)
  expect(words.sort()).toEqual(["/var/lib/postgres /var/lib/postgresql/data", "5433 5432", "localhost db"])
  expect(mended.text).toBe(text.replace("db:5433", "db:5432"))
})
