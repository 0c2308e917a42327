// A restore or an upgrade often fails its application's health check, and must not be killed halfway.
//
// - Only a project's replica with data is spared, and only if a user's command runs in it when it turns unhealthy.
// - Failed checks do not count while a command runs, for an hour at most. Then the check has all its retries again.
// - A task that the leader stops does not wait. Neither does one whose release is being judged (`Task.IsOnTrial`).
//
// A database's first import is spared too, also during its release, until it is first healthy or an hour has passed.

import { fromRfc3339, type Instant, minutes, seconds, toRfc3339 } from "../../core/instant.ts"
import type { Mount } from "../../core/model/container-spec.ts"
import { isOfProject } from "../../core/model/labels/project-labels.ts"
import { mountsData } from "../../scheduler/data/holdings.ts"
import type { EngineReply } from "../engine/engine.ts"
import type { Assignment } from "../protocol/dispatcher.ts"
import type { TaskProgress } from "./task-progress.ts"

const grace_ms_max = minutes(60)
const lookInterval_ms = seconds(2)

export const isReplicaWithData = ({ task, serviceLabels }: Assignment, mounts: ReadonlyArray<Mount> = []): boolean =>
  isOfProject(serviceLabels) && task.JobIteration === undefined && mountsData(mounts)

/**
 * Decides how long an unhealthy container may keep running. The task's status records since when it is spared, so that
 * this survives a restart of the daemon.
 */
export class UnhealthyGrace {
  readonly #progress: TaskProgress
  /** How many of the failed checks in a row do not count. */
  #excused: number | undefined
  /** When to query the engine again. Undefined means at once, if the container is unhealthy. */
  nextLook: Instant | undefined

  constructor(progress: TaskProgress) {
    this.#progress = progress
  }

  /** Takes the engine's reply, and returns whether the container is still spared. */
  extend(now: Instant, { runsCommand, failures, retries }: Extract<EngineReply, { op: "activity" }>): boolean {
    const since = this.#progress.status.Spared?.Since
    if (since === undefined && !runsCommand) return false
    if (since === undefined) this.#progress.showSpared(toRfc3339(now))

    const isOverdue = since !== undefined && now - fromRfc3339(since) >= grace_ms_max
    if (this.#excused === undefined || (runsCommand && !isOverdue)) this.#excused = failures
    this.nextLook = now + lookInterval_ms
    return failures - this.#excused < retries
  }

  /** Returns whether the import that began at `since` is still spared. */
  extendImport(now: Instant, since: string): boolean {
    this.nextLook = fromRfc3339(since) + grace_ms_max
    return now < this.nextLook
  }

  /** Ends the grace, because the container is healthy again. */
  end(): void {
    this.#excused = undefined
    this.nextLook = undefined
    this.#progress.showSpared(undefined)
  }
}
