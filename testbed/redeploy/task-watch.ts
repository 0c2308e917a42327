import { setTimeout as pause } from "node:timers/promises"
import type { Fleet } from "../fleet.ts"
import { forcedServicesOf, nodesOf, placedTasksOf } from "../views.ts"

const poll_ms = 250

/** A task that the cluster sends new requests to. */
interface ActiveTask {
  readonly id: string
  readonly service: string
  readonly node: string
  readonly addresses: ReadonlyArray<string>
}

/** What the cluster knew of its tasks at some time, in milliseconds since 1970. */
interface Look {
  readonly at: number
  readonly active: ReadonlyArray<ActiveTask>
  /** Those that were given up with their node, and have to keep their traffic while no other task serves. */
  readonly lost: ReadonlyArray<ActiveTask>
}

/** Remembers where the cluster sent requests, and when. */
export class TaskWatch {
  readonly #looks: Array<Look> = []

  async run({ cluster }: Fleet, signal: AbortSignal): Promise<void> {
    const [manager] = cluster.nodes
    while (!signal.aborted) {
      const at = Date.now()
      const paths = ["/tasks", "/nodes", "/services"]
      const lists = await Promise.all(paths.map(async (path) => (await manager?.call("GET", path))?.body))
      if (lists.every(Array.isArray)) this.#note(at, lists)
      await pause(poll_ms)
    }
  }

  #note(at: number, [taskList, nodeList, serviceList]: ReadonlyArray<unknown>): void {
    const [nodes, services] = [nodesOf(nodeList), forcedServicesOf(serviceList)]
    const before = this.#looks.at(-1)
    const [active, lost]: [Array<ActiveTask>, Array<ActiveTask>] = [[], []]
    for (const { ID: id, NodeID, ServiceID, DesiredState, Status, Spec, addresses } of placedTasksOf(taskList)) {
      const node = nodes.find(({ ID }) => ID === NodeID)
      const service = services.find(({ ID }) => ID === ServiceID)
      if (Status.State !== "running" || node === undefined || service === undefined) continue
      const task = { id, service: service.Spec.Name, node: node.Description.Hostname, addresses }
      const hadTraffic = [...(before?.active ?? []), ...(before?.lost ?? [])].some((known) => known.id === id)
      const isUntouched =
        node.Spec.Availability !== "drain" && Spec?.ForceUpdate === service.Spec.TaskTemplate.ForceUpdate
      if (DesiredState === "running") active.push(task)
      else if (DesiredState === "shutdown" && node.Status.State === "down" && hadTraffic && isUntouched) lost.push(task)
    }
    this.#looks.push({ at, active, lost })
  }

  /** Whether the cluster sent a service's requests to this address at some time. */
  isActive(service: string, address: string | undefined, time: number): boolean {
    const { active = [] } = this.#looks.findLast(({ at }) => at <= time) ?? {}
    return active.some((task) => task.service === service && task.addresses.includes(address ?? ""))
  }

  /** Whether a service had no task for its requests, not even a lost one, at some time between these. */
  hadNoTask(service: string, from: number, to: number): boolean {
    return this.#between(from, to).some(
      ({ active, lost }) => ![...active, ...lost].some((task) => task.service === service),
    )
  }

  #between(from: number, to: number): ReadonlyArray<Look> {
    const last = this.#looks.findLastIndex(({ at }) => at <= from)
    return this.#looks.slice(Math.max(last, 0)).filter(({ at }) => at <= to)
  }

  /**
   * Whether a request to a service may have been led to a node, or nowhere, between these times. `address`: the task's; the kernel
   * forgets connections that are refused, and then it may have been any of the service's.
   */
  mayLead(service: string, address: string | undefined, node: string, from: number, to: number): boolean {
    return this.#between(from, to).some(({ active }) => {
      const own = active.filter((task) => task.service === service)
      const led = address === undefined ? own : own.filter(({ addresses }) => addresses.includes(address))
      return led.some((task) => task.node === node) || (address === undefined && own.length === 0)
    })
  }
}
