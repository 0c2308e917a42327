// Warnings about services that run now, but have lately lost tasks or processes.

import { counted } from "../../core/counted.ts"
import { fromRfc3339, type Instant, minutes } from "../../core/instant.ts"
import type { TaskEvent } from "../../core/model/history.ts"
import { minuteText } from "../../core/model/job-runs.ts"
import type { Service } from "../../core/model/service.ts"
import type { Task } from "../../core/model/task.ts"
import type { Reader } from "../../core/store/reader.ts"
import { createdAt } from "../../core/store/steady-time.ts"
import { scan, type Work } from "../../core/work.ts"
import { shouldRun } from "../../scheduler/condition/readiness.ts"
import { hasServingVersion } from "../../scheduler/current-task.ts"
import { presentDeploy } from "../../scheduler/orchestrator/revisions.ts"
import { isDesiredRunning } from "../../scheduler/tasks.ts"
import { hostOf } from "../../scheduler/volumes/records.ts"
import { recordsOfService } from "../manager/history/records.ts"
import type { Problem } from "../protocol/problem.ts"
import { about, type ClusterFacts, clockStepsOf, ofService } from "./facts.ts"
import { coincideWithOutage, outageAt, outagesOfServers, window_ms } from "./server-outages.ts"
import { describeEnd, mayLackServer } from "./task-end.ts"

const crashes_min = 3

/**
 * Crashes within this time count as one, because replicas that crash together have one cause, which their first
 * restarts share.
 */
const burst_ms = minutes(1)

/**
 * Warnings about services that have crashed repeatedly in the last hour, but recover too quickly for any one crash to
 * be reported. A service that fails now is skipped, because it has its own problem. Crashes during the outage of a
 * server do not count.
 */
export function* repeatedCrashes(facts: ClusterFacts, known: ReadonlyArray<Problem>): Work<ReadonlyArray<Problem>> {
  const { reader } = facts
  const failing = new Set(known.flatMap(({ Level, Subject }) => (Level === "failure" ? Subject.ID : [])))
  const now = facts.now - clockStepsOf(reader)
  const problems: Array<Problem> = []
  for (const service of reader.all("services")) {
    yield
    const incidents = reader.find("history", "group", `incidents ${service.Spec.Name}`)
    if (incidents.length < crashes_min || failing.has(service.ID)) continue
    yield incidents.length

    const recent = crashesOf(reader, service).filter(({ at }) => now - at < window_ms)
    const outages = recent.length < crashes_min ? [] : outagesOfServers(facts, service)
    const crashes = recent.filter(
      ({ at, event: { Cause } }) => !(typeof Cause === "object" && mayLackServer(Cause) && outageAt(outages, at)),
    )
    const count = countBursts(crashes.map(({ at }) => at))
    const last = crashes.at(-1)?.event
    if (count < crashes_min || typeof last?.Cause !== "object") continue
    if (count < replicaCountOf(reader, service) || !shouldRun(reader, service)) continue
    const times = crashes.map(({ at }) => at)
    if (mayLackServer(last.Cause) && coincideWithOutage(facts, service, times)) continue

    const end = describeEnd(reader, service, last.Cause, reader.get("tasks", last.Stopped?.ID ?? ""), true)
    problems.push({
      ...about("task", ofService(service), "crashes"),
      ...end,
      Level: "warning",
      Cause: `${service.Spec.Name} has crashed ${counted(count, "time")} in the last hour. The last time, ${end.Cause}`,
    })
  }
  return problems
}

/** The crashes of a service's present version, oldest first, in steady time. */
function crashesOf(
  reader: Reader,
  service: Service,
): ReadonlyArray<{ readonly at: Instant; readonly event: TaskEvent }> {
  const { Revision, TasksRevision = Revision } = presentDeploy(service)
  const records = recordsOfService(reader, service.Spec.Name, ["deploys", "incidents"])
  const start = records.findLastIndex(({ Event }) => Event.Kind === "deploy" && Event.Deploy.Revision === TasksRevision)

  return records.slice(start + 1).flatMap((record) => {
    const event = record.Event
    if (event.Kind !== "task" || event.ServiceID !== service.ID || !isCrash(event)) return []
    // Tasks of the previous version may crash while they are being replaced.
    const task = reader.get("tasks", event.Stopped?.ID ?? "")
    return task && !hasServingVersion(service, task) ? [] : { at: createdAt(record), event }
  })
}

function isCrash({ Cause, Stopped, WasStopped }: TaskEvent): boolean {
  if (typeof Cause !== "object" || Stopped === undefined) return false
  if (Cause.Type === "exit") return Cause.ExitCode !== 0 && !WasStopped
  return Cause.Type === "out-of-memory" || Cause.Type === "unhealthy"
}

function countBursts(times: ReadonlyArray<Instant>): number {
  let count = 0
  let start = Number.NEGATIVE_INFINITY
  for (const at of times) {
    if (at - start < burst_ms) continue
    count++
    start = at
  }
  return count
}

const replicaCountOf = (reader: Reader, { ID, Spec }: Service): number =>
  Spec.Mode?.Replicated?.Replicas ?? reader.find("tasks", "service", ID).filter(isDesiredRunning).length

/**
 * A warning if, in the last hour, the kernel has killed a process of a container that keeps running, such as a worker
 * of gunicorn or PHP-FPM.
 */
export function* killedProcesses({ reader, now }: ClusterFacts, service: Service): Work<ReadonlyArray<Problem>> {
  let last: { readonly task: Task; readonly at: Instant } | undefined
  yield* scan(reader.find("tasks", "service", service.ID), (task) => {
    const { State, OutOfMemoryAt } = task.Status
    if (OutOfMemoryAt === undefined || (State !== "running" && State !== "starting") || !isDesiredRunning(task)) return
    const at = fromRfc3339(OutOfMemoryAt)
    if (at > (last?.at ?? now - window_ms)) last = { task, at }
  })
  if (last === undefined) return []

  const incident = { Type: "out-of-memory", Node: hostOf(reader, last.task.NodeID) } as const
  const { Cause, Advice } = describeEnd(reader, service, incident, last.task)
  return [
    {
      ...about("task", ofService(service), killedProcess),
      Level: "warning",
      Cause: `a process of ${service.Spec.Name} was killed: ${Cause}`,
      Evidence: [`that was last seen at ${minuteText(last.at)}. Its container keeps running`],
      Advice,
    },
  ]
}

const killedProcess = "killed process"

/**
 * Adds to a failing check's evidence the out-of-memory kills in the services whose logs may explain it, because the
 * check is the alert that gets read.
 */
export function withKilledProcesses(check: Problem, known: ReadonlyArray<Problem>): Problem {
  const isWitness = (name: string): boolean => check.Witnesses?.some(({ Service }) => Service === name) ?? false
  const kills = known.filter(({ ID, Subject }) => ID.endsWith(` ${killedProcess}`) && isWitness(Subject.Name))
  return { ...check, Evidence: [...kills.map(({ Cause }) => Cause), ...check.Evidence] }
}
