import { type Instant, type Millis, minutes, nanosToMillis, seconds } from "../../../core/instant.ts"
import { replicasOf } from "../../../core/model/defaults.ts"
import type { Service } from "../../../core/model/service.ts"
import type { Task } from "../../../core/model/task.ts"
import type { ClusterStore } from "../../../core/store/store.ts"
import { heartbeatPeriodOf } from "../../../nodes/manager/dispatcher/desired-node.ts"
import type { World } from "../../world/world.ts"
import { runningContainers } from "../cluster/monitor.ts"
import type { RunUntil } from "../property/target.ts"

/** The state of the store and the hosts at one moment, by which the orchestrator's progress is judged. */
export interface Scene {
  readonly store: ClusterStore
  /** The IDs of the nodes whose hosts are up and not lost. */
  readonly alive: ReadonlySet<string>
  /** The IDs of the tasks whose containers run on those hosts. */
  readonly running: ReadonlySet<string>
  /** The IDs of the services whose tasks keep ending without a fault. No orchestrator can keep those running. */
  readonly restless: ReadonlySet<string>
}

export const endedByItself = ({ Status }: Task): boolean => ["complete", "failed", "rejected"].includes(Status.State)

/** The most that a service's configured delays may add up to, for a run to wait for them. */
export const delay_ms_max = minutes(2)

/** For how long a service's own settings may hold up the replacement of one task. */
function delayOf({ Spec, PreviousSpec = Spec }: Service): Millis {
  const delays = [Spec, PreviousSpec].map(({ TaskTemplate, UpdateConfig, RollbackConfig }) => {
    const { StopGracePeriod, Healthcheck } = TaskTemplate.ContainerSpec ?? {}
    const spans = [
      ...[TaskTemplate.RestartPolicy?.Delay, StopGracePeriod, Healthcheck?.StartPeriod, Healthcheck?.Interval],
      ...[UpdateConfig, RollbackConfig].flatMap((config) => [config?.Delay, config?.Monitor]),
    ]
    return nanosToMillis(spans.reduce((sum: number, span = 0) => sum + span, 0))
  })
  return Math.max(...delays)
}

export const hasLongDelays = (service: Service): boolean => delayOf(service) > delay_ms_max

/**
 * How long the cluster may take to settle: enough for agents to reconnect, for a drain's deadline, and for an update
 * and its rollback, one task at a time.
 */
function deadlineFor(store: ClusterStore): Millis {
  const updates = [...store.all("services")].map((service) => {
    const tasks = service.Spec.Mode?.Global ? store.count("nodes") : replicasOf(service.Spec)
    return 2 * tasks * (Math.min(delayOf(service), delay_ms_max) + seconds(30))
  })
  return seconds(400) + 10 * heartbeatPeriodOf(store) + Math.max(0, ...updates)
}

const look_ms = 500

/** Lets time pass until `problemIn` finds nothing. Returns the problem that outlasts the deadline. */
export function awaitScene(
  world: World,
  runUntil: RunUntil,
  lost: ReadonlyArray<string>,
  problemIn: (scene: Scene) => string | undefined,
): string | undefined {
  const began: Instant = world.now
  const earlier = new Set([...(world.bestStore()?.all("tasks") ?? [])].map(({ ID }) => ID))
  const ends = new Map<string, Set<string>>()
  const restless = new Set<string>()
  let hasCaughtUp = false

  for (; ; runUntil(() => false, look_ms)) {
    const store = world.bestStore()
    if (store === undefined) return "no manager is up"

    for (const task of store.all("tasks")) {
      if (earlier.has(task.ID) || !endedByItself(task)) continue
      const ended = (ends.get(task.ServiceID) ?? new Set<string>()).add(task.ID)
      ends.set(task.ServiceID, ended)
      if (ended.size > 1) restless.add(task.ServiceID)
    }

    const hosts = world.hosts.filter(
      ({ name, running, nodeId }) => running && !lost.includes(name) && store.get("nodes", nodeId),
    )
    const alive = new Set(hosts.map(({ nodeId }) => nodeId))
    const running = new Set(runningContainers(hosts).map(({ taskId }) => taskId))
    // A new leader's store may not have the services yet.
    const leader = world.leader()?.manager
    hasCaughtUp ||= leader?.status().lastIndex === store.index
    const problem = !hasCaughtUp
      ? "no leader has applied its whole log"
      : problemIn({ store, alive, running, restless })
    if (problem === undefined) return undefined
    if (world.now - began > deadlineFor(store)) return `after ${Math.round((world.now - began) / 1_000)} s, ${problem}`
  }
}
