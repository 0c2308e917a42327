import * as Result from "effect/Result"
import { describe, expect, it } from "vitest"
import { statementsOf } from "../../rehearsal/finding.ts"
import { player } from "../../rehearsal/job.ts"
import { type OpenOptions, openRehearsal } from "../../rehearsal/open.ts"
import { diagnose } from "../../rehearsal/rehearse.ts"
import { Cluster } from "../../sim/cluster/cluster.ts"
import { app } from "./opened.ts"

const swarm: OpenOptions = { as: "swarm", managers: 1, workers: 2 }

/** One line for each statement: its level, ID, text and detail. */
async function report(text: string, options: OpenOptions = { as: "compose" }, dotEnv = ""): Promise<string> {
  const readFile = (path: string) => Result.succeed(Buffer.from(path.endsWith(".env") ? dotEnv : text))
  const { findings } = await diagnose({ ...openRehearsal("stack.yml", { ...options, readFile }), seed: 1, player })
  return statementsOf(findings)
    .map(({ level, findings: [{ id }], text, detail }) => `${level} ${id}: ${text}; ${detail}`)
    .join("\n")
}

const postgres = "image: postgres:16, environment: [POSTGRES_PASSWORD=x]"

describe("a rehearsal does not pass", () => {
  it.each([`\${ROOT}data`, "data$SUFFIX"])("a database on the volume %s, whose variable is unset", async (source) => {
    const text = app(`${postgres}, volumes: ["${source}:/var/lib/postgresql/data"]`)
    expect(await report(text, swarm)).toContain("problem loses-volume")
  })

  it.each([
    ["volumes: [./site:usr/share]", "must be absolute"],
    ["tmpfs: [run]", "must be absolute"],
    ["working_dir: app", "absolute path"],
    ["cap_add: [NET_ADMINS]", "unknown capability"],
    ["mem_limit: 512", "Minimum memory"],
    ["sysctls: { vm.max_map_count: 1 }", "kernel namespace"],
  ])("a project with %s, which engines refuse", async (keys, reason) => {
    expect(await report(app(`image: nginx, ${keys}`))).toMatch(new RegExp(`problem does-not-start.*${reason}`))
  })

  it("a stack with a relative working directory", async () => {
    expect(await report(app("image: nginx, working_dir: app"), swarm)).toContain("problem does-not-start")
  })

  it("a stack that needs a value from .env", async () => {
    const text = app(`image: a/b, environment: ["MODE=\${MODE:-test}"]`)
    expect(await report(text, swarm, "MODE=live")).toContain("problem wrong-value: app will not get $MODE from .env")
    expect(await report(text, swarm, "MODE=test")).not.toContain("wrong-value")
    expect(await report(text, { ...swarm, env: { MODE: "live" } }, "MODE=live")).not.toContain("wrong-value")
  })
})

it.each([
  "runtime: nvidia, gpus: all, devices: [/dev/dri], cpus: 64, logging: { driver: loki }",
  "working_dir: $DIR, mem_limit: $RAM, memswap_limit: 1g, volumes: ['$A:$B']",
  "network_mode: 'service:other', ipc: 'service:other', volumes_from: [other]",
  "links: [other], secrets: [key]",
])("a project with %s starts", async (keys) => {
  const text = `services: { app: { image: a/b, ${keys} }, other: { image: a/c } }\nsecrets: { key: { file: key } }`
  expect(await report(text)).not.toContain("does-not-start")
})

it("an image without `true` passes a health check that a rehearsal cannot run", async () => {
  const keys = "image: gcr.io/distroless/nodejs22-debian12, healthcheck: { test: [CMD, /nodejs/bin/node, check.js] }"
  expect(await report(app(keys), swarm)).not.toContain("does-not-start")
})

it.each([
  ["prom/prometheus", "curl", false],
  ["quay.io/keycloak/keycloak:26.0", "/usr/bin/curl", false],
  ["node:22-alpine", "curl", false],
  ["redis:7", "wget", false],
  ["node:22", "curl", true],
  ["a/b", "curl", true],
])("the library and a rehearsal agree on whether %s has %s", async (image, program, has) => {
  const check = `healthcheck: { test: [CMD, ${program}, --version], interval: 2s }`
  const text = app(`image: "${image}", entrypoint: sleep 1d, ${check}`)
  expect((await report(text)).includes("the image does not contain")).toBe(!has)
  const cluster = new Cluster({ seed: 1, managers: 1, workers: 0 })
  cluster.deploy({ text }, "s")
  if (has) cluster.converge({ within: "30s" })
  else expect(() => cluster.converge({ within: "30s" })).toThrow(/health/)
})

describe("advice fits the file", () => {
  const chain = (condition: string): string => `services:
  db: { ${postgres}, healthcheck: { test: pg_isready, interval: 2s } }
  app: { image: a/b, depends_on: { db: { condition: ${condition} } } }
  web: { image: a/b, environment: [DB_HOST=db], depends_on: [app] }`

  it("follows depends_on through other services", async () => {
    expect(await report(chain("service_healthy"))).not.toContain("starts-too-early")
  })

  it("does not ask for a health check that is there", async () => {
    expect(await report(chain("service_started"))).toContain("db accepts connections")
    expect(await report(chain("service_started"))).not.toContain("give db a health check")
  })

  it.each([
    "image: wordpress:6, volumes: ['data:/var/www/html:ro']",
    "image: redis:7, command: --appendonly yes, volumes: ['cache:/data']",
    "image: apache/kafka, volumes: ['data:/tmp/kafka-logs']",
  ])("does not ask for a volume in { %s }", async (keys) => {
    expect(await report(app(keys))).not.toContain("has-no-volume")
  })

  it("does not put the replicas of a database on shared storage", async () => {
    const text = app(`${postgres}, volumes: [data:/var/lib/postgresql/data], deploy: { replicas: 2 }`)
    expect(await report(text, swarm)).toMatch(/spread-data.*; run one replica/)
  })

  it.each([
    ["image: curlimages/curl, command: -s http://example.com/a", false],
    ["image: busybox, command: wget http://example.com/a", false],
    ["image: a/b, command: sh -c 'wget http://example.com/a && ./run-a'", true],
  ])("tells whether { %s } is meant to stay up", async (keys, staysUp) => {
    expect((await report(app(keys))).includes("stays down")).toBe(staysUp)
  })
})

it.each([
  ["drydock", "{}", false],
  ["drydock", "{ drydock.volume: per-node }", true],
  ["swarm", "{}", true],
] as const)(
  "on %s, a reader of a protected volume with the labels %s may miss its data: %s",
  async (as, labels, isSplit) => {
    const text = `
    services:
      writer: { image: a/b:1, volumes: ["data:/data"], deploy: { labels: { drydock.volume: follow } } }
      reader: { image: a/c:1, volumes: ["data:/data:ro"], deploy: { labels: ${labels} } }
    volumes: { data: {} }`
    expect((await report(text, { ...swarm, as })).includes("split-volume")).toBe(isSplit)
  },
)
