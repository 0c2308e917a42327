import { joined } from "../../core/counted.ts"
import { isKnownDatabase } from "../../core/model/data/databases.ts"
import { nodeName } from "../../core/model/node.ts"
import { mountsData } from "../../scheduler/data/holdings.ts"
import * as api from "../api/index.ts"
import { type Limit, limitAfter, type Waiter } from "../poll.ts"
import { explainAfter_ms } from "../release/wait-causes.ts"
import type { Node, Service, Task } from "../types.ts"
import { linesOf } from "./output.ts"

const isDown = ({ Status }: Node): boolean => Status.State === "down"

const describeAwaited = (node: Node): string =>
  `Waiting: ${nodeName(node)} ${isDown(node) ? "is down, and " : ""}has not reported that its tasks have stopped`

/** Decides at each poll whether the tasks of removed services have stopped, and says what it waits for or skips. */
export class RemovalWait {
  readonly #caller: Waiter
  readonly #services: ReadonlyArray<Service>
  readonly #silence: Limit
  readonly #printed = new Set<string>()

  /** `services` are the removed services, as they were before the removal. */
  constructor(caller: Waiter, services: ReadonlyArray<Service>) {
    this.#caller = caller
    this.#services = services
    this.#silence = limitAfter(caller, explainAfter_ms)
  }

  /** Whether none of these unfinished tasks is worth waiting for, because their nodes are down. */
  async isOver(tasks: ReadonlyArray<Task>): Promise<boolean> {
    if (tasks.length === 0) return true
    const nodes = await this.#nodesOf(tasks)
    const down = nodes.filter(isDown)
    if (tasks.every(({ NodeID }) => down.some(({ ID }) => ID === NodeID))) {
      this.#printOnce(down.map((node) => this.#describeSkipped(node, tasks)))
      return true
    }
    if (this.#silence.isOver) this.#printOnce(nodes.filter((node) => !isDown(node)).map(describeAwaited))
    return false
  }

  /** Names the nodes of these tasks, for a command that cannot skip any. */
  async explain(tasks: ReadonlyArray<Task>): Promise<void> {
    if (this.#silence.isOver) this.#printOnce((await this.#nodesOf(tasks)).map(describeAwaited))
  }

  async #nodesOf(tasks: ReadonlyArray<Task>): Promise<ReadonlyArray<Node>> {
    if (!tasks.some(({ NodeID }) => NodeID)) return []
    return (await api.listNodes(this.#caller.engine)).filter(({ ID }) => tasks.some(({ NodeID }) => NodeID === ID))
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

  #printOnce(lines: ReadonlyArray<string>): void {
    this.#caller.err(linesOf(lines.filter((line) => !this.#printed.has(line))))
    for (const line of lines) this.#printed.add(line)
  }
}
