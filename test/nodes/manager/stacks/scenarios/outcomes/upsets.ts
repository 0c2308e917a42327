// Deploys a good or a bad version, and upsets the host of a new container. The containers show how that has ended.

import fc from "fast-check"
import { expect } from "vitest"
import { Shop } from "../../../../../support/shop.ts"

/** What begins each event, and what ends it. */
const events = {
  crash: [{ do: "crash" }, { do: "start" }],
  partition: [{ do: "isolate" }, { do: "heal" }],
  freeze: [{ do: "freeze" }, { do: "thaw" }],
  "engine stop": [{ do: "engine-down" }, { do: "engine-up" }],
  label: [
    { do: "label", labels: { tier: "batch" } },
    { do: "label", labels: { tier: "web" } },
  ],
  pause: [{ do: "pause" }, { do: "activate" }],
  drain: [{ do: "drain" }, { do: "activate" }],
  "node rm": [{ do: "remove-node", force: true }, { do: "heal" }],
} as const

export interface Upset {
  readonly kind: "project" | "stack"
  readonly isFirst: boolean
  /** A bad version exits after so many of its five monitored seconds. */
  readonly life_s: number | undefined
  readonly replicas: number | "global"
  readonly order: "start-first" | "stop-first"
  readonly event: keyof typeof events
  /** Counted from the start of the first new container. */
  readonly after_ms: number
  readonly lasts_ms: number
  /** The leader hands over at the same moment. */
  readonly hasHandover: boolean
}

export const upsets: fc.Arbitrary<Upset> = fc.record({
  kind: fc.constantFrom("project", "stack"),
  isFirst: fc.constantFrom(false, false, false, true),
  life_s: fc.constantFrom(undefined, undefined, 2, 4),
  replicas: fc.constantFrom(1, 1, 2, "global" as const),
  order: fc.constantFrom("start-first", "stop-first"),
  event: fc.constantFrom(...(Object.keys(events) as Array<Upset["event"]>)),
  after_ms: fc.integer({ min: 0, max: 5_500 }),
  lasts_ms: fc.constantFrom(1_000, 6_000, 10_000, 30_000, Number.POSITIVE_INFINITY),
  hasHandover: fc.constantFrom(false, false, false, true),
})

const operatorsActs = ["label", "pause", "drain", "node rm"]

export async function expectTrueVerdict(seed: number, upset: Upset): Promise<void> {
  const { kind, isFirst, life_s, event, hasHandover } = upset
  const shop = new Shop({ seed: `upsets ${seed}`, managers: hasHandover ? 3 : 1, workers: 2 })
  const deploy = kind === "project" ? "deploy" : "stack deploy -c compose.yaml --detach=false shop"
  save(shop, upset, "old", undefined)
  if (!isFirst) await shop.does(deploy)

  save(shop, upset, "new", life_s)
  const run = upsetting(shop, upset)
  shop.parts = { sleep: async (ms) => run(ms * 5) }
  const { code, text } = await shop.run(...deploy.split(" "), "--timeout", isFirst && life_s ? "40s" : "5m")
  run(45_000)

  const outcome = (await shop.states())[isFirst ? 0 : 1]
  const versions = [...new Set(shop.each("web", "echo $VERSION"))]
  if (life_s !== undefined) {
    expect(code, text).not.toBe(0)
    expect(["good", "failed later"], text).not.toContain(outcome)
    if (!isFirst) expect(versions, text).toEqual(["old"])
  } else if (kind === "project" || operatorsActs.includes(event) || code === 0) {
    // As in Swarm, a stack's update fails if a host reboots under a new task.
    expect({ code, outcome, versions }, text).toEqual({ code: 0, outcome: "good", versions: ["new"] })
  }
}

function save(shop: Shop, { kind, replicas, order }: Upset, VERSION: string, life_s: number | undefined): void {
  const web = {
    image: "alpine",
    environment: { VERSION },
    command: ["sh", "-c", life_s ? `sleep ${life_s}; exit 1` : "exec sleep 1d"],
    stop_signal: "SIGKILL",
    ...(kind === "project" && { restart: "always" }),
    deploy: {
      ...(replicas === "global" ? { mode: replicas } : { replicas }),
      // The command talks to manager1.
      placement: { constraints: ["node.hostname!=manager1", "node.labels.tier!=batch"] },
      update_config: { order, failure_action: "rollback" },
    },
  }
  shop.write("compose.yaml", JSON.stringify({ ...(kind === "project" && { name: "shop" }), services: { web } }))
}

/** Returns a function that lets time pass, and causes and ends the upset when that is due. */
function upsetting(shop: Shop, { event, after_ms, lasts_ms, hasHandover }: Upset): (span_ms: number) => void {
  const { cluster } = shop
  const findHost = () =>
    cluster.world.hosts.find(({ engine }) =>
      engine
        .containers()
        .some(
          ({ State, Request }) =>
            State.Status === "running" && Request.spec.ContainerSpec?.Env?.includes("VERSION=new"),
        ),
    )?.name

  /** Yields how long to wait. */
  function* script(): Generator<number> {
    while (findHost() === undefined) yield 100
    const host = findHost() ?? ""
    yield after_ms
    if (hasHandover) cluster.act({ do: "transfer" })
    const [begin, end] = events[event === "node rm" && host.startsWith("manager") ? "drain" : event]
    const target = { host: operatorsActs.includes(event) ? cluster.node(host).ID : host }
    cluster.act({ ...begin, ...target })
    yield lasts_ms
    cluster.act(end.do === "heal" ? end : { ...end, ...target })
  }

  const steps = script()
  let due = cluster.now
  return (span_ms) => {
    const end = cluster.now + span_ms
    while (due <= end) {
      cluster.run(Math.max(0, due - cluster.now))
      due = (steps.next().value ?? Number.POSITIVE_INFINITY) + cluster.now
    }
    cluster.run(Math.max(0, end - cluster.now))
  }
}
