import { unfencedPredecessors } from "../succession.ts"
import { CopiesFirst } from "./copies-first.ts"
import type { FileTimes } from "./file-times.ts"
import { FirstStart } from "./first-start.ts"
import { MountCheck } from "./mount-check.ts"
import { NeededFolders } from "./needed-folders.ts"
import { type Launch, met, type Precondition, type Verdict } from "./precondition.ts"

/** All that must hold before one task's container starts. Each attempt begins at the top, because the node may have changed. */
export class Preconditions implements Precondition {
  readonly #list: ReadonlyArray<Precondition>

  constructor(fileTimes: FileTimes) {
    this.#list = [
      fileTimes,
      // Nothing else writes to its data.
      fencedPredecessors,
      new MountCheck(),
      new FirstStart(),
      // Its data is there, and is saved before anything runs on it.
      new NeededFolders(),
      new CopiesFirst(),
      preStartSteps,
    ]
  }

  /** The verdict of the first one that is not met. */
  check(launch: Launch): Verdict {
    for (const precondition of this.#list) {
      const verdict = precondition.check(launch)
      if (verdict.type !== "met") return verdict
    }
    return met
  }

  /** An obstacle is shown also while an earlier precondition is checked again, so that the status does not flicker. */
  obstacle(launch: Launch): string | undefined {
    return this.#list.map((precondition) => precondition.obstacle?.(launch)).find(Boolean)
  }
}

const fencedPredecessors: Precondition = {
  check(launch: Launch): Verdict {
    const awaited = unfencedPredecessors(launch.task, launch)
    return awaited.length === 0 ? met : { type: "wait", awaited }
  },
}

const preStartSteps: Precondition = {
  check(launch: Launch): Verdict {
    const { hooks } = launch
    if (hooks === undefined || hooks.steps.hasSucceeded) return met
    const command = hooks.beforeStart(launch)
    if (hooks.startFailure) return { type: "fail", reason: hooks.startFailure }
    return command ? { type: "command", command } : { type: "busy" }
  },
}
