import { joined } from "../../core/counted.ts"
import { isKnownDatabase } from "../../core/model/data/databases.ts"
import { nodeName } from "../../core/model/node.ts"
import { mountsData } from "../../scheduler/data/holdings.ts"
import type { Waiter } from "../poll.ts"
import type { Node, Service, Task } from "../types.ts"
import { AwaitedNodes, isDown } from "./awaited-nodes.ts"

/** Decides at each poll whether the tasks of removed services have stopped, and says what it waits for or skips. */
export class RemovalWait {
  readonly #nodes: AwaitedNodes
  readonly #services: ReadonlyArray<Service>

  /** `services` are the removed services, as they were before the removal. */
  constructor(caller: Waiter, services: ReadonlyArray<Service>) {
    this.#nodes = new AwaitedNodes(caller)
    this.#services = services
  }

  /** Whether none of these unfinished tasks is worth waiting for, because their nodes are down. */
  async isOver(tasks: ReadonlyArray<Task>): Promise<boolean> {
    if (tasks.length === 0) return true
    const nodes = await this.#nodes.of(tasks)
    const down = nodes.filter(isDown)
    if (tasks.every(({ NodeID }) => down.some(({ ID }) => ID === NodeID))) {
      this.#nodes.printOnce(down.map((node) => this.#describeSkipped(node, tasks)))
      return true
    }
    await this.#nodes.explain(async () => nodes.filter((node) => !isDown(node)))
    return false
  }

  #describeSkipped(node: Node, tasks: ReadonlyArray<Task>): string {
    const writers = tasks.flatMap((task) => {
      const service = this.#services.find(({ ID }) => ID === task.ServiceID)
      const writesData =
        mountsData(task.Spec.ContainerSpec?.Mounts ?? []) ||
        (task.Status.Volumes ?? []).some(({ Target }) => Target !== undefined) ||
        (service !== undefined && isKnownDatabase(service.Spec))
      return task.NodeID === node.ID && writesData ? (service?.Spec.Name ?? `task ${task.ID}`) : []
    })
    const name = nodeName(node)
    if (writers.length === 0) return `${name} is down, so its tasks stop when it is back`
    const risk = `${joined([...new Set(writers)], "and")} may still run there and write data`
    return `Warning: ${name} is down, so ${risk}. Power that host off before you deploy again`
  }
}
