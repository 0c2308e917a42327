import { type Instant, nanosToMillis, seconds } from "../../../../core/instant.ts"
import { modeOf } from "../../../../core/model/defaults.ts"
import { isTerminal, type Task, type TaskState } from "../../../../core/model/task.ts"
import type { Applied, AppliedTo } from "../../../../core/store/change.ts"
import { specOf } from "../../../../core/store/reader.ts"
import type { ClusterStore } from "../../../../core/store/store.ts"
import { slotKey } from "../../../../core/store/tables.ts"
import { newestOf } from "../../../../scheduler/tasks.ts"
import type { Checker, CommittedEntry } from "../observation.ts"
import { describeSlot, isKept, isWanted, timeBetween, type Written, writtenAt } from "./tasks.ts"

/** A task that replaces one of the same spec version that ended by itself. */
interface Restart {
  readonly endedAt: Written
  readonly delay_ms: number
}

/**
 * The states of a task that ended by itself. `shutdown` is not one: a task that never ran gets it when it is told to
 * stop.
 */
const byItself: ReadonlySet<TaskState> = new Set(["complete", "failed", "rejected"])

/**
 * Checks that tasks that ended by themselves are replaced as their restart policy says: only under its condition, not
 * before its delay, and not more often than its attempts.
 */
export class RestartPolicyKept implements Checker {
  readonly name = "restart policy"
  isTested = false
  /** By task ID: when a task that was still wanted was seen to have ended. */
  readonly #endedAt = new Map<string, Written>()
  readonly #waiting = new Map<string, Restart>()
  /** The number of restarts, by slot and spec version. */
  readonly #restarts = new Map<string, number>()

  /**
   * By ID: when a node last changed, or a service's rollback completed. A task that is created at that time may have a
   * cause other than a restart. All that one cycle writes has the same time, however many entries it takes.
   */
  readonly #arrived = new Map<string, string>()

  committed({ at, changes, after }: CommittedEntry): string | undefined {
    for (const { table, id, before, after: task } of changes) {
      // A new spec resets the count of restarts.
      if (table === "services" && before?.SpecVersion.Index !== task?.SpecVersion.Index) this.#forgetSlots(id)
      if (table !== "tasks") continue
      if (!task) {
        this.#endedAt.delete(id)
        this.#waiting.delete(id)
        if (before && after.find("tasks", "slot", slotKey(before)).length === 0)
          this.#forgetSlots(`${slotKey(before)} `)
      } else if (before && isWanted(before) && !isTerminal(before.Status.State) && byItself.has(task.Status.State)) {
        this.#endedAt.set(id, writtenAt(task, at))
      }
    }
    for (const change of changes)
      if (change.after && (change.table === "nodes" || (change.table === "services" && hasRolledBack(change))))
        this.#arrived.set(change.id, change.after.UpdatedAt)
    for (const { table, before, after: task } of changes) {
      if (table !== "tasks" || !task) continue
      const wrong = before ? this.#letRun(after, before, task, at) : this.#made(after, task, changes)
      if (wrong) return wrong
    }
    return undefined
  }

  #made(store: ClusterStore, task: Task, changes: ReadonlyArray<Applied>): string | undefined {
    const service = store.get("services", task.ServiceID)
    const mode = service && modeOf(service.Spec)
    if (!service || (mode !== "replicated" && mode !== "global")) return undefined
    const old = replacedBy(task, changes) ?? newestBefore(store, task)
    const endedAt = old && this.#endedAt.get(old.ID)
    if (!old || endedAt === undefined || old.SpecVersion.Index !== task.SpecVersion.Index) return undefined
    // A node that has just become eligible gets its task of a global service at once.
    if (
      old.DesiredState !== "shutdown" ||
      this.#arrived.get(service.ID) === task.CreatedAt ||
      (mode === "global" && this.#arrived.get(old.NodeID ?? "") === task.CreatedAt)
    )
      return undefined
    // A task on a node that may not keep it is replaced for that reason, whatever its policy.
    if (!isKept(store, old)) return undefined
    // A start-first drain replaces a task that still runs, which may be older than the slot's failed ones.
    const isJustDrained = (other: Task): boolean =>
      isWanted(other) && !isKept(store, other) && this.#arrived.get(other.NodeID ?? "") === task.CreatedAt
    if (store.find("tasks", "slot", slotKey(task)).some(isJustDrained)) return undefined
    // A rollback fills every slot again, and an update fills each slot in its list.
    if (service.UpdateStatus?.State === "rollback_started" || service.UpdateStatus?.State === "updating")
      return undefined
    this.isTested = true
    const policy = specOf(store, old)?.RestartPolicy
    if (policy?.Condition === "none") return `task ${task.ID} replaces ${old.ID}, whose policy is none`
    if (policy?.Condition === "on-failure" && old.Status.State === "complete")
      return `task ${task.ID} replaces ${old.ID}, which completed and is restarted on failure only`
    const key = `${slotKey(task)} ${task.SpecVersion.Index}`
    const restarts = (this.#restarts.get(key) ?? 0) + 1
    this.#restarts.set(key, restarts)
    const allowed = policy?.MaxAttempts ?? 0
    if (allowed > 0 && !policy?.Window && restarts > allowed)
      return `task ${task.ID} is restart ${restarts} of its slot; ${allowed} are allowed`
    const delay_ms = policy?.Delay === undefined ? seconds(5) : nanosToMillis(policy.Delay)
    this.#waiting.set(task.ID, { endedAt, delay_ms })
    return task.DesiredState === "running" && delay_ms > 0
      ? `task ${task.ID} restarts ${old.ID} without delay${describeSlot(store, task)}`
      : undefined
  }

  #letRun(store: ClusterStore, before: Task, task: Task, at: Instant): string | undefined {
    if (before.DesiredState !== "ready" || task.DesiredState !== "running") return undefined
    const restart = this.#waiting.get(task.ID)
    this.#waiting.delete(task.ID)
    if (!restart) return undefined
    const waited = timeBetween(restart.endedAt, writtenAt(task, at))
    if (waited >= restart.delay_ms) return undefined
    return `task ${task.ID} may run ${waited} ms after the end of the one before it; the delay is ${restart.delay_ms} ms${describeSlot(store, task)}`
  }

  #forgetSlots(beginning: string): void {
    for (const key of this.#restarts.keys()) if (key.startsWith(beginning)) this.#restarts.delete(key)
  }
}

/** Whether this change completes a rollback. One to the spec that already runs begins and completes in one entry. */
const hasRolledBack = ({ before, after }: AppliedTo<"services">): boolean =>
  after?.UpdateStatus?.State === "rollback_completed" && before?.UpdateStatus?.State !== "rollback_completed"

/**
 * The task of the same slot that had ended and was given up in this entry. It need not be the newest, if an update had
 * begun beside it.
 */
function replacedBy(task: Task, changes: ReadonlyArray<Applied>): Task | undefined {
  for (const { table, before, after } of changes)
    if (table === "tasks" && before && after && slotKey(after) === slotKey(task))
      if (isWanted(before) && !isWanted(after) && isTerminal(after.Status.State)) return after
  return undefined
}

function newestBefore(store: ClusterStore, task: Task): Task | undefined {
  return newestOf(store.find("tasks", "slot", slotKey(task)).filter((other) => other.ID !== task.ID))
}
