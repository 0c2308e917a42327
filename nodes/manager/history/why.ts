import * as Result from "effect/Result"
import { type Answer, refuse } from "../../../core/errors.ts"
import type { Instant } from "../../../core/instant.ts"
import type { HistoryEvent, HistoryRecord } from "../../../core/model/history.ts"
import { type Node, nodeName } from "../../../core/model/node.ts"
import { isTerminal } from "../../../core/model/task.ts"
import type { Reader } from "../../../core/store/reader.ts"
import { slotKey } from "../../../core/store/tables.ts"
import type { Work } from "../../../core/work.ts"
import { isDesiredRunning } from "../../../scheduler/tasks.ts"
import { diagnose } from "../../diagnosis/diagnose.ts"
import type { ClusterFacts } from "../../diagnosis/facts.ts"
import type { ShownEvent, Why, WhyStatement } from "../../protocol/history.ts"
import type { Problem } from "../../protocol/problem.ts"
import { byName, resolve } from "../controlapi/resolve.ts"
import { foldRepeats, recordsOfService, showRun } from "./records.ts"
import { problemStatements } from "./why-problems.ts"
import { currentTask, leftVolumesOf, whyService } from "./why-service.ts"
import { whyStack } from "./why-stack.ts"
import { detail, isWell, main, whyTask } from "./why-task.ts"

/** The number of earlier events that are listed for a slot, a node, or something that was removed. */
const events_max = 8

type Problems = ReadonlyArray<Problem>
type Statements = ReadonlyArray<WhyStatement>

/**
 * GET /drydock/why/NAME. A name is that of a service, a stack or a node, a task as `docker service ps` or `docker ps`
 * shows it, or an ID or its beginning. What was removed is looked up in the history. Without a name, the answer has all
 * problems of the cluster.
 */
export function* why(facts: ClusterFacts, name?: string): Work<Answer<Why>> {
  const problems = yield* diagnose({
    ...facts,
    asked: name === undefined ? undefined : servicesNamed(facts.reader, name),
  })
  if (name === undefined) return Result.succeed({ Statements: problemStatements(problems), Problems: problems })

  // A failed assertion of the whole cluster is listed in every answer, because it may have affected anything.
  const bugs = problems.filter(({ Kind, Subject }) => Kind === "assertion" && Subject.Kind === "cluster")
  return Result.map(yield* statementsAbout(facts, name, problems), (own) => {
    const Statements = [...own, ...problemStatements(bugs)]
    const stated = new Set(Statements.map(({ Problem }) => Problem))
    return { Statements, Problems: problems.filter(({ ID }) => stated.has(ID)) }
  })
}

/** The names of the services that a question is about. Undefined if it is about none, as for a node. */
function servicesNamed(reader: Reader, name: string): ReadonlyArray<string> | undefined {
  const [serviceOfSlot = ""] = name.split(".")
  const named = [...byName(reader, "services", serviceOfSlot), ...reader.find("services", "stack", name)]
  if (named.length > 0) return named.map(({ Spec }) => Spec.Name)
  const byId =
    byName(reader, "nodes", name).length > 0 ? undefined : Result.getOrUndefined(resolve(reader, "services", name))
  return byId && [byId.Spec.Name]
}

function* statementsAbout({ reader, now }: ClusterFacts, name: string, problems: Problems): Work<Answer<Statements>> {
  const [service] = byName(reader, "services", name)
  const named = [
    ...(service ? yield* whyService(reader, service, now, problems) : []),
    ...(yield* whyStack(reader, name, now, problems)),
    ...byName(reader, "nodes", name).flatMap((node) => whyNode(reader, node, problems)),
  ]
  if (named.length > 0) return Result.succeed(named)
  const slot = whySlot(reader, name, problems)
  if (slot.length > 0) return Result.succeed(slot)
  // A name takes precedence over the beginning of an ID, even if it is the name of something that was removed.
  const removed = whyGone(reader, name, (event) => namesIn(event).includes(name))
  if (removed.length > 0) return Result.succeed(removed)
  // A container's name is its slot's name followed by its task's ID.
  const id = /\.([0-9a-z]{25})$/.exec(name)?.[1] ?? name
  const found = yield* whyId(reader, id, now, problems)
  if (!isNotFound(found)) return found
  const hasId = (event: HistoryEvent): boolean => idsIn(event).some((one) => one.startsWith(id))
  const byId = id.length < idLength_min ? [] : whyGone(reader, name, hasId)
  return byId.length > 0 ? Result.succeed(byId) : refuse(404, `no such service, task or node: ${name}`)
}

/** Whether an answer is a 404. An ambiguous ID is an error of its own, which ends the search. */
const isNotFound = (answer: Answer<unknown>): boolean => Result.isFailure(answer) && answer.failure.status === 404

function* whyId(reader: Reader, id: string, now: Instant, problems: Problems): Work<Answer<Statements>> {
  const service = resolve(reader, "services", id)
  if (Result.isSuccess(service)) return Result.succeed(yield* whyService(reader, service.success, now, problems))
  if (!isNotFound(service)) return Result.fail(service.failure)
  const node = Result.map(resolve(reader, "nodes", id), (found) => whyNode(reader, found, problems))
  return isNotFound(node) ? Result.map(resolve(reader, "tasks", id), (task) => whyTask(reader, task)) : node
}

/** The history of something that was removed. Empty if there is none. */
function whyGone(reader: Reader, name: string, isAbout: (event: HistoryEvent) => boolean): Statements {
  const events = latest(reader, recordsAbout(reader, isAbout)).map(main)
  return events.length === 0 ? [] : [main({ What: `${name} does not exist any more`, Level: "info" }), ...events]
}

/** The shortest beginning of an ID that finds something that was removed. A shorter one would match several. */
const idLength_min = 6

function namesIn(event: HistoryEvent): ReadonlyArray<string> {
  if (event.Kind === "task") return [event.Task]
  if (event.Kind === "rebalance") return []
  if (event.Kind === "volume") return event.Services
  return ["Service" in event ? event.Service : event.Node]
}

function idsIn(event: HistoryEvent): ReadonlyArray<string> {
  if (event.Kind === "task") return [event.Stopped?.ID ?? "", event.Created?.ID ?? ""]
  if (event.Kind === "rebalance") return []
  return ["ServiceID" in event ? event.ServiceID : event.NodeID]
}

const recordsAbout = (reader: Reader, isAbout: (event: HistoryEvent) => boolean): ReadonlyArray<HistoryRecord> =>
  [...reader.all("history")].filter(({ Event }) => isAbout(Event))

/** The last of these records in words, the latest first. */
const latest = (reader: Reader, records: ReadonlyArray<HistoryRecord>): ReadonlyArray<ShownEvent> =>
  foldRepeats(records)
    .slice(-events_max)
    .toReversed()
    .map((run) => showRun(reader, run))

/** Explains a slot such as "web.2" or "agent.worker1": its present task, and what happened there before. */
function whySlot(reader: Reader, name: string, problems: Problems): Statements {
  // The name is split at its first dot, because the name of a service has none.
  const [, serviceName = "", place = ""] = /^([^.]+)\.(.+)$/.exec(name) ?? []
  const [service] = byName(reader, "services", serviceName)
  if (service === undefined) return []
  const [node = reader.get("nodes", place)] = byName(reader, "nodes", place)
  const slots = [...(/^\d+$/.test(place) ? [{ Slot: Number(place) }] : []), ...(node ? [{ NodeID: node.ID }] : [])]
  const task = currentTask(
    slots.flatMap((slot) => reader.find("tasks", "slot", slotKey({ ServiceID: service.ID, ...slot }))),
  )
  if (task === undefined) return []
  const records = recordsOfService(reader, serviceName, ["deploys", "incidents", "rollouts"]).filter(
    ({ Event }) => Event.Kind === "deploy" || (Event.Kind === "task" && Event.Task === name),
  )
  const earlier = foldRepeats(records).filter(
    ({ last: { Event } }) => Event.Kind === "task" && Event.ServiceID === service.ID && !idsIn(Event).includes(task.ID),
  )
  const before = earlier
    .slice(-events_max)
    .toReversed()
    .map((run) => detail(showRun(reader, run)))

  // A healthy replica gets its service's problems only if its slot has a revived container, or has left data behind.
  const left = leftVolumesOf(reader, service, task.Slot).map(({ ID }) => ID)
  const hasRevived = reader.find("tasks", "slot", slotKey(task)).some(({ Status }) => Status.Revived?.IsRunning)
  const own = problems.filter(
    ({ Services, Subject }) =>
      Services.includes(serviceName) && (!isWell(reader, task) || hasRevived || left.includes(Subject.ID)),
  )
  return [
    ...whyTask(reader, task),
    ...problemStatements(own),
    ...(before.length === 0 ? [] : [main({ What: "Earlier:", Level: "info" }), ...before]),
  ]
}

/** A node's state, its latest events, and the tasks that it has lost. */
function whyNode(reader: Reader, node: Node, problems: Problems): Statements {
  const name = nodeName(node)
  const { State, Message } = node.Status
  const { Availability, Role } = node.Spec
  const count = reader
    .find("tasks", "node", node.ID)
    .filter((task) => isDesiredRunning(task) && !isTerminal(task.Status.State)).length
  const availability = { active: "active", pause: "paused", drain: "drained" }[Availability]
  const why = State === "unknown" && Message ? `: ${Message}` : ""
  const What = `${name} is a ${Role} that is ${State} and ${availability}, with ${count} ${count === 1 ? "task" : "tasks"}${why}`
  const own = recordsAbout(reader, (event) => "NodeID" in event && event.NodeID === node.ID)
  const tasks = recordsAbout(
    reader,
    (event) => event.Kind === "task" && typeof event.Cause === "object" && event.Cause.Node === name,
  )
  const events = [...latest(reader, own), ...latest(reader, tasks)].sort((a, b) => b.Number - a.Number)
  return [
    main({ What, Level: State === "ready" ? "info" : "warning" }),
    ...problemStatements(problems.filter(({ Subject, Nodes }) => Subject.ID === node.ID || Nodes?.includes(node.ID))),
    ...events.map(main),
  ]
}
