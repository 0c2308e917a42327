import * as Result from "effect/Result"
import { expect, it } from "vitest"
import type { Task } from "../../../../core/model/task.ts"
import { complete } from "../../../../core/work.ts"
import { why } from "../../../../nodes/manager/history/why.ts"
import type { WhyStatement } from "../../../../nodes/protocol/history.ts"
import { Monitor } from "../../../../sim/chaos/cluster/monitor.ts"
import type { CommittedEntry } from "../../../../sim/chaos/cluster/observation.ts"
import { drawPlan } from "../../../../sim/chaos/cluster/plan.ts"
import { type Check, type ClusterRun, runSchedule } from "../../../../sim/chaos/index.ts"
import type { Input } from "../../../../sim/world/input.ts"
import type { World } from "../../../../sim/world/world.ts"

/** The long form: DRYDOCK_CAUSE_SEEDS=200 npx vitest run test/sim/chaos/cluster/causes.test.ts */
const seeds = Number(process.env.DRYDOCK_CAUSE_SEEDS ?? 12)

/** The causes that an input can be, each with where: on a host, in a task, in a service, or anywhere. */
function explainedBy(input: Input, world: World): string[] {
  const hostOf = (id: string) => world.bestStore()?.get("nodes", id)?.Description.Hostname
  switch (input.type) {
    case "crash":
    case "stop":
      return [`node-down ${input.host}`, `node-restarted ${input.host}`]
    case "leave":
      return [`node-down ${input.host}`]
    // Whichever side of a broken link the leader is on, the other goes down.
    case "isolate":
    case "cut":
    case "conditions":
      return ["node-down *"]
    case "request": {
      const { request } = input
      if (request.op === "rebalance") return ["rebalance *"]
      if (request.op === "node.remove") return [`node-removed ${hostOf(request.name)}`]
      if (request.op !== "node.update") return []
      const host = hostOf(request.name)
      return [`constraint ${host}`, ...(request.spec.Availability === "drain" ? [`node-drained ${host}`] : [])]
    }
    case "engine": {
      if (input.request.op !== "fault") return []
      const { fault } = input.request
      const container = "containerId" in fault ? world.host(input.host)?.engine.container(fault.containerId) : undefined
      const task = container?.Request.labels["com.docker.swarm.task.id"]
      if (fault.kind === "exit") return [`exit ${fault.exitCode} ${task}`]
      if (fault.kind === "out-of-memory") return [`out-of-memory ${task}`]
      if (fault.kind === "health") return [`unhealthy ${task}`]
      if (fault.kind === "down") return [`engine-down ${input.host}`, `node-down ${input.host}`]
      if (fault.kind === "registry") return [`pull-failed ${input.host}`]
      if (fault.kind === "fail-next") return [`${fault.op === "pull" ? "pull-failed" : "error"} ${input.host}`]
      return []
    }
    default:
      return []
  }
}

/** Asks `why` about every task that replaces another, and compares the answer with the faults that were injected. */
function causesAreTrue(counts: Map<string, number>): Check<ClusterRun> {
  return {
    name: "why",
    watch({ cluster }) {
      const injected = new Set<string>()
      const apply = cluster.apply.bind(cluster)
      cluster.apply = (input, callbacks) => {
        for (const one of explainedBy(input, cluster.world)) injected.add(one)
        return apply(input, callbacks)
      }
      const isInjected = ({ Cause, Revision }: WhyStatement, old: Task) => {
        if (Cause === undefined) return Revision !== undefined && Revision > 1
        const type = Cause.Type === "exit" ? `exit ${Cause.ExitCode}` : Cause.Type
        return [old.ID, Cause.Node, "*"].some((place) => injected.has(`${type} ${place}`))
      }
      const committed = ({ changes, after: store }: CommittedEntry) => {
        const tasks = changes.flatMap((change) => (change.table === "tasks" ? [change] : []))
        for (const { before, after: task } of tasks) {
          if (before || !task) continue
          const inSlot = (other: Task) =>
            other.ServiceID === task.ServiceID &&
            other.Slot === task.Slot &&
            (task.Slot !== undefined || other.NodeID === task.NodeID)
          const stopped = tasks.find(
            (one) => one.before && inSlot(one.before) && !one.before.StopCause && one.after?.StopCause,
          )
          if (!stopped?.before) continue
          const [said] = Result.getOrThrow(complete(why({ reader: store, now: 0 }, task.ID))).Statements
          if (!said || !isInjected(said, stopped.before))
            return `${JSON.stringify(said)} is no injected fault: ${JSON.stringify(stopped.after?.Status)}`
          const type = said.Cause?.Type ?? "revision"
          counts.set(type, (counts.get(type) ?? 0) + 1)
        }
        return undefined
      }
      const monitor = new Monitor(cluster.world, [{ name: "why", committed }])
      return { early: () => void monitor.check() }
    },
  }
}

it("why names an injected fault, or a change of the service, for every task that chaos has replaced", () => {
  const counts = new Map<string, number>()
  const failures: string[] = []
  for (let seed = 1; seed <= seeds; seed++) {
    // A schedule cannot carry the extra tasks that every hundredth plan has.
    const { load: _, ...plan } = drawPlan(seed)
    const steps = plan.steps.map(({ act, run_ms }) => ({ do: "operation", operation: act, wait_ms: run_ms }) as const)
    const { failure } = runSchedule({ ...plan, target: "cluster", steps }, [causesAreTrue(counts)])
    if (failure) failures.push(`seed ${seed}: ${failure.what}`)
  }
  if (process.env.DRYDOCK_CAUSE_SEEDS) console.log(Object.fromEntries(counts))
  expect(failures).toEqual([])
  expect(counts.size).toBeGreaterThan(3)
})
