import { unfencedPredecessors } from "../succession.ts"
import type { WriterCheck } from "../writers/check.ts"
import { CopiesFirst } from "./copies-first.ts"
import type { FileTimes } from "./file-times.ts"
import { MountCheck } from "./mount-check.ts"
import { NeededFolders } from "./needed-folders.ts"
import { freeNetworkNames } from "./network-names.ts"
import { type Launch, met, type Precondition, type PreconditionState } from "./precondition.ts"

/**
 * The preconditions that must hold before a task's container starts. Each attempt begins with the first, because the
 * node may have changed.
 */
export function preconditionsOfStart(fileTimes: FileTimes, writers: WriterCheck): ReadonlyArray<Precondition> {
  const folders = new NeededFolders()

  function checkWriters(launch: Launch, isSideWork: boolean): PreconditionState {
    const wasHeld = writers.obstacle !== undefined
    const state = writers.check(launch, isSideWork)
    // After a wait for another writer, the folders are inspected again: it can last for days, and a disk may go away.
    if (wasHeld && state.type === "met" && folders.forget()) return { type: "wait" }
    return state
  }

  return [
    fileTimes,
    freeNetworkNames,
    // The next three check that the task's predecessors have stopped, and that its data is there.
    fencedPredecessors,
    new MountCheck(),
    folders,
    // Other writers are checked last, just before each copy, each step and the start.
    new CopiesFirst((launch) => checkWriters(launch, true)),
    preStartSteps((launch) => checkWriters(launch, true)),
    {
      check: (launch) => checkWriters(launch, launch.assignment.task.JobIteration !== undefined),
      obstacle: () => writers.obstacle,
    },
  ]
}

const fencedPredecessors: Precondition = {
  check(launch: Launch): PreconditionState {
    const awaited = unfencedPredecessors(launch.task, launch)
    return awaited.length === 0 ? met : { type: "wait", awaited }
  },
}

const preStartSteps = (checkWriters: Precondition["check"]): Precondition => ({
  check(launch: Launch): PreconditionState {
    const { hooks } = launch
    if (hooks === undefined || hooks.steps.hasSucceeded) return met
    const state = hooks.steps.isAboutToStart ? checkWriters(launch) : met
    if (state.type !== "met") return state

    const command = hooks.beforeStart(launch)
    if (hooks.startFailure) return { type: "fail", reason: hooks.startFailure }
    return command ? { type: "command", command } : { type: "busy" }
  },
})
