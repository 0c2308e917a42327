import { minutes, seconds } from "../../../core/instant.ts"
import { Random } from "../../../core/random.ts"
import { perform } from "../../../sim/actions/table.ts"
import type { Monitor } from "../../../sim/chaos/cluster/monitor.ts"
import type { Checker } from "../../../sim/chaos/cluster/observation.ts"
import { weightedKinds } from "../../../sim/chaos/cluster/operation.ts"
import {
  type ReleasePlan,
  type ReleaseRun,
  type ReleaseSuite,
  releaseSuite,
} from "../../../sim/chaos/cluster/release-suite.ts"
import { checkAtRest, unsettled } from "../../../sim/chaos/cluster/settle.ts"
import type { Check } from "../../../sim/chaos/property/check.ts"
import type { ClusterRun, RunUntil } from "../../../sim/chaos/property/target.ts"
import type { Cluster } from "../../../sim/cluster/cluster.ts"
import type { World } from "../../../sim/world/world.ts"
import { prepareInputs, sizeOperations } from "./operations.ts"

type Count = "tasks" | "megabytes on slow links"

/**
 * The suite of the largest inputs, many replicas and slow links, without any fault. They must harm no other service,
 * node or leader.
 */
export const sizeSuite: ReleaseSuite<Count> = releaseSuite({
  script: "chaos sizes",
  draw: drawPlan,
  counts: ["tasks", "megabytes on slow links"],
  prepare,
})

function drawPlan(seed: number): ReleasePlan {
  const random = new Random(`sizes ${seed}`)
  const kinds = weightedKinds(prepare().operations ?? {})
  const steps = Array.from({ length: random.range(6, 14) }, () => ({
    act: { kind: random.pick(kinds) ?? "", n: random.int(1_000), m: random.int(1_000) },
    run_ms: random.range(0, random.pick([500, 5_000, 30_000]) ?? 0),
  }))
  return { seed, steps }
}

const bystander = { name: "bystander", before: "nginx:1.1", after: "nginx:1.2" }

function prepare(): ReleaseRun<Count> {
  let world: World | undefined
  // A handover begins a term, and a reboot ends the host's containers.
  const excuses = { handovers: 0, rebooted: "" }
  const reboot = () => {
    excuses.rebooted = "worker1"
    return { do: "stop", host: excuses.rebooted } as const
  }
  const handOver = () => {
    excuses.handovers++
    return { do: "transfer" } as const
  }
  return {
    operations: {
      ...sizeOperations,
      "reboot the worker": { weight: 2, pick: reboot },
      "hand over": { weight: 1, pick: handOver },
    },
    checkers: [nodesStayUp],
    checks: [noElection(() => excuses.handovers), startsHosts],
    setup(cluster) {
      world = cluster.world
      prepareInputs(cluster)
      cluster.createService(bystanderWith(bystander.before))
      cluster.converge()
    },
    settle(cluster, monitor, runUntil) {
      const wrong = checkBystander(cluster, monitor, runUntil, excuses.rebooted)
      excuses.handovers++
      return wrong ?? checkAtRest(cluster, monitor, runUntil, seconds(20))
    },
    count: () => ({
      tasks: world?.bestStore()?.count("tasks") ?? 0,
      "megabytes on slow links": Math.round((world?.wire.bytes ?? 0) / 1e6),
    }),
  }
}

const bystanderWith = (Image: string) => ({
  Name: bystander.name,
  Mode: { Global: {} },
  TaskTemplate: { ContainerSpec: { Image } },
})

const nodesStayUp: Checker = {
  name: "no node goes down",
  committed({ changes }) {
    for (const { table, after } of changes)
      if (table === "nodes" && after?.Status.State === "down")
        return `${after.Description.Hostname} is down: ${after.Status.Detail ?? after.Status.Message}`
    return undefined
  },
}

const noElection = (handovers: () => number): Check<ClusterRun> => ({
  name: "no election starts",
  watch({ cluster: { world } }) {
    let first: number | undefined
    const event = (): string | undefined => {
      const term = Math.max(...world.hosts.map(({ manager }) => manager?.softState.term ?? 0))
      first ??= term
      return term > first + handovers() ? `term ${term} has begun after ${handovers()} handovers` : undefined
    }
    return { event }
  },
})

/**
 * Starts the hosts that are off, which completes a reboot. It is a check and not a step, because shrinking could remove
 * a step.
 */
const startsHosts: Check<ClusterRun> = {
  name: "hosts start",
  watch: ({ cluster }) => ({
    event(): undefined {
      for (const { name, running } of cluster.world.hosts) if (!running) perform(cluster, { do: "start", host: name })
    },
  }),
}

/**
 * Checks that, with the links still slow, the large services come to run, and that the bystander then still has its
 * first containers.
 */
function checkBystander(cluster: Cluster, monitor: Monitor, runUntil: RunUntil, rebooted: string): string | undefined {
  const { world } = cluster
  const settles = (): boolean => {
    for (const end = world.now + minutes(10); world.now < end; ) {
      const { index } = monitor.store
      // A large entry takes long to be committed.
      runUntil(() => false, seconds(30))
      if (index === monitor.store.index && unsettled(monitor.store) === undefined) return true
    }
    return false
  }
  const hostWithout = (image: string): string | undefined =>
    world.hosts.find(({ name, engine }) => {
      const own = engine.containers().filter(({ Request }) => Request.spec.ContainerSpec?.Image === image)
      return !own.some(({ State }) => State.Status === "running") || (own.length > 1 && name !== rebooted)
    })?.name

  if (!settles()) return unsettled(monitor.store) ?? "the leader keeps writing"
  const lost = hostWithout(bystander.before)
  if (lost) return `the bystander has lost its container on ${lost}`

  perform(cluster, { do: "update-service", service: bystander.name, spec: bystanderWith(bystander.after) })
  settles()
  const outdated = hostWithout(bystander.after)
  return outdated && `the bystander is not updated on ${outdated}`
}
