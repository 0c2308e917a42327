// Finds the services that stay down while a host is lost, for a property's summary.
import type { Service } from "../../../core/model/service.ts"
import type { ClusterStore } from "../../../core/store/store.ts"
import { mayElect, quorumProblem } from "../../cluster/convergence/hosts.ts"
import { conditionOf } from "../../cluster/convergence/services.ts"
import { containerRuns } from "../../cluster/convergence/tasks.ts"
import type { World } from "../../world/world.ts"
import { eligibleNodes } from "../liveness/capacity.ts"
import { isHeldByData } from "../liveness/missing.ts"
import { listHosts } from "./host-tour.ts"

/** A service that had no running replica when the cluster had settled without a host. */
export interface StayedDown {
  readonly service: string
  readonly host: string
  readonly reason: string
}

/** The hosts on which each service has running containers. Jobs are left out, because they are meant to end. */
export function hostsByService(world: World): ReadonlyMap<string, ReadonlyArray<string>> {
  const store = world.bestStore()
  const hosts = new Map<string, ReadonlyArray<string>>()
  for (const { ID, Spec, JobStatus } of store?.all("services") ?? []) {
    const running = (store?.find("tasks", "service", ID) ?? []).flatMap((task) => {
      const host = world.host(task.NodeID ?? "")
      return task.Status.State === "running" && host?.running && containerRuns(host, task) ? host.name : []
    })
    if (running.length > 0 && !JobStatus) hosts.set(Spec.Name, running)
  }
  return hosts
}

/** Notes what runs before a host is lost. The result lists those services that then run on no other host. */
export function watchLoss(world: World, host: string): () => ReadonlyArray<StayedDown> {
  const before = hostsByService(world)
  return () => {
    const store = world.leader()?.manager?.store
    const isElsewhere = (hosts: ReadonlyArray<string> = []): boolean => hosts.some((other) => other !== host)
    if (store === undefined || quorumProblem(world)) {
      if (mayElect(world)) return []
      const reason = "the managers have no quorum"
      return [...before].flatMap(([service, hosts]) => (isElsewhere(hosts) ? [] : { service, host, reason }))
    }

    const now = hostsByService(world)
    return [...store.all("services")].flatMap((service) => {
      const { Name } = service.Spec
      const reason = before.has(Name) && !isElsewhere(now.get(Name)) && whyDown(world, store, service, host)
      return reason ? { service: Name, host, reason } : []
    })
  }
}

/** Why no replica runs. Undefined if one is only late, as when `maxWait` has cut the loss short. */
function whyDown(world: World, store: ClusterStore, service: Service, lost: string): string | undefined {
  const { slots, reasons } = conditionOf(store, service)
  const alive = new Set(world.hosts.flatMap(({ name, nodeId }) => (name === lost ? [] : nodeId)))
  const isUnplaced = slots.some(({ state }) => state === "unplaced")

  if (slots.some(({ next }) => next?.WaitsFor)) return "it waits for its data"
  if (eligibleNodes({ store, alive }, service.Spec.TaskTemplate).length === 0)
    return "no other node meets its constraints"
  if (isUnplaced) return isHeldByData(store, service) ? "it waits for its data" : "no other node has capacity for it"
  if (service.Hold) return "it waits for a service that it depends on"
  if (reasons.some(({ type }) => type === "given-up")) return "its restart policy allows no new task"
  return reasons.some(({ type }) => type === "failing") ? "its new tasks fail" : undefined
}

/** A sentence for each service and reason, such as "Without worker1, shop_db stayed down: it waits for its data." */
export function describeStayedDown(all: ReadonlyArray<StayedDown>): ReadonlyArray<string> {
  const hostsByEnding = new Map<string, Set<string>>()
  for (const { service, host, reason } of all) {
    const ending = `${service} stayed down: ${reason}`
    hostsByEnding.set(ending, (hostsByEnding.get(ending) ?? new Set<string>()).add(host))
  }
  return Array.from(hostsByEnding, ([ending, hosts]) => `Without ${listHosts([...hosts].sort())}, ${ending}.`)
}
