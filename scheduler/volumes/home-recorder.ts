// The two control loops that call `settleHome`: one before the scheduler, and one after it.

import { isTerminal, type Task } from "../../core/model/task.ts"
import { policyOf } from "../../core/store/policy.ts"
import { updatedAt } from "../../core/store/steady-time.ts"
import { each, scan, type Work } from "../../core/work.ts"
import type { ControlLoop, CycleInput } from "../loop.ts"
import { isDesiredRunning, mayBeAlive } from "../tasks.ts"
import { claimsOfTask } from "./claims.ts"
import { settleHome } from "./homes.ts"
import { noteUser } from "./recorded-users.ts"
import { hasStarted, isUnrecorded, noteRun, noteStart } from "./starts.ts"
import { touchedTasks, touchedVolumes } from "./touched.ts"
import { askForShare, hasNodeToAsk, isStoreUpgrade } from "./upgrades.ts"

/** Records which services use each volume and where their tasks start, and gives bound volumes their first home. */
export class HomeRecorder implements ControlLoop {
  readonly name = "record homes"

  nextWake(): undefined {
    return undefined
  }

  *turn(turn: CycleInput): Work<void> {
    const { tx } = turn
    if (!policyOf(tx).knowsVolumes) return
    const names = yield* touchedVolumes(turn)
    const tasks = yield* touchedTasks(turn)
    if (names.size + tasks.length === 0) return
    // A task's start is unrecorded if it was before the cluster kept records, or if its service has only now come to
    // have one replica.
    const unrecorded: Array<Task> = []
    // A leader's first cycle passes no changes to its loops, so the transaction's own writes stand in.
    const changes = turn.first ? [...tx.steps] : turn.changes
    const isUpgrade = isStoreUpgrade(changes)
    const started = new Map<string, Task>()
    yield* scan(changes, ({ table, id, before, after }) => {
      if (table === "tasks" && after && isFirstStart(before, after)) started.set(id, after)
    })
    yield* scan(tasks, (task) => {
      // Ended tasks count only at an upgrade of the store. At other times, their volumes may have been removed since.
      const isCurrent = isUpgrade || (mayBeAlive(task) && isDesiredRunning(task))
      if (hasStarted(task) && isCurrent && !started.has(task.ID) && isUnrecorded(tx, task)) unrecorded.push(task)
    })
    for (const task of [...tasks.filter(({ Status }) => !isTerminal(Status.State)), ...unrecorded]) {
      for (const name of noteUser(tx, task)) names.add(name)
      yield
    }
    unrecorded.sort((a, b) => Number(mayBeAlive(a)) - Number(mayBeAlive(b)) || updatedAt(a) - updatedAt(b))
    yield* each(unrecorded, (task) => noteStart(tx, task, false))
    yield* each(started.values(), (task) => noteStart(tx, task, true))
    yield* each(tasks, (task) => noteRun(tx, task))
    yield* each(names, (name) => settleHome(turn, name))
    if (turn.first || hasNodeToAsk(changes)) yield* each(names, (name) => askForShare(turn, name))
  }
}

/**
 * Whether a change is a task's first start. The late report of a task that was replaced meanwhile says nothing about
 * where its slot has its data now.
 */
const isFirstStart = (before: Task | undefined, after: Task): boolean =>
  hasStarted(after) && !(before && (hasStarted(before) || !isDesiredRunning(before)))

/**
 * Gives a new volume its first home when a task is assigned. It runs after the scheduler, so that both are committed
 * together.
 */
export class FirstHomes implements ControlLoop {
  readonly name = "first homes"

  nextWake(): undefined {
    return undefined
  }

  *turn(turn: CycleInput): Work<void> {
    if (!policyOf(turn.tx).knowsVolumes) return
    const names = new Set<string>()
    yield* scan(turn.changes, ({ table, after }) => {
      if (table === "tasks" && after?.Status.State === "assigned")
        for (const { name } of claimsOfTask(turn.tx, after)) names.add(name)
    })
    yield* each(names, (name) => settleHome(turn, name))
  }
}
