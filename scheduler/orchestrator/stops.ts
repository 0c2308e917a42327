import { hasTriggers } from "../../core/model/labels/values/triggers.ts"
import { awaitsClient, isStopped } from "../../core/model/lifecycle.ts"
import type { Service } from "../../core/model/service.ts"
import { isTerminal, type Task } from "../../core/model/task.ts"
import { slotKey } from "../../core/store/tables.ts"
import { each, type Work } from "../../core/work.ts"
import type { ControlLoop, CycleInput } from "../loop.ts"
import { isDesiredRunning, newTask, setDesiredState, slotOrNodeOf, stopTask } from "../tasks.ts"
import type { DelayedStarts } from "./starts.ts"

/**
 * Stops and starts services by their labels. Each task of a stopped service is replaced by one that stays in state NEW.
 * Scaling to 0 would forget the slots, and remove the containers with their logs.
 */
export class Stops implements ControlLoop {
  readonly name = "stop and start"
  readonly #starts: DelayedStarts

  constructor(starts: DelayedStarts) {
    this.#starts = starts
  }

  nextWake(): undefined {
    return undefined
  }

  *turn(turn: CycleInput): Work<void> {
    const { tx, first, changes } = turn
    for (const { table, id, before, after } of first ? [...tx.steps] : changes) {
      if (table !== "services" || !before || !after) continue
      const service = tx.get("services", id)
      if (service && !hasTriggers(service.Spec) && isStopped(before.Spec) !== isStopped(after.Spec))
        yield* each(tx.find("tasks", "service", id), (task) => this.#replace(turn, service, task))
      if (after.JobStatus && awaitsClient(before.Spec) && !awaitsClient(after.Spec))
        yield* each(tx.find("tasks", "service", id), ({ ID }) => setDesiredState(tx, ID, "complete"))
    }
  }

  /**
   * Replaces a task when its service is stopped, and again when it is started, because the spec may have changed in
   * between.
   */
  #replace(turn: CycleInput, service: Service, task: Task): void {
    const { tx, now } = turn
    if (!isDesiredRunning(task) || isTerminal(task.Status.State)) return
    const cause = service.Deploy?.Revision
    stopTask(tx, task.ID, task.Status.State === "new" ? "remove" : "shutdown", cause)
    if (tx.find("tasks", "slot", slotKey(task)).some(isDesiredRunning)) return
    this.#starts.add(tx, now, newTask(turn, service, slotOrNodeOf(task), cause, "ready"), 0)
  }
}
