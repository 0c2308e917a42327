import { nodeName } from "../../core/model/node.ts"
import * as api from "../api/index.ts"
import { type Limit, limitAfter, type Waiter } from "../poll.ts"
import { explainAfter_ms } from "../release/wait-causes.ts"
import type { Node, Task } from "../types.ts"
import { linesOf } from "./output.ts"

export const isDown = ({ Status }: Node): boolean => Status.State === "down"

const describeAwaited = (node: Node): string =>
  `Waiting: ${nodeName(node)} ${isDown(node) ? "is down, and " : ""}has not reported that its tasks have stopped`

/** The nodes whose tasks a command waits to see stopped. It names each once, after the wait has lasted a while. */
export class AwaitedNodes {
  readonly #caller: Waiter
  readonly #silence: Limit
  readonly #printed = new Set<string>()

  constructor(caller: Waiter) {
    this.#caller = caller
    this.#silence = limitAfter(caller, explainAfter_ms)
  }

  async of(tasks: ReadonlyArray<Task>): Promise<ReadonlyArray<Node>> {
    if (!tasks.some(({ NodeID }) => NodeID)) return []
    return (await api.listNodes(this.#caller.engine)).filter(({ ID }) => tasks.some(({ NodeID }) => NodeID === ID))
  }

  /** Names the nodes. They are read only once it is time for that. */
  async explain(read: () => Promise<ReadonlyArray<Node>>): Promise<void> {
    if (this.#silence.isOver) this.printOnce((await read()).map(describeAwaited))
  }

  printOnce(lines: ReadonlyArray<string>): void {
    this.#caller.err(linesOf(lines.filter((line) => !this.#printed.has(line))))
    for (const line of lines) this.#printed.add(line)
  }
}
