import { setTimeout as pause } from "node:timers/promises"
import type { Fleet } from "../fleet.ts"
import { nodesOf, placedTasksOf, servicesOf } from "../views.ts"

const poll_ms = 250

/** A task that the cluster sends new requests to. */
interface ActiveTask {
  readonly service: string
  readonly node: string
  readonly addresses: ReadonlyArray<string>
}

/** What the cluster knew of its tasks at some time, in milliseconds since 1970. */
interface Look {
  readonly at: number
  readonly active: ReadonlyArray<ActiveTask>
}

/** Remembers where the cluster sent requests, and when. */
export class TaskWatch {
  readonly #looks: Array<Look> = []

  async run({ cluster }: Fleet, signal: AbortSignal): Promise<void> {
    const [manager] = cluster.nodes
    const nodes = new Map(nodesOf(await manager?.get("/nodes")).map((node) => [node.ID, node.Description.Hostname]))
    const services = new Map(servicesOf(await manager?.get("/services")).map(({ ID, Spec }) => [ID, Spec.Name]))
    while (!signal.aborted) {
      const at = Date.now()
      const { body } = (await manager?.call("GET", "/tasks")) ?? {}
      const active = (Array.isArray(body) ? placedTasksOf(body) : []).flatMap((task) => {
        if (task.Status.State !== "running" || task.DesiredState !== "running") return []
        const { NodeID = "", ServiceID = "", addresses } = task
        return [{ service: services.get(ServiceID) ?? "", node: nodes.get(NodeID) ?? "", addresses }]
      })
      if (Array.isArray(body)) this.#looks.push({ at, active })
      await pause(poll_ms)
    }
  }

  /** Whether the cluster sent requests to this address at some time. */
  isActive(address: string | undefined, time: number): boolean {
    const look = this.#looks.findLast(({ at }) => at <= time)
    return address !== undefined && (look?.active.some(({ addresses }) => addresses.includes(address)) ?? false)
  }

  /**
   * Whether a request to a service may have been led to a node, or nowhere, between these times. `address`: the task's; the kernel
   * forgets connections that are refused, and then it may have been any of the service's.
   */
  mayLead(service: string, address: string | undefined, node: string, from: number, to: number): boolean {
    const last = this.#looks.findLastIndex(({ at }) => at <= from)
    return this.#looks.slice(Math.max(last, 0)).some(({ at, active }) => {
      if (at > to) return false
      const own = active.filter((task) => task.service === service)
      const led = address === undefined ? own : own.filter(({ addresses }) => addresses.includes(address))
      return led.some((task) => task.node === node) || (address === undefined && own.length === 0)
    })
  }
}
