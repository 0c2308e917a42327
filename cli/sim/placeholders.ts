// What `drydock sim FILE` does about the programs that it cannot run.

import * as Effect from "effect/Effect"
import { seconds } from "../../core/instant.ts"
import { isCheck } from "../../core/model/check.ts"
import { isToRun, type Task } from "../../core/model/index.ts"
import { descope, stackNameOf } from "../../core/model/stack.ts"
import { builtImage } from "../../rehearsal/snapshot/without-shipments.ts"
import { runsOnce } from "../../scheduler/dependencies/run-once.ts"
import { RequestError, TimeoutError } from "../../sim/cluster/errors.ts"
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
  describePlaceholders(placeholdersOf(session.world, () => true).filter(({ kind }) => kind === "program")).forEach(note)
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

/** Gives a placeholder to each of a stack's services that fails for what the simulation lacks, such as a package. */
export const replaceGaps = Effect.fnUntraced(function* (
  session: LiveSession,
  stack: string,
  note: (text: string) => void,
) {
  const replaced = new Set<string>()
  for (;;) {
    yield* Effect.sleep(250)
    const store = session.world.bestStore()
    for (const { ServiceID, Status } of [...(store?.all("tasks") ?? [])]) {
      const service =
        Status.Gap === undefined || replaced.has(ServiceID) ? undefined : store?.get("services", ServiceID)
      if (!service || stackNameOf(service.Spec) !== stack || isCheck(service.Spec) || !session.cluster.leader())
        continue
      const { ID: name, Version, Spec } = service
      const { Command: _, Args: __, Healthcheck: ___, ...rest } = Spec.TaskTemplate.ContainerSpec ?? {}
      const ContainerSpec = { ...rest, Image: builtImage(descope(stack, Spec.Name)) }
      const spec = { ...Spec, TaskTemplate: { ...Spec.TaskTemplate, ContainerSpec } }
      try {
        session.request({ op: "service.update", name, version: Version.Index, spec, rollback: false })
      } catch (error) {
        // The next round tries again.
        if (error instanceof RequestError || error instanceof TimeoutError) break
        throw error
      }
      replaced.add(ServiceID)
      note(`Assumed: ${Spec.Name} works. A placeholder runs, because the simulation cannot run it: ${Status.Gap}`)
    }
  }
})
