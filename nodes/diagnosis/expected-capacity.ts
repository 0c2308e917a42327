import { isOnNode } from "../../core/model/task.ts"
import type { Reader } from "../../core/store/reader.ts"
import { scan, type Work } from "../../core/work.ts"
import { NodeIndex } from "../../scheduler/placement/node-index.ts"
import { isDesiredRunning } from "../../scheduler/tasks.ts"

/** The capacity on each node once the tasks that are stopping have stopped. It is computed only if a task lacks capacity. */
export class ExpectedCapacity {
  /** Whether a task is about to free what it holds. Known after `nodes()`. */
  isAboutToGrow = false
  readonly #reader: Reader
  #nodes: NodeIndex | undefined

  constructor(reader: Reader) {
    this.#reader = reader
  }

  *nodes(): Work<NodeIndex> {
    if (this.#nodes) return this.#nodes
    const reader = this.#reader
    const nodes = new NodeIndex()
    yield* scan(reader.all("nodes"), (node) => nodes.putNode(node))
    yield* scan(reader.all("tasks"), (task) => {
      if (isDesiredRunning(task)) nodes.updateReservation(reader, task.ID, task)
      else
        this.isAboutToGrow ||=
          isOnNode(task.Status.State) && nodes.get(task.NodeID ?? "")?.node?.Status.State === "ready"
    })
    this.#nodes = nodes
    return nodes
  }
}
