// Runs one command on a calm cluster, or at an awkward moment, and reports how it has ended.

import fc from "fast-check"
import { Shop } from "../../../../../support/shop.ts"

export interface Story {
  readonly kind: "project" | "stack"
  readonly command: "first deploy" | "deploy" | "bad deploy" | "scale up" | "scale down" | "rollback"
  readonly replicas: number
  readonly order: "start-first" | "stop-first"
  /** How long a new container takes to become healthy. */
  readonly start_s: number
}

export interface Moment {
  readonly event: "election" | "handover" | "drain" | "restart of all managers"
  /** When the command starts, counted from the event. If it is negative, the event falls into the command's work. */
  readonly offset_ms: number
  /** Which node is drained. */
  readonly node: number
}

export const stories: fc.Arbitrary<Story> = fc.record({
  kind: fc.constantFrom("project", "stack"),
  command: fc.constantFrom("first deploy", "deploy", "bad deploy", "scale up", "scale down", "rollback"),
  replicas: fc.integer({ min: 2, max: 7 }),
  order: fc.constantFrom("start-first", "stop-first"),
  start_s: fc.constantFrom(0, 8),
})

export const moments: fc.Arbitrary<Moment> = fc.record({
  event: fc.constantFrom("election", "handover", "drain", "restart of all managers"),
  offset_ms: fc.oneof(fc.constant(0), fc.integer({ min: 0, max: 3_000 }), fc.integer({ min: -20_000, max: 0 })),
  node: fc.integer({ min: 0, max: 5 }),
})

export interface Ending {
  readonly exitCode: number
  /** The stored outcome of each release. */
  readonly outcomes: ReadonlyArray<string | undefined>
  /** What each running container of `web` serves. */
  readonly versions: ReadonlyArray<string>
  /** The difference between the healthy nodes with most and with fewest containers of `web`. */
  readonly skew: number
  readonly text: string
}

const managers = ["manager1", "manager2", "manager3"]

export async function endingOf(seed: number, story: Story, moment?: Moment): Promise<Ending> {
  const shop = new Shop({ seed: `moments ${seed}`, managers: 3, workers: 3 })
  const { cluster } = shop
  const unhealthy = new Set<string>()
  const command = await prepare(shop, story)
  // The command talks to manager1, which has to survive an election.
  while (cluster.world.leader()?.name === "manager1") {
    handOver(shop)
    cluster.run("10s")
  }

  const happen = (): void => void (moment && unhealthy.add(cause(shop, moment)))
  const { offset_ms = 0 } = moment ?? {}
  if (offset_ms >= 0) {
    happen()
    cluster.run(offset_ms)
  }
  const finishWait = offset_ms < 0 ? whileWaiting(shop, -offset_ms, happen) : undefined
  const { code: exitCode, text } = await shop.run(...command)
  finishWait?.()
  cluster.run("1m")

  const hosts = cluster.world.hosts.filter(({ name }) => !unhealthy.has(name))
  const containers = hosts.map(({ engine }) =>
    engine.containers().filter(({ Name, State }) => Name.startsWith("shop_web.") && State.Status === "running"),
  )
  const counts = containers.map(({ length }) => length)
  const versions = shop.each("web", "cat /version")
  return { exitCode, text, versions, outcomes: await shop.states(), skew: Math.max(...counts) - Math.min(...counts) }
}

/** Deploys what comes before the command, and returns its arguments. */
async function prepare(shop: Shop, story: Story): Promise<ReadonlyArray<string>> {
  const { kind, command, replicas } = story
  const deploy = kind === "project" ? ["deploy"] : ["stack", "deploy", "-c", "compose.yaml", "--detach=false", "shop"]
  const release = async (version: string, count = replicas): Promise<void> => {
    save(shop, { ...story, replicas: count }, version)
    await shop.does(deploy.join(" "))
  }

  if (command !== "first deploy") await release("1", command === "scale down" ? replicas + 5 : replicas)
  if (command === "rollback") await release("2")
  save(shop, story, command === "bad deploy" ? "bad" : "2")

  if (command === "rollback") return ["stack", "rollback", "shop"]
  if (!command.startsWith("scale")) return deploy
  return ["service", "scale", `shop_web=${command === "scale up" ? replicas + 6 : replicas}`]
}

function save(shop: Shop, { kind, replicas, order, start_s }: Story, version: string): void {
  const script = `sleep ${start_s}; [ ${version} != bad ] || exit 1; echo ${version} >/version; exec sleep 1d`
  const web = {
    image: "alpine",
    command: ["sh", "-c", script],
    stop_signal: "SIGKILL",
    healthcheck: { test: "cat /version", interval: "2s", start_period: "1m" },
    deploy: { replicas, update_config: { order, parallelism: 2, failure_action: "rollback" } },
  }
  const file =
    kind === "project" ? { name: "shop", services: { web: { ...web, restart: "always" } } } : { services: { web } }
  shop.write("compose.yaml", JSON.stringify(file))
}

const handOver = ({ cluster }: Shop): void => cluster.act({ do: "transfer" })

/** Returns the node that takes no more tasks, if there is one. */
function cause(shop: Shop, { event, node }: Moment): string {
  const { cluster } = shop
  const { world } = cluster
  if (event === "handover") handOver(shop)
  if (event === "restart of all managers") {
    for (const host of managers) cluster.apply({ type: "crash", host })
    for (const host of managers) cluster.apply({ type: "start", host })
  }
  if (event === "election") {
    const host = world.leader()?.name ?? ""
    cluster.apply({ type: "crash", host })
    return host
  }
  if (event !== "drain") return ""
  const host = world.hosts[node]?.name ?? ""
  cluster.act({ do: "drain", host: cluster.node(host).ID })
  return host
}

/** Acts once the command has waited that long. The returned function acts if the command has ended earlier. */
function whileWaiting(shop: Shop, after_ms: number, act: () => void): () => void {
  const { cluster } = shop
  let due = cluster.now + after_ms
  const actWhenDue = (end: number): void => {
    if (due > end) return
    cluster.run(Math.max(0, due - cluster.now))
    due = Number.POSITIVE_INFINITY
    act()
  }
  shop.parts = {
    sleep: async (ms) => {
      const end = cluster.now + ms * 5
      actWhenDue(end)
      cluster.run(Math.max(0, end - cluster.now))
    },
  }
  return () => actWhenDue(Number.MAX_SAFE_INTEGER)
}
