// The problem that remains if no other applies: a service has been down for long, and no other problem says why.

import { earliest, fromRfc3339, type Instant, minutes, nanosToMillis } from "../../core/instant.ts"
import { minuteText } from "../../core/model/job-runs.ts"
import { describeHold, isRunOnce } from "../../core/model/labels/values/dependencies.ts"
import { hooksOf } from "../../core/model/labels/values/hooks.ts"
import type { Service } from "../../core/model/service.ts"
import { stackNameOf } from "../../core/model/stack.ts"
import type { Task } from "../../core/model/task.ts"
import { hasWorked } from "../../core/model/worked.ts"
import { hideSecrets } from "../../core/redaction/hide.ts"
import { shellWord } from "../../core/shell-word.ts"
import { type Reader, specOf } from "../../core/store/reader.ts"
import { createdAt, updatedAt } from "../../core/store/steady-time.ts"
import type { Work } from "../../core/work.ts"
import { asksForReplicas, isReady, shouldRun, startDueAt, wasReady } from "../../scheduler/condition/readiness.ts"
import { presentDeploy, revisionsOf } from "../../scheduler/orchestrator/revisions.ts"
import { isDesiredRunning, newestOf } from "../../scheduler/tasks.ts"
import { hostOf } from "../../scheduler/volumes/records.ts"
import { serviceNamed } from "../../scheduler/volumes/users.ts"
import { recordsOfService } from "../manager/history/records.ts"
import { releasesOf } from "../manager/stacks/records.ts"
import type { Problem } from "../protocol/problem.ts"
import { awaitedBy, depthOf } from "./dependencies.ts"
import { about, type ClusterFacts, clockStepsOf, ofService } from "./facts.ts"
import { healthCheckOf } from "./health-check.ts"
import { isSlowStart } from "./services.ts"
import { witnessesAmong } from "./witnesses.ts"

/** How long a service may be down, beyond the start period of its health check. */
const outage_ms_max = minutes(10)

/**
 * Adds the long outages of services that none of the `known` problems names. A mere warning does not cover the outage
 * of a service that used to run.
 */
export function* withLastingOutages(facts: ClusterFacts, known: ReadonlyArray<Problem>): Work<ReadonlyArray<Problem>> {
  const { reader } = facts
  const namedBy = (problems: ReadonlyArray<Problem>) => new Set(problems.flatMap(({ Services }) => Services))
  const named = { warning: namedBy(known), failure: namedBy(known.filter(({ Level }) => Level === "failure")) }

  const found: Array<readonly [Service, Problem]> = []
  for (const service of reader.all("services")) {
    yield
    const outage = named.failure.has(service.Spec.Name) ? undefined : outageOf(facts, service)
    if (outage && !named[outage.Level].has(service.Spec.Name)) found.push([service, outage])
  }

  // A service that only waits for another one joins its outage.
  const outages = new Map<string, Problem>()
  const depth = ({ Spec }: Service): number => depthOf(reader, Spec.Name)
  for (const [service, outage] of found.sort(([a], [b]) => depth(a) - depth(b))) {
    const [cause] = [...awaitedBy(reader, service)].flatMap((name) => outages.get(name) ?? [])
    if (cause === undefined) outages.set(service.Spec.Name, outage)
    else
      outages.set(cause.Subject.Name, {
        ...cause,
        ...(outage.Level === "failure" && { Level: "failure" }),
        Services: [...cause.Services, service.Spec.Name],
        Evidence: [...cause.Evidence, outage.Cause],
      })
  }
  return [
    ...known.filter((problem) => !(isSlowStart(problem) && outages.has(problem.Subject.Name))),
    ...outages.values(),
  ]
}

function outageOf({ reader, now }: ClusterFacts, service: Service): Problem | undefined {
  const { ID, Spec, AwaitsRelease } = service
  const tasks = reader.find("tasks", "service", ID)
  if (tasks.some(isReady) || AwaitsRelease || !shouldRun(reader, service)) return undefined

  const steps = clockStepsOf(reader)
  const wanted = tasks.filter(isDesiredRunning)
  const isInRestartDelay = (task: Task): boolean => now - steps < startDueAt(reader, task)
  if (wanted.length > 0 && wanted.every(isInRestartDelay)) return undefined

  const attempts = attemptsOf(reader, service, tasks)
  const since = Math.max(downSince(attempts), wantedSince(reader, service) - steps)
  const startPeriod = nanosToMillis(Spec.TaskTemplate.ContainerSpec?.Healthcheck?.StartPeriod ?? 0)
  // `since` can be NaN, because tasks that a client has listed may lack their times.
  if (Number.isNaN(since) || now - steps - since < outage_ms_max + startPeriod) return undefined

  const hasRun = attempts.some(({ unreadySince }) => unreadySince === undefined) || isInWorkingRelease(reader, service)
  const state = hasRun ? "has had no ready replica" : "has not become ready"
  const { Cause, ...rest } = obstacleOf(reader, service, newestOf(wanted))
  return {
    ...about("task", ofService(service), "unready"),
    ...rest,
    Level: hasRun ? "failure" : "warning",
    Cause: `${Spec.Name} ${state} since ${minuteText(since + steps)}: ${Cause}`,
  }
}

/** A period in which a task was ready, or was awaited in vain, in steady time. */
interface Attempt {
  /** When the task was due. Undefined if it was ready. */
  readonly unreadySince: Instant | undefined
  readonly until: Instant
}

/**
 * A service's attempts, from its tasks and its history. The history also has the tasks that were deleted. And it has
 * the time at which a task was given up, whereas a task on a lost node is written again when that node is back.
 */
function attemptsOf(reader: Reader, service: Service, tasks: ReadonlyArray<Task>): ReadonlyArray<Attempt> {
  const attempts = new Map<string, Attempt>()
  for (const record of recordsOfService(reader, service.Spec.Name, ["rollouts", "incidents"])) {
    const { Event } = record
    if (Event.Kind === "task" && Event.ServiceID === service.ID && Event.Stopped)
      attempts.set(Event.Stopped.ID, { unreadySince: Event.UnreadySince, until: createdAt(record) })
  }
  for (const task of tasks) {
    if (attempts.has(task.ID) && !isDesiredRunning(task)) continue
    const unreadySince = wasReady(task) ? undefined : startDueAt(reader, task)
    const isAwaited = unreadySince !== undefined && isDesiredRunning(task)
    attempts.set(task.ID, { unreadySince, until: isAwaited ? Number.POSITIVE_INFINITY : updatedAt(task) })
  }
  return [...attempts.values()]
}

/**
 * The time since which no task has been ready, although one was due. Neither a reboot nor another deploy resets it, so
 * they hide no outage.
 */
function downSince(attempts: ReadonlyArray<Attempt>): Instant {
  let lastReady = Number.NEGATIVE_INFINITY
  for (const { unreadySince, until } of attempts) if (unreadySince === undefined) lastReady = Math.max(lastReady, until)

  let firstDue: Instant | undefined
  for (const { unreadySince, until } of attempts) if (until > lastReady) firstDue = earliest(firstDue, unreadySince)
  return Math.max(lastReady, firstDue ?? lastReady)
}

const isInWorkingRelease = (reader: Reader, { Spec }: Service): boolean =>
  releasesOf(reader, stackNameOf(Spec) ?? "").some(
    (record) => hasWorked(record) && record.Services.some((spec) => spec.Name === Spec.Name && asksForReplicas(spec)),
  )

/**
 * The wall-clock time since which a service has been neither stopped nor scaled to 0, as far as its kept revisions
 * show.
 */
function wantedSince(reader: Reader, service: Service): Instant {
  const revisions = [...revisionsOf(reader, service.ID), { Spec: service.Spec, Deploy: presentDeploy(service) }]
  const lastPause = revisions.findLastIndex(({ Spec }) => !asksForReplicas(Spec))
  return fromRfc3339(revisions[lastPause + 1]?.Deploy.At ?? service.CreatedAt)
}

type Obstacle = Pick<Problem, "Cause" | "Advice" | "Witnesses" | "HealthCheck">

function obstacleOf(reader: Reader, service: Service, task: Task | undefined): Obstacle {
  if (service.Hold && !service.Hold.Serving) {
    const awaited = [...awaitedBy(reader, service)].flatMap((name) => serviceNamed(reader, name) ?? [])
    const atWork = awaited.flatMap(({ ID }) => reader.find("tasks", "service", ID))
    const hint = ". To end a migration that hangs, run 'drydock deploy --stop-migrations'"
    return {
      Cause: `it is ${describeHold(service.Hold)}`,
      Witnesses: witnessesAmong(reader, atWork),
      Advice: `read the log of what it waits for${awaited.some(({ Spec }) => isRunOnce(Spec)) ? hint : ""}`,
    }
  }

  const Advice = `see what happened to its tasks with 'drydock why ${shellWord(service.Spec.Name)}'`
  if (task === undefined) return { Cause: "it has no task", Advice }
  const host = hostOf(reader, task.NodeID)
  const { PreStart = [], PostStart = [] } = hooksOf(specOf(reader, task))
  const { State, Err } = task.Status
  if (Err) return { Cause: hideSecrets(Err), Advice }
  if (State === "starting")
    return {
      Cause: `its ${PostStart.length > 0 ? "post_start hook or its " : ""}health check has not succeeded on ${host}`,
      Witnesses: witnessesAmong(reader, [task]),
      ...healthCheckOf(reader, specOf(reader, task) ?? service.Spec.TaskTemplate),
      Advice: "find what its container waits for. If it is only slow, raise healthcheck.start_period",
    }
  if (State === "preparing" || (State === "ready" && PreStart.length > 0))
    return {
      Cause: `${host} is still pulling its image${PreStart.length > 0 ? ", running a pre_start step" : ""} or creating its container`,
      Advice: `check that ${host} reaches the registry, and the servers of its volumes`,
    }
  return { Cause: State === "running" ? `its task on ${host} is unhealthy` : `its task is still ${State}`, Advice }
}
