// What `drydock sim FILE` does about the programs that it cannot run.

import * as Effect from "effect/Effect"
import { seconds } from "../../core/instant.ts"
import { isCheck } from "../../core/model/check.ts"
import { isToRun, type Task } from "../../core/model/index.ts"
import { stackNameOf } from "../../core/model/stack.ts"
import { runsOnce } from "../../scheduler/dependencies/run-once.ts"
import { describePlaceholders, placeholdersOf, serviceNameOf } from "../../sim/cluster/placeholders.ts"
import { isUp } from "../../sim/docker/engine/containers/container.ts"
import type { LiveSession } from "../../sim/session/live-session.ts"

/** How much simulated time to wait for tasks to start, before the placeholders are named. */
const starting_ms_max = seconds(30)

/** Names the placeholders in the cluster, once its tasks have started. */
export const notePlaceholders = Effect.fnUntraced(function* (session: LiveSession, note: (text: string) => void) {
  const end = session.now + starting_ms_max
  const isStarting = ({ DesiredState, Status }: Task): boolean => isToRun(DesiredState) && Status.State !== "running"
  while (session.now < end && [...(session.world.bestStore()?.all("tasks") ?? [])].some(isStarting))
    yield* Effect.sleep(250)
  describePlaceholders(
    placeholdersOf(session.world, () => true).filter(({ kind }) => kind === "program" || kind === "folder"),
  ).forEach(note)
})

/**
 * Lets a stack's jobs exit with 0 if their programs are placeholders. A placeholder never exits by itself, so the
 * services that depend on the job would wait for ever.
 */
export const completePlaceholderJobs = Effect.fnUntraced(function* (
  session: LiveSession,
  stack: string,
  note: (text: string) => void,
) {
  const noted = new Set<string>()
  for (;;) {
    yield* Effect.sleep(500)
    const store = session.world.bestStore()
    for (const service of [...(store?.all("services") ?? [])]) {
      const { Spec } = service
      const isJob = store !== undefined && (service.JobStatus !== undefined || runsOnce(store, service))
      if (!isJob || stackNameOf(Spec) !== stack || isCheck(Spec)) continue
      const placeholders = placeholdersOf(session.world, (one) => serviceNameOf(one) === Spec.Name && isUp(one.State))
      if (!placeholders.some(({ kind }) => kind === "program")) continue

      session.act({ do: "exit", service: Spec.Name, exitCode: 0 })
      if (!noted.has(Spec.Name)) note(`Assumed: the job ${Spec.Name} completes, although its program is not simulated`)
      noted.add(Spec.Name)
    }
  }
})
