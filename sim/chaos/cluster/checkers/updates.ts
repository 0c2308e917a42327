import { type Instant, minutes, nanosToMillis } from "../../../../core/instant.ts"
import { modeOf } from "../../../../core/model/defaults.ts"
import { isForVolume } from "../../../../core/model/history.ts"
import type { Service, UpdateState } from "../../../../core/model/service.ts"
import { type ReleaseRecord, stackNameOf } from "../../../../core/model/stack.ts"
import { isTerminal, stateRank, type Task } from "../../../../core/model/task.ts"
import type { Applied } from "../../../../core/store/change.ts"
import type { Reader } from "../../../../core/store/reader.ts"
import { slotKey } from "../../../../core/store/tables.ts"
import type { Checker, CommittedEntry } from "../observation.ts"
import { describeSlot, isAlive, isKept, isLostTo, isWanted, timeBetween, type Written, writtenAt } from "./tasks.ts"

/**
 * The slots in which one update has replaced a running task: those that it still waits for, and those that finished
 * less than its delay ago.
 */
interface Rollout {
  /** The spec and state that the update works towards. A different goal means a new update. */
  readonly goal: string
  readonly busy: Map<string, { readonly taskId: string; finished: Written | undefined }>
}

/**
 * Checks that a rolling update replaces running tasks in at most `parallelism` slots at once, also across leaders. A
 * finished slot counts for `delay` longer.
 */
export class UpdatePace implements Checker {
  readonly name = "update pace"
  isTested = false
  readonly #rollouts = new Map<string, Rollout>()

  committed(entry: CommittedEntry): string | undefined {
    const { changes, after } = entry
    for (const change of changes) {
      if (change.table === "services") this.#follow(change.id, change.after)
      else if (change.table === "tasks")
        this.#progress(change, entry.at, after.get("services", taskOf(change)?.ServiceID ?? ""))
    }
    const before = new Map(
      changes.flatMap((change) =>
        change.table === "tasks" && change.before ? [[change.id, change.before] as const] : [],
      ),
    )
    for (const change of changes) {
      if (change.table !== "tasks" || change.before || !change.after) continue
      const service = after.get("services", change.after.ServiceID)
      const wrong = service && this.#begin(service, change.after, before, entry)
      if (wrong) return wrong
    }
    return undefined
  }

  #follow(id: string, service: Service | undefined): void {
    const config = service && configOf(service)
    if (!service || !config) this.#rollouts.delete(id)
    else {
      const goal = JSON.stringify([service.Spec, service.UpdateStatus?.State])
      if (this.#rollouts.get(id)?.goal !== goal) this.#rollouts.set(id, { goal, busy: new Map() })
    }
  }

  #progress(change: Applied & { table: "tasks" }, at: Instant, service: Service | undefined): void {
    const task = change.after ?? change.before
    const rollout = task && this.#rollouts.get(task.ServiceID)
    const busy = task && rollout?.busy.get(slotKey(task))
    if (!busy || !service || busy.taskId !== change.id || busy.finished !== undefined) return
    const isUp =
      !change.after || stateRank(change.after.Status.State) >= stateRank("running") || !isWanted(change.after)
    // A deleted task has no time of decision, so only the commit counts.
    if (isUp)
      busy.finished = change.after ? writtenAt(change.after, at) : { decided: Number.POSITIVE_INFINITY, committed: at }
  }

  /** Counts the slot of a new task if the update created it to replace a running one, and checks the parallelism. */
  #begin(
    service: Service,
    task: Task,
    before: ReadonlyMap<string, Task>,
    { at, after }: CommittedEntry,
  ): string | undefined {
    const rollout = this.#rollouts.get(service.ID)
    const config = configOf(service)
    if (!rollout || !config || task.SpecVersion.Index !== service.SpecVersion.Index) return undefined
    const slot = slotKey(task)
    const replaced = after.find("tasks", "slot", slot).find((other) => {
      const was = before.get(other.ID) ?? other
      return (
        other.ID !== task.ID &&
        isWanted(was) &&
        was.Status.State === "running" &&
        other.Status.State === "running" &&
        other.SpecVersion.Index !== task.SpecVersion.Index &&
        isKept(after, other)
      )
    })
    // This update is not to blame for the restart of another task of the slot, which an earlier update created and
    // which has just ended or lost its node.
    const isRestart = after
      .find("tasks", "slot", slot)
      .some(
        (other) =>
          isWanted(before.get(other.ID) ?? other) &&
          (isTerminal(other.Status.State) || (!isWanted(other) && other.NodeID !== undefined && !isKept(after, other))),
      )
    const isMove = isForVolume(task.Cause)
    // A task that is created as rejected only records a failed pull. The old one goes on running.
    const isRecord = isTerminal(task.Status.State)
    if (!replaced || isRestart || isMove || isRecord) return undefined
    const delay_ms = nanosToMillis(config.Delay ?? 0)
    for (const [key, { finished }] of rollout.busy)
      if (finished && timeBetween(finished, writtenAt(task, at)) >= delay_ms) rollout.busy.delete(key)
    rollout.busy.set(slot, { taskId: task.ID, finished: undefined })
    this.isTested ||= config.Parallelism > 0
    if (config.Parallelism === 0 || rollout.busy.size <= config.Parallelism) return undefined
    return `the update of ${service.Spec.Name} is replacing ${rollout.busy.size} slots, ${config.Parallelism} are allowed: ${[...rollout.busy.keys()].join(", ")}`
  }
}

const taskOf = (change: Applied & { table: "tasks" }): Task | undefined => change.after ?? change.before

/** The settings of the update or rollback that is under way, or undefined if none is, or the service is a job. */
function configOf({
  Spec,
  UpdateStatus,
}: Service): { readonly Parallelism: number; readonly Delay?: number } | undefined {
  const mode = modeOf(Spec)
  if (mode === "replicated-job" || mode === "global-job") return undefined
  if (UpdateStatus?.State === "updating") return Spec.UpdateConfig ?? { Parallelism: 1 }
  return UpdateStatus?.State === "rollback_started" ? (Spec.RollbackConfig ?? { Parallelism: 1 }) : undefined
}

/** How long a new task waits for the end of the one it replaces (swarmkit restart.go defaultOldTaskTimeout). */
const timeout_ms = minutes(1)

/**
 * Checks that a task that waits in its slot may run only when its predecessor has ended, has lost its node, or was told
 * to stop a minute ago.
 */
export class StopFirst implements Checker {
  readonly name = "stop first"
  isTested = false
  readonly #toldAt = new Map<string, Written>()

  committed({ at, changes, after }: CommittedEntry): string | undefined {
    for (const change of changes) {
      if (change.table !== "tasks") continue
      if (!change.after) this.#toldAt.delete(change.id)
      else if (!isWanted(change.after) && !this.#toldAt.has(change.id))
        this.#toldAt.set(change.id, writtenAt(change.after, at))
    }
    for (const change of changes) {
      if (
        change.table !== "tasks" ||
        change.before?.DesiredState !== "ready" ||
        change.after?.DesiredState !== "running"
      )
        continue
      const now = writtenAt(change.after, at)
      for (const other of after.find("tasks", "slot", slotKey(change.after))) {
        this.isTested ||= other.ID !== change.id
        if (other.ID === change.id || isWanted(other) || !isAlive(other)) continue
        const node = after.get("nodes", other.NodeID ?? "")
        const told = this.#toldAt.get(other.ID) ?? now
        const waited = timeBetween(told, now)
        // A task that is told to stop in this very entry ran beside the new one on purpose, as in a start-first update.
        if (!node || isLostTo(node, other) || waited >= timeout_ms || now.decided === told.decided) continue
        return `task ${change.id} may run, though ${other.ID} of its slot is still ${other.Status.State} and was told to stop ${waited} ms ago${describeSlot(after, change.after)}`
      }
    }
    return undefined
  }
}

/** The states to which an update may go by itself from each state. Only a new spec begins another update. */
const goesTo: { readonly [From in UpdateState]: ReadonlyArray<UpdateState> } = {
  updating: ["completed", "paused", "rollback_started"],
  rollback_started: ["rollback_completed", "rollback_paused"],
  paused: [],
  completed: [],
  rollback_paused: [],
  rollback_completed: [],
}

/** Checks that an update acts on its failures once, as its failure action says, and keeps its final state. */
export class UpdateStatusOnce implements Checker {
  readonly name = "update status"
  isTested = false
  /**
   * The images that a node could not prefetch, as "service image". Its old task stays, so that update cannot complete.
   */
  readonly #unpulled = new Set<string>()

  committed({ changes, after: store }: CommittedEntry): string | undefined {
    for (const { table, after } of changes)
      if (table === "tasks" && after?.Status.Prefetched?.Failure)
        this.#unpulled.add(`${after.ServiceID} ${after.Prefetch?.Image}`)
    for (const change of changes) {
      if (change.table !== "services" || !change.before || !change.after) continue
      const lacksImage = this.#unpulled.has(`${change.id} ${change.after.Spec.TaskTemplate.ContainerSpec?.Image}`)
      this.isTested ||= change.before.UpdateStatus !== undefined
      if (!change.after.Hold && mayBeResumed(store, changes, change.before, change.after)) continue
      const wrong = change.after.Hold ? judgeHeld(change.after) : judge(change.before, change.after, lacksImage)
      if (wrong) return `the update of ${change.after.Spec.Name} ${wrong}`
    }
    return undefined
  }
}

/**
 * Checks the status of a service that waits for its dependencies: paused if one of them has failed, and otherwise
 * updating.
 */
function judgeHeld({ Hold, UpdateStatus }: Service): string | undefined {
  const failed = Hold?.For.find(({ HasFailed }) => HasFailed)
  const state = UpdateStatus?.State
  if (state === (failed ? "paused" : "updating")) return undefined
  const why = failed
    ? `it waits for ${failed.Service}, which has failed`
    : "it waits, and none of its dependencies has failed"
  return `is ${state ?? "not shown"}, although ${why}`
}

/**
 * Whether a user may have resumed the update in this entry. A user resumes a paused update by sending its spec again,
 * which makes that the previous one too, or with a deploy. Either begins a new update.
 */
function mayBeResumed(store: Reader, changes: ReadonlyArray<Applied>, before: Service, after: Service): boolean {
  const { Spec, PreviousSpec, UpdateStatus } = after
  if (before.UpdateStatus === undefined || UpdateStatus?.StartedAt === before.UpdateStatus.StartedAt) return false
  if (!before.Hold && !before.UpdateStatus.State.endsWith("paused")) return false
  if (JSON.stringify(PreviousSpec) === JSON.stringify(Spec)) return true

  const stack = stackNameOf(Spec) ?? ""
  if (changes.some((change) => beginsRelease(change, stack))) return true
  // A repeated deploy writes nothing else while its release is open. It resumes only an update whose replicas run.
  return store.find("releases", "stack", stack).some(isDeploying) && !hadUnwellReplica(store, changes, before)
}

const isDeploying = (record: ReleaseRecord | undefined): boolean => record?.Release.Outcome?.State === "deploying"

/** Whether the change begins a new release of the stack, or another attempt at a failed one. */
const beginsRelease = ({ table, before, after }: Applied, stack: string): boolean =>
  table === "releases" && after?.Stack === stack && isDeploying(after) && !isDeploying(before)

/** Whether an updated task was meant to run before this entry, and did not. */
function hadUnwellReplica(store: Reader, changes: ReadonlyArray<Applied>, { ID, SpecVersion }: Service): boolean {
  const earlier = new Map(
    changes.flatMap(({ table, id, before }) => (table === "tasks" ? [[id, before] as const] : [])),
  )
  const tasks = store
    .find("tasks", "service", ID)
    .flatMap((task) => (earlier.has(task.ID) ? earlier.get(task.ID) : task) ?? [])
  const wanted = tasks.filter(isWanted)
  const well = new Set(wanted.filter(({ Status }) => Status.State === "running").map(slotKey))
  return wanted.some((task) => task.SpecVersion.Index === SpecVersion.Index && !well.has(slotKey(task)))
}

function judge(before: Service, after: Service, lacksImage: boolean): string | undefined {
  // The update of a service that has waited begins only now.
  const beginning = before.Hold?.IsRollback ? "rollback_started" : "updating"
  const from = before.Hold ? beginning : before.UpdateStatus?.State
  const to = after.UpdateStatus?.State
  if (from === undefined || to === undefined || from === to) return undefined
  const sameSpec = JSON.stringify(before.Spec) === JSON.stringify(after.Spec)
  const byItself = sameSpec || (to === "rollback_started" && from === "updating")
  // Nodes that come back may have slots left to update; rebalancing moves some.
  const again = to === "updating" && sameSpec && (from === "completed" || from === "rollback_completed")
  if (!byItself || again) return undefined
  // A user may roll back in any state. If the previous spec is equal, only the versions show that.
  const isRolledBack =
    JSON.stringify(before.PreviousSpec) === JSON.stringify(before.Spec) &&
    after.SpecVersion.Index === before.PreviousSpecVersion?.Index
  if (isRolledBack && (to === "rollback_started" || to === "rollback_completed")) return undefined
  if (!goesTo[from].includes(to)) return `went from ${from} to ${to}`
  if (to === "paused" && before.Spec.UpdateConfig?.FailureAction === "continue" && !lacksImage)
    return "paused, although its failure action is continue"
  return undefined
}
