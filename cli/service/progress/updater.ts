import { isOver } from "../../../client/tasks/task-states.ts"
import type { Service, Task } from "../../../client/types.ts"
import { shortId } from "../../format/human.ts"
import { barsMax, isUp, type Line, onePerPlace, overall, taskLine } from "./line.ts"

/** State of a service at one moment. `activeNodes` are those that are not down. */
export interface Observation {
  readonly service: Service
  readonly tasks: ReadonlyArray<Task>
  readonly activeNodes: ReadonlySet<string>
  readonly rollback: boolean
}

export interface Progress {
  readonly converged: boolean
  readonly lines: ReadonlyArray<Line>
}

/** Progress of a service mode, from repeated observations. */
export interface Updater {
  update(seen: Observation): Progress
}

/** A replicated service has converged when all its replicas are running. */
export class ReplicatedUpdater implements Updater {
  /** The row of each slot. Rows have no gaps, and are in the order in which the slots were first seen. */
  readonly #rows = new Map<number, number>()
  #started = false
  #done = false

  update({ service, tasks, activeNodes, rollback }: Observation): Progress {
    const replicas = service.Spec.Mode?.Replicated?.Replicas ?? 0
    const lines: Line[] = this.#started ? [] : firstLines(replicas, rollback)
    this.#started = true
    const isActive = (task: Task) => task.NodeID === undefined || task.NodeID === "" || activeNodes.has(task.NodeID)
    const bySlot = [...onePerPlace(tasks, (task) => task.Slot ?? 0, isActive)].sort(([a], [b]) => a - b)
    if (this.#done && bySlot.some(([, task]) => task.Status.State !== "running")) this.#done = false
    for (const [slot, task] of bySlot) {
      const row = this.#rows.get(slot) ?? this.#rows.size + 1
      this.#rows.set(slot, row)
      if (!this.#done && replicas <= barsMax && row <= replicas && isShown(task)) {
        lines.push(taskLine(`${row}/${replicas}`, task, 9))
      }
    }
    const running = bySlot.filter(([, task]) => isUp(task)).length
    if (!this.#done) {
      lines.push(overall(running, replicas, rollback))
      this.#done = running === replicas
    }
    return { converged: running === replicas, lines }
  }
}

function firstLines(replicas: number, rollback: boolean): Line[] {
  const bars = replicas <= barsMax ? replicas : 0
  return [
    overall(0, replicas, rollback),
    ...Array.from({ length: bars }, (_, i) => ({ id: `${i + 1}/${replicas}`, text: " " })),
  ]
}

export const isShown = (task: Task): boolean =>
  (task.Status.Err ?? "") !== "" || (!isOver(task.DesiredState) && !isOver(task.Status.State))

/** A global service has converged when it runs on every node that has a task of it, and at least on one. */
export class GlobalUpdater implements Updater {
  #started = false
  #done = false

  update({ tasks, activeNodes, rollback }: Observation): Progress {
    const byNode = [...onePerPlace(tasks, (task) => task.NodeID ?? "")].sort(([a], [b]) => (a < b ? -1 : 1))
    const all = byNode.length
    const lines: Line[] = []
    if (!this.#started) {
      if (all === 0) return { converged: false, lines: [{ id: "overall progress", text: "waiting for new tasks" }] }
      lines.push(overall(0, all, rollback))
      this.#started = true
    }
    if (this.#done && byNode.some(([, task]) => task.Status.State !== "running")) this.#done = false
    const alive = byNode.filter(([node]) => activeNodes.has(node))
    if (!this.#done && all <= barsMax) {
      for (const [node, task] of alive) if (isShown(task)) lines.push(taskLine(shortId(node), task, 9))
    }
    const running = alive.filter(([, task]) => isUp(task)).length
    if (!this.#done) {
      lines.push(overall(running, all, rollback))
      this.#done = running === all
    }
    return { converged: running === all, lines }
  }
}
