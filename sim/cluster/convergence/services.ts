import { fromRfc3339, type Instant } from "../../../core/instant.ts"
import type { Service } from "../../../core/model/service.ts"
import { kindOf } from "../../../core/model/service-kind.ts"
import type { Task, TaskStatus } from "../../../core/model/task.ts"
import type { ClusterStore } from "../../../core/store/store.ts"
import { complete } from "../../../core/work.ts"
import { pauseFor } from "../../../nodes/manager/dispatcher/news-pace.ts"
import { outlooks, type ServiceCondition } from "../../../scheduler/condition/condition.ts"
import { conditionIn } from "../../../scheduler/condition/in-store.ts"
import { timeToProve, unfinishedUpdateOf, whyNotConverged } from "../../../scheduler/condition/rest.ts"
import type { World } from "../../world/world.ts"
import type { Problem } from "./problem.ts"
import { containerOf } from "./tasks.ts"

/** Remembers a result until the store applies another entry. */
function perEntry<A>(
  compute: (store: ClusterStore, service: Service) => A,
): (store: ClusterStore, service: Service) => A {
  const known = new WeakMap<ClusterStore, { readonly index: number; readonly results: Map<Service, A> }>()
  return (store, service) => {
    const last = known.get(store)
    const results = last?.index === store.index ? last.results : new Map<Service, A>()
    if (results !== last?.results) known.set(store, { index: store.index, results })
    if (!results.has(service)) results.set(service, compute(store, service))
    return results.get(service) as A
  }
}

/**
 * A service's condition, without the minimum uptime that ends a crash loop. Tests set the hosts' clocks, so `verifiedAt` measures
 * that by the world's time instead.
 */
export const conditionOf = perEntry(
  (store, service): ServiceCondition<Task> => complete(conditionIn(store, service, Number.POSITIVE_INFINITY)),
)

/** Why a service is not healthy, or not at rest. Undefined if it is both. */
export const serviceProblem = perEntry((store, service): Problem | undefined => {
  const dependants = store.find("services", "dependency", service.Spec.Name).map(({ Spec }) => Spec)
  const waitsFor =
    unfinishedUpdateOf(service, dependants) ??
    whyNotConverged(service, conditionOf(store, service), store.all("nodes"), dependants)
  return waitsFor && { ...waitsFor, service }
})

/** Whether a service is a container of `compose run` that has not ended yet. */
export const isOneOffAtWork = (store: ClusterStore, service: Service): boolean =>
  kindOf(service.Spec) === "one-off" && outlooks[conditionOf(store, service).state] === "changing"

/** Reports whose timestamp was in the future, because their host's clock is ahead, and when each was first seen. */
const firstSeen = new WeakMap<TaskStatus, Instant>()

/** When a task began to run. Its timestamp is by its host's clock, which a test may have set. */
function runningSince(world: World, task: Task): Instant {
  const reported = fromRfc3339(task.Status.Timestamp)
  if (reported > world.now && !firstSeen.has(task.Status)) firstSeen.set(task.Status, world.now)
  const host = world.host(task.NodeID ?? "")
  const started = host && containerOf(host, task)?.State.StartedAt
  return firstSeen.get(task.Status) ?? Math.max(reported, started ? fromRfc3339(started) : 0)
}

/** The IDs of the tasks whose failures say nothing about their programs. */
const excused = new WeakMap<World, ReadonlySet<string>>()

/**
 * Keeps the present tasks from counting as a crash loop. Call it when a long fault ends: clients that kept failing
 * without their database need no minimum uptime once it is back.
 */
export function excuseFailures(world: World): void {
  excused.set(world, new Set(Array.from(world.bestStore()?.all("tasks") ?? [], ({ ID }) => ID)))
}

/** When the youngest task of the service will have run for the time that `stack deploy` watches it. */
export function verifiedAt(world: World, store: ClusterStore, service: Service): Instant {
  // In a large cluster a task's status report is held back, and then has to travel.
  const news_ms = 2 * pauseFor(store.count("nodes"))
  let latest = 0
  for (const slot of conditionOf(store, service).slots) {
    if (slot.state !== "running") continue
    const failures = slot.failures.filter(({ ID }) => !excused.get(world)?.has(ID))
    const watch_ms = Math.max(news_ms, timeToProve(service, { ...slot, failures }))
    latest = Math.max(latest, runningSince(world, slot.task) + watch_ms)
  }
  return latest
}

/** Whether a service's last update failed and was undone. A rollback that a user asks for keeps the previous spec. */
export const wasRolledBack = ({ UpdateStatus, PreviousSpec }: Service): boolean =>
  UpdateStatus?.State === "rollback_completed" && PreviousSpec === undefined
