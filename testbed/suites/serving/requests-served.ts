import type { Task } from "../../../core/model/task.ts"
import type { ClusterStore } from "../../../core/store/store.ts"
import { slotKey } from "../../../core/store/tables.ts"
import type { Checker, CommittedEntry, ObservedEngines } from "../../../sim/chaos/cluster/observation.ts"
import { ownerOfPort } from "../../../sim/docker/engine/networks/node-ports.ts"
import type { Host } from "../../../sim/world/host.ts"
import type { World } from "../../../sim/world/world.ts"
import { type Site, sites } from "./services.ts"

/**
 * Requests every site from every node. Checks that no request fails while the container to which the node last knew to
 * send it still runs, unless that has had to give up its traffic.
 */
export class RequestsServed implements Checker {
  readonly name = "what runs serves"
  world: World | undefined
  requests = 0
  /** The number of requests that a task on a node that was down has answered. */
  requestsToLostTasks = 0
  /** The IDs of the tasks that have had to give up their traffic. */
  readonly #relieved = new Set<string>()
  /** The IDs of the tasks that the routing mesh last had as its targets, by host and port. */
  readonly #lastTargets = new Map<string, ReadonlyArray<string>>()
  #turn = 0

  committed({ changes, after }: CommittedEntry): undefined {
    if (changes.length === 0) return
    for (const task of after.all("tasks")) if (mustGiveUp(after, task)) this.#relieved.add(task.ID)
  }

  engines({ running, store }: ObservedEngines): string | undefined {
    const runs = new Set(running.map(({ taskId }) => taskId))
    this.#turn++
    for (const host of this.world?.hosts.filter((one) => one.running) ?? []) {
      for (const site of sites) {
        const missed = this.#visit(host, site, store).find((taskId) => runs.has(taskId) && !this.#relieved.has(taskId))
        if (missed) return `a request for ${site.name} failed at ${host.name}, although task ${missed} still runs`
      }
    }
    return undefined
  }

  /** Makes a request. If it fails, returns the tasks that should have got it. */
  #visit(host: Host, { port }: Site, store: ClusterStore): ReadonlyArray<string> {
    const owner = ownerOfPort(host, port, this.world?.now ?? 0, host.addr)
    const targets = owner?.kind === "mesh" ? owner.targets() : []
    const target = targets[this.#turn % targets.length]
    const key = `${host.name} ${port}`
    if (target)
      this.#lastTargets.set(
        key,
        targets.map(({ taskId }) => taskId),
      )
    // A host that has just booted knows nothing yet.
    else if (host.outline?.networks.length === 0) this.#lastTargets.delete(key)

    this.requests++
    if (host.dataPlane.accept(port, { turn: this.#turn }).state !== "open")
      return target ? [target.taskId] : (this.#lastTargets.get(key) ?? [])
    if (store.get("nodes", target?.nodeId ?? "")?.Status.State === "down") this.requestsToLostTasks++
    return []
  }
}

/** Whether a task has to give up its traffic, by the manual's rules and without asking the scheduler. */
function mustGiveUp(store: ClusterStore, task: Task): boolean {
  if (task.DesiredState === "running" || task.DesiredState === "ready") return false
  const service = store.get("services", task.ServiceID)
  const isLost = typeof task.StopCause === "object" && task.StopCause.Type === "node-down"
  if (!isLost || task.Status.State !== "running" || service?.SpecVersion.Index !== task.SpecVersion.Index) return true
  if (store.get("nodes", task.NodeID ?? "")?.Spec.Availability === "drain") return true
  const writes = sites.some(({ name, hasVolume }) => hasVolume && name === service.Spec.Name)
  return store
    .find("tasks", "slot", slotKey(task))
    .filter(({ DesiredState }) => DesiredState === "running" || DesiredState === "ready")
    .some(({ NodeID, Status }) => Status.State === "running" || (writes && (NodeID ?? task.NodeID) !== task.NodeID))
}
