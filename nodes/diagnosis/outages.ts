import { isCheck } from "../../core/model/check.ts"
import { dependenciesOf, isRunOnce } from "../../core/model/labels/values/dependencies.ts"
import { isStopped } from "../../core/model/lifecycle.ts"
import type { Service } from "../../core/model/service.ts"
import { stackNameOf } from "../../core/model/stack.ts"
import type { Reader } from "../../core/store/reader.ts"
import { each, type Work } from "../../core/work.ts"
import { hasCompleted } from "../../scheduler/condition/slot.ts"
import { isDesiredRunning } from "../../scheduler/tasks.ts"
import { serviceNamed } from "../../scheduler/volumes/users.ts"
import { releasesOf } from "../manager/stacks/records.ts"
import type { Problem } from "../protocol/problem.ts"
import { callsOf } from "./calls.ts"
import { about, ofService } from "./facts.ts"

/**
 * Finds the services that are down behind failing checks and crashes. A service without a running task is no problem
 * while it merely starts, or if somebody has stopped it. It becomes one when a check fails, or a service that needs it
 * crashes. It needs those in its `depends_on`, those that it calls if they are meant to run, and any service of its
 * stack that is being rolled back.
 */
export function* outagesBehind(reader: Reader, known: ReadonlyArray<Problem>): Work<ReadonlyArray<Problem>> {
  const explained = new Set(known.flatMap(({ Level, Services }) => (Level === "failure" ? Services : [])))
  const outages: Array<Problem> = []

  yield* each(known, ({ Kind, CrashedTask, Subject }) => {
    const victim = CrashedTask !== undefined || Kind === "check" ? reader.get("services", Subject.ID) : undefined
    for (const service of victim ? neededBy(reader, victim) : []) {
      if (explained.has(service.Spec.Name) || !isDown(reader, service)) continue
      explained.add(service.Spec.Name)
      const [reason, Advice] = reasonOf(reader, service)
      outages.push({
        ...about("task", ofService(service), outage),
        Cause: `${service.Spec.Name} is down: ${reason}`,
        Evidence: [failsMeanwhile(Subject.Name)],
        Advice,
      })
    }
  })
  return outages
}

export const failsMeanwhile = (service: string): string => `${service} fails meanwhile`

const outage = "outage"

export const isOutage = ({ ID }: Problem): boolean => ID.endsWith(` ${outage}`)

function neededBy(reader: Reader, victim: Service): ReadonlyArray<Service> {
  const { Spec } = victim
  const required = dependenciesOf(Spec).filter(({ Optional }) => !Optional)
  const stack = stackNameOf(Spec)
  const neighbours = stack === undefined ? [] : reader.find("services", "stack", stack)
  if (isCheck(Spec)) return neighbours.filter((service) => isMeantToRun(reader, service))
  return [
    ...required.flatMap(({ Service }) => serviceNamed(reader, Service) ?? []),
    ...callsOf(reader, victim).flatMap(({ service }) => (isMeantToRun(reader, service) ? [service] : [])),
    ...neighbours.filter((service) => isRollingBack(reader, service)),
  ]
}

/** Whether a service is meant to run according to the user's file, as the last release has it. */
function isMeantToRun(reader: Reader, { Spec }: Service): boolean {
  const released = releasesOf(reader, stackNameOf(Spec) ?? "")
    .at(-1)
    ?.Services.find(({ Name }) => Name === Spec.Name)
  return (
    released !== undefined && !isCheck(released) && !isStopped(released) && released.Mode?.Replicated?.Replicas !== 0
  )
}

/**
 * Whether a service has no running task. One that waits for others does not count, because it is part of their problem.
 */
function isDown(reader: Reader, { ID, Spec, JobStatus, Hold }: Service): boolean {
  if (JobStatus || isRunOnce(Spec) || (Hold && !isStopped(Spec))) return false
  return !reader
    .find("tasks", "service", ID)
    .some((task) => (task.Status.State === "running" && isDesiredRunning(task)) || hasCompleted(Spec, task))
}

function isRollingBack(reader: Reader, { Spec, UpdateStatus }: Service): boolean {
  if (UpdateStatus?.State !== "updating") return UpdateStatus?.State === "rollback_started"
  const release = releasesOf(reader, stackNameOf(Spec) ?? "").at(-1)?.Release
  return release?.Action === "rollback" && release.Outcome?.State === "deploying" && release.Updated.includes(Spec.Name)
}

function reasonOf(reader: Reader, service: Service): readonly [reason: string, advice: string] {
  const { Spec, UpdateStatus } = service
  if (isStopped(Spec)) return ["it was stopped", "start it again"]
  if (Spec.Mode?.Replicated?.Replicas === 0) return ["it is scaled to 0", "scale it up again"]
  const wait = "wait until its task runs"
  if (isRollingBack(reader, service)) return ["its update is being rolled back", wait]
  return [UpdateStatus?.State === "updating" ? "it is being updated" : "its task is still starting", wait]
}
