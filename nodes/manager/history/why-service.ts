import type { Instant } from "../../../core/instant.ts"
import { describeLastRun, describeNextRun, minuteText } from "../../../core/model/job-runs.ts"
import { describeHold } from "../../../core/model/labels/values/dependencies.ts"
import { hasTriggers } from "../../../core/model/labels/values/triggers.ts"
import type { Service } from "../../../core/model/service.ts"
import type { Task } from "../../../core/model/task.ts"
import type { VolumeRecord } from "../../../core/model/volume.ts"
import type { Reader } from "../../../core/store/reader.ts"
import { slotKey } from "../../../core/store/tables.ts"
import { each, type Work } from "../../../core/work.ts"
import { outlooks, stateOfRuns } from "../../../scheduler/condition/condition.ts"
import { conditionIn } from "../../../scheduler/condition/in-store.ts"
import { presentDeploy } from "../../../scheduler/orchestrator/revisions.ts"
import { isDesiredRunning, isOfIteration, newestOf } from "../../../scheduler/tasks.ts"
import { withoutData } from "../../../scheduler/volumes/left-data.ts"
import { keptDataOf } from "../../../scheduler/volumes/project-files/words.ts"
import type { Statement, WhyStatement } from "../../protocol/history.ts"
import type { Problem } from "../../protocol/problem.ts"
import { describeReason } from "./condition-words.ts"
import { pausedBy } from "./object-events.ts"
import { isOwnFailure, recordsOfService, showRecord } from "./records.ts"
import { decisionsAbout } from "./volume-events.ts"
import { problemStatements } from "./why-problems.ts"
import {
  abandonmentOf,
  creationOf,
  detail,
  hasCrashed,
  isWell,
  main,
  originOf,
  stateOf,
  stopByHandOf,
  taskName,
} from "./why-task.ts"
import { becauseFailed, describeDeploy } from "./words.ts"

/** The number of groups of tasks that are described. The rest are only counted. */
const groups_max = 6

const decisions_max = 3

/** The task that represents a slot: the newest that should run, or else the newest of all. */
export const currentTask = (slot: ReadonlyArray<Task>): Task | undefined =>
  newestOf(slot.filter(isDesiredRunning)) ?? newestOf(slot)

/**
 * A service's state and its problems, then its tasks by cause: those with problems first, then the latest incidents.
 */
export function* whyService(
  reader: Reader,
  service: Service,
  now: Instant,
  problems: ReadonlyArray<Problem>,
): Work<ReadonlyArray<WhyStatement>> {
  // The tasks of a job with triggers are not explained, because no deploy and no incident has caused them.
  const tasks = hasTriggers(service.Spec) ? [] : yield* slotsIn(reader, service)
  const groups = yield* groupByCause(reader, tasks)
  const statements = [
    ...(yield* summaryOf(reader, service, now)),
    ...problemStatements(problems.filter(({ Services }) => Services.includes(service.Spec.Name))),
    ...decisionsOf(reader, service),
    ...keptDataOf(reader, service)
      .slice(0, groups_max)
      .flatMap(({ Details = [], ...remark }) => [
        main(remark),
        ...Details.map((What) => detail({ What, Level: "info" })),
      ]),
  ]
  const isNew = ({ What, At }: Statement): boolean => !statements.some((said) => said.What === What && said.At === At)
  for (const group of groups.slice(0, groups_max)) {
    const [task] = group
    if (task === undefined) continue
    const problem = isWell(reader, task) ? [] : [stateOf(reader, task), ...abandonmentOf(reader, task)]
    const origin = [...originOf(reader, task, task.Cause, task.CreatedAt), ...stopByHandOf(reader, task)].filter(isNew)
    // A failure is described for one task, with its node and its count.
    const alike = isOwnFailure(task.Cause) ? group.slice(1) : []
    const creation = creationOf(
      reader,
      task,
      alike.length > 0 || group.length === 1 ? undefined : namesOf(reader, group),
    )
    const same: ReadonlyArray<Statement> =
      alike.length > 0 ? [{ What: `${namesOf(reader, alike)} failed in the same way`, Level: "warning" }] : []
    statements.push(main(creation), ...[...origin, ...problem, ...same].map(detail))
  }
  const more = groups.slice(groups_max).flat().length
  if (more > 0)
    statements.push(
      main({ What: `${more} more ${more === 1 ? "task has" : "tasks have"} other causes`, Level: "info" }),
    )
  const deploy = describeDeploy(service.Spec.Name, presentDeploy(service))
  return isNew(deploy) ? [...statements, main(deploy)] : statements
}

/** The latest decisions of users about a service's data, the latest first. */
export const decisionsOf = (reader: Reader, { Spec }: Service): ReadonlyArray<WhyStatement> =>
  decisionsAbout(reader, Spec.Name)
    .slice(-decisions_max)
    .toReversed()
    .map((record) => main(showRecord(reader, record)))

/** The current task of each slot. */
function* slotsIn(reader: Reader, service: Service): Work<ReadonlyArray<Task>> {
  const slots = new Map<string, Array<Task>>()
  yield* each(reader.find("tasks", "service", service.ID), (task) => {
    if (task.DesiredState === "remove" || !isOfIteration(task, service)) return
    const key = slotKey(task)
    const slot = slots.get(key)
    if (slot) slot.push(task)
    else slots.set(key, [task])
  })
  const tasks: Array<Task> = []
  yield* each(slots.values(), (slot) => {
    const current = currentTask(slot)
    if (current) tasks.push(current)
  })
  return tasks.sort((a, b) => (a.Slot ?? 0) - (b.Slot ?? 0))
}

/** The statements about a service as a whole: its condition, and an update that is under way, held or paused. */
export function* summaryOf(reader: Reader, service: Service, now: Instant): Work<ReadonlyArray<WhyStatement>> {
  if (hasTriggers(service.Spec)) return [summaryOfJob(service)]
  const left = leftVolumesOf(reader, service)
    .flatMap((record) => withoutData(reader, record))
    .find(({ Service }) => Service === service.Spec.Name)
  const condition = yield* conditionIn(reader, service, now, left?.Message)
  const { state, desired, running, completed, reasons, slots } = condition
  const [count, verb] = service.JobStatus || state === "completed" ? [completed, "complete"] : [running, "running"]
  const crashed = outlooks[state] === "well" ? undefined : slots.flatMap(({ failures }) => failures).find(hasCrashed)
  const summary: WhyStatement = {
    What: `${service.Spec.Name} has ${count} of ${desired} ${desired === 1 ? "task" : "tasks"} ${verb}`,
    ...(reasons[0]?.type === "no-eligible-node" && { Because: describeReason(reasons[0]) }),
    Level: count < desired || state === "degraded" ? "warning" : "info",
    Depth: 0,
    State: state,
    ...(crashed && { CrashedTask: crashed.ID }),
  }
  return [summary, ...updateOf(reader, service).map(main)]
}

function summaryOfJob(job: Service): WhyStatement {
  const { Current, Last } = job.Runs ?? {}
  const parts = [
    ...(Current ? [`running since ${minuteText(Current.StartedAt)}`] : []),
    describeLastRun(job) + (Last ? ` (${minuteText(Last.StartedAt)})` : ""),
    describeNextRun(job),
  ]
  const Level = Last?.Result === "failed" ? "warning" : "info"
  return { What: `job ${job.Spec.Name}: ${parts.join("; ")}`, Level, Depth: 0, State: stateOfRuns(job) }
}

/** The volumes whose data a task has left behind. With `slot`, only those that this slot mounts. */
export const leftVolumesOf = (reader: Reader, { Spec }: Service, slot?: number): ReadonlyArray<VolumeRecord> =>
  reader
    .find("volumes", "state", "left")
    .filter(({ Users }) =>
      Users.some(({ Service, Slot }) => Service === Spec.Name && (Slot ?? slot) === (slot ?? Slot)),
    )

function updateOf(reader: Reader, service: Service): ReadonlyArray<Statement> {
  const name = service.Spec.Name
  const state = service.UpdateStatus?.State
  if (service.Hold) {
    const What = `${service.Hold.Serving ? "the update of " : ""}${name} is ${describeHold(service.Hold)}`
    return [{ What, Level: state === "paused" ? "warning" : "info" }]
  }
  if (state === "updating") return [{ What: `an update of ${name} is in progress`, Level: "info" }]
  if (state === "rollback_started") return [{ What: `a rollback of ${name} is in progress`, Level: "info" }]
  if (state !== "paused" && state !== "rollback_paused") return []
  const record = recordsOfService(reader, name, ["deploys"]).findLast(
    ({ Event }) => Event.Kind === "service" && Event.ServiceID === service.ID && Event.Action === state,
  )
  if (record) return [showRecord(reader, record)]
  const What = `the ${state === "paused" ? "update" : "rollback"} of ${name} is paused`
  return [{ What, ...becauseFailed(pausedBy(reader, service).Failed), Level: "warning" }]
}

function* groupByCause(reader: Reader, tasks: ReadonlyArray<Task>): Work<ReadonlyArray<ReadonlyArray<Task>>> {
  const groups = new Map<string, Array<Task>>()
  for (const task of tasks) {
    const key = groupKey(reader, task)
    const group = groups.get(key)
    if (group) group.push(task)
    else groups.set(key, [task])
    yield
  }
  const rank = ([task]: ReadonlyArray<Task>): number => (task && isWell(reader, task) ? 1 : 0)
  const time = ([task]: ReadonlyArray<Task>): number => Date.parse(task?.CreatedAt ?? "")
  return [...groups.values()].sort((a, b) => rank(a) - rank(b) || time(b) - time(a))
}

function groupKey(reader: Reader, task: Task): string {
  const { Cause, StopCause, Status, CreatedAt } = task
  // Incidents at different times are different ones, even on one node.
  const cause = typeof Cause === "object" ? [Cause, CreatedAt] : Cause
  if (isWell(reader, task)) return JSON.stringify([cause])
  // Replicas in the same crash loop are one problem, wherever they run and whichever step each is at.
  if (isOwnFailure(Cause) && isDesiredRunning(task) && !Status.Err)
    return `${Cause.Type} ${Cause.ExitCode} ${Cause.Detail}`
  return JSON.stringify([cause, Status.State, Status.Err, StopCause])
}

/** Lists the names of tasks, as in "web.1", "web.1 and web.3", or "web.1, web.3 and 5 more". */
function namesOf(reader: Reader, tasks: ReadonlyArray<Task>): string {
  const named = tasks.slice(0, tasks.length > 3 ? 2 : 3).map((task) => taskName(reader, task))
  const parts = tasks.length > 3 ? [...named, `${tasks.length - 2} more`] : named
  return parts.length === 1 ? parts.join("") : `${parts.slice(0, -1).join(", ")} and ${parts.at(-1)}`
}
