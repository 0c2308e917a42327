import { unfencedPredecessors } from "../succession.ts"
import { CopiesFirst } from "./copies-first.ts"
import type { FileTimes } from "./file-times.ts"
import { FirstStart } from "./first-start.ts"
import { MountCheck } from "./mount-check.ts"
import { NeededFolders } from "./needed-folders.ts"
import { freeNetworkNames } from "./network-names.ts"
import { type Launch, met, type Precondition, type PreconditionState } from "./precondition.ts"
import { Together } from "./together.ts"

/** All that must hold before one task's container starts. Each attempt begins at the top, because the node may have changed. */
export const preconditionsOfStart = (fileTimes: FileTimes): ReadonlyArray<Precondition> => [
  fileTimes,
  freeNetworkNames,
  // Nothing else writes to its data, and that data is there.
  fencedPredecessors,
  new Together(() => [new MountCheck(), new FirstStart(), new NeededFolders()]),
  // Its data is saved before anything runs on it.
  new CopiesFirst(),
  preStartSteps,
]

const fencedPredecessors: Precondition = {
  check(launch: Launch): PreconditionState {
    const awaited = unfencedPredecessors(launch.task, launch)
    return awaited.length === 0 ? met : { type: "wait", awaited }
  },
}

const preStartSteps: Precondition = {
  check(launch: Launch): PreconditionState {
    const { hooks } = launch
    if (hooks === undefined || hooks.steps.hasSucceeded) return met
    const command = hooks.beforeStart(launch)
    if (hooks.startFailure) return { type: "fail", reason: hooks.startFailure }
    return command ? { type: "command", command } : { type: "busy" }
  },
}
