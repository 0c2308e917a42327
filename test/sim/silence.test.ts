// A green test must not hide what the library has ignored, and a red one must not blame what it cannot know.

import { afterEach, describe, expect, it, vi } from "vitest"
import { Cluster, type ClusterOptions } from "../../sim/index.ts"

afterEach(() => vi.restoreAllMocks())

function start(options: object = {}, services?: object) {
  const warn = vi.spyOn(console, "warn").mockImplementation(() => {})
  const cluster = new Cluster({ seed: 1, managers: 1, workers: 0, strict: true, ...options } as ClusterOptions)
  if (services) cluster.deploy({ text: JSON.stringify({ services, volumes: { data: {} } }) }, "quiet")
  return { cluster, warnings: () => warn.mock.calls.join("\n") }
}

const running = (image: string, script: string, more = {}) => ({
  api: { image, entrypoint: ["sh", "-c", script], ...more },
})

describe("a file that the simulation lacks", () => {
  const scripts = [
    "sh scripts/start.sh",
    "cd /app && touch ready && sleep 1d",
    ". /opt/venv/bin/activate && sleep 1d",
    "cp .env.example .env && sleep 1d",
    "chmod +x /start.sh && sleep 1d",
    "set -e; echo a >/etc/app/app.conf; sleep 1d",
    "cat </app/template && sleep 1d",
  ]

  it.each(scripts)("makes an unknown image a placeholder, and fails a known one: %s", (script) => {
    for (const strict of [true, false]) {
      const { cluster } = start({ strict }, running("acme/api:1", script))
      cluster.converge({ within: "20s" })
      expect(cluster.placeholders()).toContainEqual({
        service: "quiet_api",
        reason: expect.stringContaining("not simulated"),
      })
    }
    expect(() => start({}, running("alpine", script)).cluster.converge({ within: "20s" })).toThrow("exit")
  })

  it.each([
    "sh /data/start.sh",
    "cd /data/app && sleep 1d",
    "cat /data/rows && sleep 1d",
    "cat /tmp/x",
    "cd /app; exit 3",
  ])("does not excuse %s", (script) => {
    const { cluster } = start({}, running("acme/api:1", script, { volumes: ["data:/data"] }))
    expect(() => cluster.converge({ within: "20s" })).toThrow("quiet_api")
  })

  it("may be the script of a health check, or on the real host", () => {
    const { cluster } = start(
      {},
      {
        web: { image: "acme/web", healthcheck: { test: "bash /health.sh", interval: "2s" } },
        ...running("alpine", "sh /start.sh", { volumes: ["/srv/start.sh:/start.sh"] }),
      },
    )
    cluster.converge({ within: "20s" })
    expect(
      cluster
        .placeholders()
        .map(({ reason }) => reason)
        .join(),
    ).toMatch(/start\.sh: not simulated.*health\.sh: not/)
  })
})

it.each([
  ["script", { command: "wget -qO- http://web:8080/" }],
  ["watcher", { command: "sleep 1d", healthcheck: { test: "wget -qO- http://web:8080/", interval: "2s" } }],
])("converge names a %s that it could not judge, with its output", (name, check) => {
  const deploy = { labels: { "drydock.check": "true" } }
  const { cluster, warnings } = start(
    {},
    { web: { image: "nginx:1.27-alpine" }, [name]: { image: "busybox", ...check, deploy } },
  )
  cluster.converge()
  expect(warnings()).toMatch(new RegExp(`The check quiet_${name} decides nothing.*\\n.*Connection refused`))
})

describe("the options of a cluster", () => {
  it.each([
    [{ images: [{ repository: "a", startUp: "1s" }] }, "startUp is unknown; did you mean startup?"],
    [{ images: { a: { healthcheck: { Tests: [] } } } }, "did you mean Test?"],
    [{ images: { a: { defect: "hang" } } }, "did you mean hangs?"],
    [{ images: { "docker.io/acme/api": { defect: "hangs" } } }, "is ignored; write acme/api"],
    [{ images: [{ defect: "hangs" }] }, "without a repository"],
    [{ as: "swarm", orchestrator: "drydock" }, "as is ignored"],
    [{ sizes: { manger1: {} } }, "did you mean manager1?"],
    [{ orchestrator: "docker" }, "there are drydock, swarm"],
    [{ raftTiming: { heartbeat: 1 } }, "heartbeat is unknown"],
  ])("get a warning for %j", (options, text) => {
    expect(start(options).warnings()).toContain(text)
  })

  it("point to sizes for the nodes of a rehearsal file", () => {
    expect(() => start({ nodes: { worker1: { cpus: 2 } } })).toThrow("in sizes")
  })

  it("may have the names of a rehearsal file", () => {
    const images = { "acme/slow": { startup: "40s", healthcheck: true } }
    const { cluster, warnings } = start({ images, size: { cpus: 2, memory: "1G" } }, { api: { image: "acme/slow" } })
    expect(warnings()).toBe("")
    expect(cluster.node("manager1").Description.Resources).toMatchObject({ NanoCPUs: 2e9, MemoryBytes: 2 ** 30 })
    expect(cluster.converge()).toBeGreaterThan(40_000)
  })
})

describe("an entry of images that matches no image", () => {
  function warningsOf(images: object, image: string): string {
    const { cluster, warnings } = start({ images, strict: false }, { api: { image } })
    cluster.converge()
    return warnings().replace("drydock: in images, ", "")
  }

  it.each([
    ["acme/api", "registry.example.com/acme/api:1", "did you mean registry.example.com/acme/api?"],
    ["acme/api:2", "ghcr.io/acme/api:1", "did you mean ghcr.io/acme/api:2?"],
    ["ghcr.io/acme/shop", "acme/shop", "did you mean acme/shop?"],
    ["acme/wbe", "acme/web:1", "did you mean acme/web?"],
    ["ngnix", "nginx", "did you mean nginx?"],
    ["backend", "acme/api:1", "these have no entry: acme/api"],
  ])("is named: %s beside %s", (name, image, advice) => {
    expect(warningsOf({ [name]: { startup: "1s" } }, image)).toBe(`${name} matches no image in use; ${advice}`)
  })

  it.each([
    ["a later release", { "acme/api:3": { defect: "exits" } }, "acme/api:1"],
    ["another service of a suite", { "acme/api": {}, "acme/app": {} }, "acme/api:1"],
    ["a later stack beside a well-known image", { "acme/later": {} }, "nginx"],
  ])("is not named if it may be for %s", (_, images, image) => {
    expect(warningsOf(images, image)).toBe("")
  })

  it("is also named if the services do not converge without it", () => {
    const { cluster, warnings } = start(
      { images: { "nosuch/apo": { exists: true } } },
      { api: { image: "nosuch/api" } },
    )
    expect(() => cluster.converge({ within: "10s" })).toThrow()
    expect(warnings()).toContain("did you mean nosuch/api?")
  })
})

it("removeStack warns of a name that no stack has", () => {
  const { cluster, warnings } = start({}, { api: { image: "nginx" } })
  cluster.removeStack("quite")
  expect(warnings()).toMatch(/quite is unknown.*quiet/)
})

describe("a job in an unknown image", () => {
  const converge = (more: object) => () =>
    start({}, { job: { image: "acme/backup:1", deploy: { mode: "replicated-job" }, ...more } }).cluster.converge({
      within: "20s",
    })

  it.each([{}, { entrypoint: ["/usr/local/bin/backup.sh"] }, { entrypoint: ["sh", "backup.sh"] }])(
    "is not blamed for its placeholder: %j",
    (more) => {
      expect(converge(more)).toThrow("the simulation cannot judge this job")
    },
  )

  it("completes with the advised entrypoint, and is blamed for its own sleep", () => {
    expect(converge({ entrypoint: "true" })).not.toThrow()
    expect(converge({ entrypoint: "sleep 1d" })).toThrow(/tasks complete\n/)
  })
})
