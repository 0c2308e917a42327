import { describe, expect, it } from "vitest"
import { Cluster } from "../../../sim/index.ts"

function start(store: object) {
  const cluster = new Cluster({ seed: 1, managers: 1, workers: 0 })
  cluster.deploy({ text: JSON.stringify({ services: { store }, volumes: { data: {} } }) }, "shop")
  cluster.converge()
  const task = () => cluster.running("shop_store")[0]
  const redis = (command: string): string => cluster.exec(task(), `redis-cli ${command}`).stdout.trim()
  return { cluster, task, redis }
}

const ends = {
  SIGTERM: ({ cluster }) => cluster.act({ do: "force-update", service: "shop_store" }),
  SIGKILL: ({ cluster, task }) => cluster.oomKill(task()),
  "a power cut": ({ cluster }) => [cluster.crash("manager1"), cluster.start("manager1")],
  "a shutdown": ({ cluster }) => [cluster.stop("manager1"), cluster.run("1m"), cluster.start("manager1")],
} satisfies Record<string, (running: ReturnType<typeof start>) => unknown>

// Redis 8.8 and Valkey 9.1 keep the same keys after these signals. Key a is set before the middle step, and b after it.
it.each<[keyof typeof ends, string, string, string]>([
  ["SIGTERM", "", "ping", "a b"],
  ["SIGTERM", "--save ''", "ping", ""],
  ["SIGTERM", "--save ''", "save", "a"],
  ["SIGTERM", "--save 60 1 --save ''", "ping", ""],
  ["SIGTERM", "--save '' --appendonly yes", "ping", "a b"],
  ["SIGKILL", "", "ping", ""],
  ["SIGKILL", "", "bgsave", "a"],
  ["SIGKILL", "", "save; redis-cli flushall", ""],
  ["SIGKILL", "", "save; redis-cli flushdb", "a"],
  ["SIGKILL", "--save ''", "save; redis-cli flushall", "a"],
  ["SIGKILL", "--appendonly yes", "ping", "a b"],
  ["SIGKILL", "--save 20 1", "ping; sleep 20", "a"],
  ["SIGKILL", "--save 20 5", "ping; sleep 20", ""],
  ["a power cut", "", "ping", ""],
  ["a power cut", "--save '20 1'", "ping; sleep 20", "a"],
  ["a shutdown", "", "ping", "a b"],
])("after %s, redis-server %s with the middle step %j keeps the keys %j", (end, options, middle, kept) => {
  const running = start({ image: "redis:7", command: `redis-server ${options}`, volumes: ["data:/data"] })
  for (const command of ["set a 1", middle, "set b 1"]) running.redis(command)

  ends[end](running)
  running.cluster.run("10s")
  running.cluster.converge()

  expect(running.redis("keys '*'").replace("\n", " ")).toBe(kept)
})

it.each([
  ["redis:7", 1],
  ["redis:8.4-alpine", 1],
  ["redis:8.6", 0],
  ["redis:8.10-alpine", 0],
])("the image %s declares %i volumes", (image, volumes) => {
  const { cluster } = start({ image })
  const [container] = cluster.world.hosts[0]?.engine.containers() ?? []

  expect(Object.keys(container?.Defaults?.Volumes ?? {})).toHaveLength(volumes)
})

describe.each([
  ["engine-hangs", "recover-engine"],
  ["kill-daemon", "thaw"],
] as const)("a Redis whose container runs on through %s", (fault, recovery) => {
  function outlast(options: string) {
    const running = start({ image: "redis:7", command: `redis-server ${options}`, volumes: ["data:/data"] })
    running.redis("set a 1")
    running.cluster.act({ do: fault, host: "manager1" })
    running.cluster.run("2s")
    running.cluster.act({ do: recovery, host: "manager1" })
    running.cluster.run("30s")
    return running
  }

  it("keeps its keys in memory", () => {
    expect(outlast("--save ''").redis("get a")).toBe("1")
  })

  it.each<[keyof typeof ends, string, string]>([
    ["SIGKILL", "", ""],
    ["SIGKILL", "--save 20 1", "a"],
    ["SIGTERM", "", "a"],
  ])("and then gets %s, with the options %j, keeps the keys %j", (end, options, kept) => {
    const running = outlast(options)

    ends[end](running)
    running.cluster.run("10s")
    running.cluster.converge()

    expect(running.redis("keys '*'")).toBe(kept)
  })
})
