import { describe, expect, it } from "vitest"
import { withBaseline } from "../../rehearsal/excuses.ts"
import { examine, isAdvice, statementsOf, verdictOf } from "../../rehearsal/finding.ts"
import { rules } from "../../rehearsal/findings/all.ts"
import { severities } from "../../rehearsal/findings/rule.ts"
import type { OpenOptions } from "../../rehearsal/open.ts"
import { subjectsOf } from "../../rehearsal/play.ts"
import { diagnose } from "../../rehearsal/rehearse.ts"
import { exampleFile } from "../../rehearsal/report/pages.ts"
import { app, on, opened, optionsOf, small } from "./opened.ts"

describe("every rule", () => {
  it.each(rules)("finds $id in the example of its page", async ({ id, page: { example, before } }) => {
    const options = optionsOf(
      exampleFile(example),
      /restart: |x-rehearsal: \{ cluster/.test(example) ? {} : { managers: 3, workers: 1 },
      "try.yml",
    )
    const previous = before === undefined ? undefined : opened(exampleFile(before)).stack
    const { findings } = await diagnose({ ...options, previous })
    const [statement] = statementsOf(findings.filter((finding) => finding.id === id))
    expect(statement?.findings[0].service).toMatch(/^(app|\*$)/)
    expect(`${statement?.text} ${statement?.detail}`).not.toMatch(/(manager|worker)\d|\{services\}/)
  })

  it("is listed in the manual, under its severity", async () => {
    const sections = severities.map((severity) => {
      const own = rules.filter((rule) => rule.severity === severity)
      const rows = own.map(({ id, page }) => `- \`${id}\`: ${page.title}`)
      return [`## ${severity}`, "", ...rows, ""].join("\n")
    })
    const head = `# Findings

What [a rehearsal](../guides/rehearsal.md) can find, by its usual severity. \`drydock rehearse --explain ID\` describes the cause and the fix,
and prints an example.
`
    await expect([head, ...sections].join("\n")).toMatchFileSnapshot("../../docs/reference/findings.md")
  })
})

/** Nearly every example here would have these. */
const isSpecific = ({ id }: { readonly id: string }): boolean => !/^(unbounded-logs|missing-setting)$/.test(id)

const routed = (port: number): string =>
  `deploy: { labels: [traefik.http.services.a.loadbalancer.server.port=${port}] }`

it.each([
  [`image: nginx, volumes: ["./a.conf:/etc/nginx/nginx.conf"], ${routed(8080)}`, ["needs-host-path"]],
  [`image: a/b, ${routed(8080)}`, []],
  [`image: a/b, ports: ["8080:3000"], ${routed(8080)}`, ["wrong-port"]],
  [`image: a/b, healthcheck: { test: "curl localhost:3000" }, ${routed(80)}`, ["wrong-port"]],
  [`image: a/b, healthcheck: { test: "curl localhost:9000/actuator/health" }, ${routed(80)}`, []],
  ["image: a/b, labels: { caddy: a.example.com }", ["misplaced-labels"]],
  ['image: a/b, labels: { swarm.cronjob.schedule: "0 3 * * *" }, deploy: { replicas: 0 }', ["misplaced-labels"]],
  ["image: a/b, labels: [traefik.enable=false]", []],
  ["image: a/b, labels: [traefik.enable=true]", []],
  [`image: a/b, labels: [traefik.enable=true], ${routed(80)}`, ["misplaced-labels"]],
  [
    "image: a/b, environment: [JAVA_OPTS=-Xmx1g], deploy: { resources: { limits: { memory: 512M } } }",
    ["too-little-memory"],
  ],
  ['image: rabbitmq, volumes: ["data:/var/lib/rabbitmq"]', ["changes-name"]],
  ['image: rabbitmq, hostname: queue, volumes: ["data:/var/lib/rabbitmq"]', []],
  ["image: mysql, command: mysqldump, deploy: { resources: { limits: { memory: 64M } } }", ["job-repeats"]],
  [
    'image: a/b, volumes: ["/srv/a:/a"], deploy: { update_config: { order: start-first } }',
    ["overlapping-writers", "needs-host-path"],
  ],
  ['image: gitea/gitea, volumes: ["nas:/data"], deploy: { mode: global }', ["shared-data"]],
  ['image: a/b, volumes: ["cache:/a"], deploy: { update_config: { order: start-first } }', []],
  [
    'image: a/b, volumes: ["/srv/a:/a:ro", "/l:/var/log"], deploy: { update_config: { order: start-first } }',
    ["needs-host-path"],
  ],
  [`image: a/b, volumes: ["/srv/a:/a:ro"], ${on("node.hostname == elm")}`, []],
  [`image: a/b, volumes: ["/srv/a:/a:ro"], ${on("node.labels.zone == eu")}`, ["needs-host-path"]],
  [`image: a/b, volumes: ["/srv/a:/a:ro"], ${on("engine.labels.disk == ssd")}`, []],
  [`image: a/b, volumes: ["/srv/a:/a:ro"], ${on("node.hostname != worker1")}`, ["needs-host-path"]],
  [`image: a/b, volumes: ["/srv/a:/a:ro"], ${on("node.role != manager, node.hostname != worker1")}`, []],
  [`image: a/b, volumes: ["data:/a"], ${on("node.labels.zone == eu")}`, ["loses-volume"]],
  [`image: a/b, volumes: ["data:/a"], ${on("node.labels.zone == eu, node.labels.a == true")}`, []],
  ["image: mongo:8, command: mongosh db/a, deploy: { resources: { limits: { memory: 64M } } }", ["job-repeats"]],
  ["image: mongo:8, deploy: { resources: { limits: { memory: 64M } } }", ["too-little-memory"]],
  ['image: a/b, volumes: ["/etc/localtime:/etc/localtime:ro", "/:/host:ro", "/mnt/nfs/a:/a"]', []],
  ['image: "mongo:latest", volumes: ["data:/data/db"]', ["floating-version"]],
  ['image: a/b, volumes: ["data:/a"], deploy: { update_config: { order: start-first } }', ["overlapping-writers"]],
  [
    'image: a/b, volumes: ["data:/a"], deploy: { update_config: { order: start-first }, placement: { max_replicas_per_node: 1 } }',
    [],
  ],
  ['image: a/visualizer, volumes: ["/var/run/docker.sock:/var/run/docker.sock"]', ["needs-manager"]],
  ['image: a/visualizer, volumes: ["/var/run/docker.sock:/var/run/docker.sock"], deploy: { mode: global }', []],
  ["image: redis, deploy: { replicas: 2 }", ["spread-data"]],
  ["image: redis, command: redis-server --replicaof main 6379, deploy: { replicas: 2 }", []],
  ["image: redis, deploy: { replicas: 2, endpoint_mode: dnsrr }", []],
  ["image: traefik, command: --docker --docker.watch", ["outdated-setting"]],
  ["image: traefik:v2.11, command: --defaultEntryPoints=http", ["outdated-setting"]],
  ["image: traefik:v2.11, command: --log.level=INFO --entrypoints.web.address=:80", []],
  ["image: rabbitmq:4, environment: [RABBITMQ_DEFAULT_PASS_FILE=/run/secrets/a]", ["outdated-setting"]],
  ["image: rabbitmq:3.8, environment: [RABBITMQ_DEFAULT_PASS_FILE=/run/secrets/a]", []],
  ["image: traefik:1.7, command: --docker --docker.watch", []],
  [`image: traefik, command: --docker, volumes: ["/mnt/nfs/t.yml:/traefik.yml:ro"]`, []],
  ["image: mysql:8, command: --default-authentication-plugin=a", ["outdated-setting"]],
  ["image: mysql:8.0, command: --default-authentication-plugin=a", []],
  ["image: mysql:8, command: --loose-default-authentication-plugin=a", []],
  ['image: mongo:7, healthcheck: { test: "echo 1 | mongo --quiet || exit 1" }', ["outdated-setting"]],
  ["image: mongo:7, healthcheck: { test: [CMD, mongo, --eval, a] }", ["outdated-setting"]],
  ["image: mongo:5, healthcheck: { test: [CMD, mongo, --eval, a] }", []],
  ['image: mongo:7, healthcheck: { test: "mongosh --host mongo --eval a" }', []],
  ['image: mongo:7, healthcheck: { test: "mongosh --eval a || mongo --eval a" }', []],
  ["image: mariadb:11.4, healthcheck: { test: mysqladmin ping }", ["outdated-setting"]],
  ["image: mariadb:10.11, healthcheck: { test: mysqladmin ping }", []],
  ['image: "mongo:8", volumes: ["data:/data/db"]', []],
])("the static findings for { %s } are %j", (keys, ids) => {
  expect(
    subjectsOf(optionsOf(app(keys)), [])
      .flatMap(examine)
      .filter(isSpecific)
      .map(({ id }) => id),
  ).toEqual(ids)
})

const shown = (services: string, options: OpenOptions = small): ReadonlyArray<string> =>
  subjectsOf(optionsOf(`services:\n${services}\nvolumes: { data: {}, nas: { driver: nfs } }`, options), [])
    .flatMap(examine)
    .filter(isSpecific)
    .map(({ id, service }) => `${service} ${id}`)

it.each([
  ["data", "", "", ["web split-volume"]],
  ["data", on("node.hostname == a"), "", ["web split-volume"]],
  ["data", on("node.hostname == a"), on("node.hostname==a"), []],
  ["data", on("node.role == manager"), on("node.role == manager"), []],
  ["data", "deploy: { mode: global }", "", []],
  ["nas", "", "", []],
])(
  "the static findings for volume %s, with a writer { %s } and a reader { %s }, are %j",
  (volume, writer, reader, found) => {
    expect(
      shown(`  api: { image: a/b, volumes: ["${volume}:/files"], ${writer} }
  web: { image: a/c, volumes: ["${volume}:/files:ro"], ${reader} }`),
    ).toEqual(found)
  },
)

it.each([
  ["migrate: { image: a/b }", ["migrate job-repeats"]],
  ["shopDBMigration: { image: a/b }", ["shopDBMigration job-repeats"]],
  ["migrate: { image: a/b, deploy: { restart_policy: { condition: on-failure } } }", []],
  ["migrate: { image: a/b, deploy: { mode: replicated-job } }", []],
  ["init: { image: a/b, command: sh -c '/init; sleep infinity' }", []],
])("the static findings for %s are %j", (service, found) => {
  expect(shown(`  ${service}`)).toEqual(found)
})

it("a queue without a volume gets a note, and a cache only if it is set to persist", async () => {
  const { findings } = await diagnose(
    optionsOf(`services:
  queue: { image: rabbitmq }
  cache: { image: redis }
  jobs: { image: redis, command: redis-server --appendonly yes }`),
  )
  const told = findings.filter(({ id }) => id === "has-no-volume").map((one) => `${one.service} ${one.level}`)
  expect(told.sort()).toEqual(["jobs note", "queue note"])
})

it.each([
  ["--agent", []],
  ["--enable-feature=agent", []],
  ["--log.level=warn", ["has-no-volume"]],
])("Prometheus with %s and no volume has %j", async (command, ids) => {
  const { findings } = await diagnose(optionsOf(app(`image: "prom/prometheus:v3.1.0", command: ["${command}"]`)))
  expect(findings.map(({ id }) => id).filter((id) => id.includes("volume"))).toEqual(ids)
})

it.each([
  ["media_nfs", []],
  ["media", ["loses-volume"]],
])("the external volume %s leads to %j", async (name, ids) => {
  const text = `services: { app: { image: a/b, volumes: ["${name}:/data"] } }\nvolumes: { ${name}: { external: true } }`
  const { findings } = await diagnose(optionsOf(text))
  expect(findings.map(({ id }) => id).filter((id) => id.includes("volume"))).toEqual(ids)
})

it.each(["1m", "290s"])("a task that is restarted after %s comes back", async (delay) => {
  const { findings } = await diagnose(
    optionsOf(app(`image: nginx, ports: [80], deploy: { restart_policy: { delay: ${delay} } }`), {
      ...small,
      as: "drydock",
    }),
  )
  expect(findings.map(({ id }) => id).filter((id) => /node|return/.test(id))).toEqual(["one-node"])
})

it("a global service that fits only one node is reported as bound to it", async () => {
  const deploy = "deploy: { mode: global, placement: { constraints: [node.hostname == worker1] } }"
  const { findings } = await diagnose(optionsOf(app(`image: nginx, ports: [80], ${deploy}`)))
  expect(findings.map(({ id }) => id).filter((id) => id.includes("node"))).toEqual(["bound-to-node"])
})

it.each([
  ["/home/runner/work/docker-swarm/db", true],
  ["/home/runner/work/ceph-tools/db", true],
  ["/swarm/db", false],
  ["/srv/gluster-volume/db", false],
  ["/var/lib/docker/nfs/db", false],
])("a database in %s is taken to lose its data: %s", async (folder, loses) => {
  const { findings } = await diagnose(optionsOf(app(`image: "mysql:8.4", volumes: ["${folder}:/var/lib/mysql"]`)))
  expect(findings.some(({ id }) => id === "loses-volume")).toBe(loses)
})

describe("Traefik", () => {
  const socket = 'volumes: ["/var/run/docker.sock:/var/run/docker.sock"]'
  const routes = `  web: { image: a/b, deploy: { labels: [traefik.http.routers.a.rule=x, traefik.http.services.a.loadbalancer.server.port=80] } }`
  const managers = on("node.role == manager")

  it.each([
    ["v3.1", `command: --providers.swarm, ${managers}`, []],
    ["v3.1", "command: --providers.swarm", ["proxy needs-manager"]],
    ["v3.1", "environment: [TRAEFIK_PROVIDERS_SWARM=true]", ["proxy needs-manager"]],
    ["v3.1", "command: --providers.swarm.endpoint=tcp://socket:2375", []],
    ["v3.1", `command: --providers.swarm, ${on("node.labels.edge == true")}`, []],
    ["v2.11", `command: --providers.docker.swarmMode=true, ${managers}`, []],
    ["v3.1", `command: --providers.docker.swarmMode=true, ${managers}`, ["proxy outdated-setting"]],
    ["v2.11", `command: --providers.docker, ${managers}`, ["web no-route"]],
    ["v2.11", managers, []],
  ])("%s with { %s } shows %j", (version, keys, found) => {
    expect(shown(`  proxy: { image: "traefik:${version}", ${socket}, ${keys} }\n${routes}`)).toEqual(found)
  })

  it("needs no constraint where all nodes are managers", () => {
    const proxy = `  proxy: { image: traefik, ${socket}, command: --providers.swarm }`
    expect(shown(proxy, { managers: 3, workers: 0 })).toEqual([])
  })
})

it("a file or user that may be in an image or on a host is not assumed to be missing", async () => {
  const { findings } = await diagnose(
    optionsOf(`services:
  a: { image: ours, user: app, command: 'bash -c "source /venv/bin/activate && exec celery"' }
  b: { image: alpine, command: [sh, -ec, "cat /etc/nodename; exec /run.sh"] }
  c: { image: "postgres:19rc1", healthcheck: { test: test -f /ready, interval: 2s } }
  d: { image: traefik/whoami, healthcheck: { test: [CMD, /probe], interval: 2s } }
  e: { image: alpine, command: sh -c "exit 1" }
`),
  )
  expect(findings.flatMap(({ id, service }) => (id === "does-not-start" ? service : []))).toEqual(["e"])
})

describe("whether an image has a health check", () => {
  const levels = async (image: string, rest = "") => {
    const text = app(`image: ${image}, ports: ["80:80"], deploy: { replicas: 2 }`, rest)
    const { findings } = await diagnose(optionsOf(text))
    return findings.filter(({ id }) => id === "no-health-check" || id === "fails-in-updates")
  }

  it("is unknown unless the image is well known, or x-rehearsal says so", async () => {
    expect((await levels("ours")).map(verdictOf)).toEqual(["note", "note"])
    expect((await levels("httpd")).map(verdictOf)).toEqual(["problem", "problem"])
    const told = await levels("ours", "x-rehearsal: { images: { ours: { healthcheck: false } } }")
    expect(told.map(verdictOf)).toEqual(["problem", "problem"])
  })

  it("fails a change that removes a service's health check, but not a new service without one", async () => {
    const found = await levels("ours")
    const judged = [withBaseline(found, [], ["app"]), withBaseline(found, [], []), withBaseline(found, found, ["app"])]
    expect(judged.map(([first]) => first?.level)).toEqual(["problem", "note", "note"])
  })

  it("hides no finding while the check has yet to pass", async () => {
    const text = app('image: a/b, volumes: ["data:/data"]', "x-rehearsal: { images: { a/b: { healthcheck: true } } }")
    expect((await diagnose(optionsOf(text))).findings.map(({ id }) => id)).toContain("loses-volume")
  })
})

it("a task that a reboot completes is a problem for a global service too, but only a note for a JVM or a shell loop", async () => {
  const deploy = "deploy: { mode: global, restart_policy: { condition: on-failure } }"
  const text = `services: { web: { image: nginx, ${deploy} }, api: { image: a/b, command: java -jar a.jar, ${deploy} }, loop: { image: a/c, command: sh -c 'while :; do /run; done', ${deploy} } }`
  const { findings } = await diagnose(optionsOf(text))
  const told = findings.filter(({ id }) => id === "ends-with-reboot").map((one) => `${one.service} ${one.level}`)
  expect(told.sort()).toEqual(["api note", "loop note", "web problem"])
})

it("attempts that run out are a problem without a window, or while a database is down", async () => {
  const limited = (window = "") => `ports: [80], deploy: { restart_policy: { max_attempts: 2, ${window} } }`
  const { findings } = await diagnose(
    optionsOf(`services:
  db: { image: postgres }
  api: { image: a/b, depends_on: [db], ${limited("window: 2m")} }
  web: { image: a/c, depends_on: [api], ${limited("window: 2m")} }
  mail: { image: a/d, ${limited()} }
  admin: { image: adminer, depends_on: [db], ${limited("window: 2m")} }`),
  )
  const told = findings.filter(({ id }) => id === "does-not-return").map((one) => `${one.service} ${one.level}`)
  expect(told.sort()).toEqual(["admin note", "api problem", "mail problem", "web note"])
})

it("a service on a bridge network is refused in a stack", () => {
  expect(() => opened(app("image: a, networks: [back]", "networks: { back: { driver: bridge } }"), small)).toThrow(
    "stack.yml:3:21: Docker's managers refuse services on network back",
  )
})

it.each(["update_config: { failure_action: Rollback }", "restart_policy: { condition: always }", "endpoint_mode: dns"])(
  "a value that Docker's managers refuse is an error: %s",
  (keys) => {
    expect(() => opened(app(`image: a, deploy: { ${keys} }`))).toThrow(
      "stack.yml:1:13: Docker's managers refuse service app",
    )
  },
)

it("a constraint that Docker's managers refuse is an error at its place", () => {
  expect(() => opened(app(`image: a, ${on('"node.hostname == {host}"')}`))).toThrow(
    "stack.yml:1:53: Docker's managers refuse service app: value '{host}' is invalid",
  )
})

it("a file can say that an image has a health check of its own", () => {
  const said = ["", "x-rehearsal: { images: { a/b: { healthcheck: true } } }"]
  expect(said.map((rest) => subjectsOf(optionsOf(app("image: a/b", rest)), [])[0]?.service.hasHealthcheck)).toEqual([
    false,
    true,
  ])
})

describe("what only the file shows", () => {
  const found = async (id: string, service: object, as: "swarm" | "compose" | "deploy" = "swarm") => {
    const text = JSON.stringify({ services: { app: service }, volumes: { data: {} } })
    const { findings } = await diagnose(optionsOf(text, { as, ...(as !== "compose" && { managers: 1, workers: 1 }) }))
    return findings.find((finding) => finding.id === id)
  }
  const nginx = { image: "nginx:1.27-alpine", read_only: true }
  const tmpfs = ["/var/cache/nginx", "/var/run"]

  it.each([
    ["swarm", { tmpfs }, "problem"],
    ["swarm", { volumes: tmpfs.map((target) => ({ type: "tmpfs", target })) }, undefined],
    ["swarm", { volumes: ["/srv/nginx.conf:/etc/nginx/nginx.conf:ro"] }, "note"],
    ["deploy", { tmpfs }, undefined],
    ["compose", { tmpfs }, undefined],
  ] as const)("a read-only nginx under %s with %j is a %s", async (as, keys, level) => {
    expect((await found("does-not-start", { ...nginx, ...keys }, as))?.level).toBe(level)
  })

  it.each([
    ["alpine", "/var/lib/postgresql/data", "problem"],
    ["alpine", "/var/lib/postgresql", undefined],
    ["17-alpine", "/var/lib/postgresql/data", undefined],
  ])("postgres:%s with a volume at %s is a %s", async (tag, path, level) => {
    const service = { image: `postgres:${tag}`, environment: ["POSTGRES_PASSWORD=x"], volumes: [`data:${path}`] }
    expect((await found("has-no-volume", service))?.level).toBe(level)
  })

  it("the outage of a written stop-first is a note of its own", async () => {
    const deploy = { update_config: { order: "stop-first" } }
    const finding =
      (await found("fails-in-updates", { image: "nginx:1.27", ports: ["80:80"], deploy })) ?? expect.unreachable()
    expect([finding.level, isAdvice(finding)]).toEqual(["note", false])
  })

  it("the order that drydock deploy chooses is not said to be the file's", async () => {
    const finding = await found("fails-in-updates", { image: "nginx:1.27", ports: ["80:80"] }, "deploy")
    expect(finding?.facts).not.toHaveProperty("isChosen")
  })
})
