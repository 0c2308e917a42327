import { minutes, seconds } from "../../../core/instant.ts"
import { Random } from "../../../core/random.ts"
import { type Action, perform } from "../../../sim/actions/table.ts"
import { ForwardOnly, OnePerSlot } from "../../../sim/chaos/cluster/checkers/slots.ts"
import type { Checker } from "../../../sim/chaos/cluster/observation.ts"
import { type Operations, weightedKinds } from "../../../sim/chaos/cluster/operation.ts"
import {
  type ReleasePlan,
  type ReleaseRun,
  type ReleaseSuite,
  releaseSuite,
} from "../../../sim/chaos/cluster/release-suite.ts"
import { listContainers } from "../../../sim/cluster/containers.ts"
import type { World } from "../../../sim/world/world.ts"
import { repairs } from "../dependencies/operations.ts"
import { RequestsServed } from "./requests-served.ts"
import { sites, specOfSite } from "./services.ts"

type Count = "requests" | "requests to lost tasks"

/**
 * The suite in which a host's daemon or engine is down for seconds or minutes, among other faults. The host's
 * containers must go on serving meanwhile.
 */
export const servingSuite: ReleaseSuite<Count> = releaseSuite({
  script: "chaos serving",
  draw: drawPlan,
  counts: ["requests", "requests to lost tasks"],
  prepare,
})

function drawPlan(seed: number): ReleasePlan {
  const random = new Random(`serving ${seed}`)
  const kinds = weightedKinds(operationsWith(() => {}))
  const steps = Array.from({ length: random.range(4, 12) }, () => ({
    act: { kind: random.pick(kinds) ?? "recover", n: random.int(1_000), m: random.int(1_000) },
    run_ms: random.range(0, random.pick([seconds(1), seconds(20), seconds(40), minutes(2)]) ?? 0),
  }))
  return { seed, steps }
}

/** The operations of this suite. `disturbs` is called with each host whose containers a step may end. */
function operationsWith(disturbs: (host: string) => void): Operations {
  const ending = (action: "engine-down" | "crash" | "drain", host: string): Action => {
    disturbs(host)
    return { do: action, host }
  }
  return {
    "kill a daemon": { weight: 3, pick: ({ host }) => ({ do: "kill-daemon", host }) },
    "stall a daemon": { weight: 3, pick: ({ host }) => ({ do: "freeze", host }) },
    // To its daemon, an engine that was killed with live restore is the same as one that has stalled.
    "lose an engine": { weight: 4, pick: ({ host }) => ({ do: "engine-hangs", host }) },
    "lose an engine and its containers": { weight: 1, pick: ({ host }) => ending("engine-down", host) },
    crash: { weight: 1, pick: ({ host }) => ending("crash", host) },
    drain: { weight: 1, pick: ({ host }) => ending("drain", host) },
    update: { weight: 1, pick: ({ m }) => ({ do: "force-update", service: m % 2 === 0 ? "single" : "writer" }) },
    "hand over": { weight: 1, pick: () => ({ do: "transfer" }) },
    recover: { weight: 7, pick: ({ world }) => [...repairs(world), ...returns(world)] },
  }
}

export const returns = ({ hosts }: World): ReadonlyArray<Action> =>
  hosts.flatMap(
    ({ name: host, running, hasEngine, conditions }): ReadonlyArray<Action> => [
      ...(conditions.isFrozen ? [{ do: "thaw", host } as const] : []),
      ...(running && !hasEngine ? [{ do: "engine-up", host } as const] : []),
    ],
  )

function prepare(): ReleaseRun<Count> {
  const served = new RequestsServed()
  /** The hosts of the containers that no other node can replace, by container ID. */
  const irreplaceable = new Map<string, string>()
  const findIrreplaceable = (world: World) => ["pinned", "everywhere"].flatMap((name) => listContainers(world, name))
  const containersKept: Checker = {
    name: "containers are kept",
    engines() {
      const running = new Set(served.world && findIrreplaceable(served.world).map(({ id }) => id))
      const [id, host] = [...irreplaceable].find(([id]) => !running.has(id)) ?? []
      return id && `container ${id.slice(0, 12)} on ${host} was stopped, although only its daemon or engine was away`
    },
  }
  return {
    operations: operationsWith((disturbed) => {
      for (const [id, host] of irreplaceable) if (host === disturbed) irreplaceable.delete(id)
    }),
    checkers: [served, containersKept, new ForwardOnly(), new OnePerSlot()],
    setup(cluster) {
      for (const site of sites) cluster.createService(specOfSite(site))
      cluster.converge()
      served.world = cluster.world
      for (const { id, host } of findIrreplaceable(cluster.world)) irreplaceable.set(id, host)
    },
    settle(cluster, _, runUntil) {
      for (const action of [...repairs(cluster.world), ...returns(cluster.world)]) perform(cluster, action)
      runUntil(() => false, minutes(1))
      return undefined
    },
    count: () => ({ requests: served.requests, "requests to lost tasks": served.requestsToLostTasks }),
  }
}
