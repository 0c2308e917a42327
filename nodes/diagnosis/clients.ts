// The clients of a service that is down. Their crashes are a consequence of its problem, and no problems of their own.

import { type Instant, minutes } from "../../core/instant.ts"
import { isRunOnce } from "../../core/model/labels/values/dependencies.ts"
import type { Service } from "../../core/model/service.ts"
import type { Task } from "../../core/model/task.ts"
import type { Reader } from "../../core/store/reader.ts"
import { createdAt, updatedAt } from "../../core/store/steady-time.ts"
import { each, type Work } from "../../core/work.ts"
import { isReady } from "../../scheduler/condition/readiness.ts"
import { hasEndedByItself } from "../../scheduler/condition/slot.ts"
import { restartDelayOf } from "../../scheduler/orchestrator/restart-policy.ts"
import { isDesiredRunning, newestOf } from "../../scheduler/tasks.ts"
import { recordsOfService } from "../manager/history/records.ts"
import { describeHealthCheck, type Problem } from "../protocol/problem.ts"
import { about, type ClusterFacts, isOutOfAction, ofService } from "./facts.ts"
import { failsMeanwhile } from "./outages.ts"
import { notice_ms_max, serversOf } from "./server-outages.ts"
import { incidentOf, mayLackServer } from "./task-end.ts"

const working_ms_min = minutes(1)

/** A problem that follows from that of `server`. */
interface Link {
  readonly server: Service
  readonly cause: Problem
  readonly task: Task
}

/** Merges the crashes of clients into the problem of the service that they need, or into the cause of that one. */
export function* withoutClients(facts: ClusterFacts, problems: ReadonlyArray<Problem>): Work<ReadonlyArray<Problem>> {
  const causes = new Map<string, Problem>()
  for (const problem of problems.filter(({ Level }) => Level === "failure").reverse())
    for (const name of problem.Services) causes.set(name, problem)
  const links = new Map<Problem, Link>()
  yield* each(problems, (problem) => {
    const link = linkOf(facts, problem, causes)
    if (link) links.set(problem, link)
  })

  const merged = new Map(problems.map((problem) => [problem, problem]))
  for (const [client, link] of links) {
    const root = rootOf(client, links)
    if (root === client) continue
    merged.set(root, withClient(merged.get(root) ?? root, client, link))
    merged.delete(client)
  }
  return [...merged.values()]
}

/**
 * The problem at the end of a chain of clients. Services that need each other keep their own problems, so the chain ends
 * at the first of those.
 */
function rootOf(client: Problem, links: ReadonlyMap<Problem, Link>): Problem {
  const seen = new Set<Problem>()
  let problem = client
  for (let link = links.get(problem); link && !seen.has(problem); link = links.get(problem)) {
    seen.add(problem)
    problem = link.cause
  }
  return problem
}

function withClient(root: Problem, client: Problem, { server, task }: Link): Problem {
  const { Subject, Cause, CrashedTask, HealthCheck } = client
  const own = [
    `${Cause}. It needs ${server.Spec.Name}`,
    ...(HealthCheck === undefined ? [] : [describeHealthCheck(HealthCheck)]),
  ]
  // Only the client's log can show that it has a fault of its own. The log of a server that has crashed takes its place.
  const witness = !root.CrashedTask &&
    CrashedTask && { Service: Subject.Name, Task: CrashedTask, Since: task.CreatedAt }
  return {
    ...root,
    Services: [...new Set([...root.Services, Subject.Name])],
    Evidence: [...root.Evidence.filter((line) => line !== failsMeanwhile(Subject.Name)), ...own],
    ...(witness && { Witnesses: [...(root.Witnesses ?? []), witness] }),
  }
}

function linkOf(facts: ClusterFacts, problem: Problem, causes: ReadonlyMap<string, Problem>): Link | undefined {
  const { reader } = facts
  const client = reader.get("services", problem.Subject.ID)
  if (client === undefined || problem.ID !== about("task", ofService(client)).ID) return undefined
  const task = newestOf(reader.find("tasks", "service", client.ID).filter(hasEndedByItself))
  if (task === undefined || !mayLackServer(incidentOf(reader, task))) return undefined

  for (const server of serversOf(reader, client)) {
    const cause = causes.get(server.Spec.Name)
    if (cause === undefined || !isDown(facts, server, cause)) continue
    // A client that was failing before has a fault of its own.
    const downSince = failingSince(reader, server) ?? updatedAt(server)
    const failedBefore = (failingSince(reader, client) ?? downSince) < downSince - notice_ms_max
    if (!failedBefore) return { server, cause, task }
  }
  return undefined
}

/** Whether a service serves no requests. A single replica that crashes counts also between two crashes. */
function isDown(facts: ClusterFacts, { ID, Spec, JobStatus, UpdateStatus }: Service, cause: Problem): boolean {
  if (JobStatus || isRunOnce(Spec) || cause.MayStillServe) return false
  const wanted = facts.reader.find("tasks", "service", ID).filter(isDesiredRunning)
  // In a paused update, the old task may serve.
  const isCrashing = cause.Kind === "task" && cause.Subject.ID === ID && UpdateStatus?.State !== "paused"
  if (isCrashing && wanted.length === 1) return true
  return !wanted.some((task) => isReady(task) && !isOutOfAction(facts, task.NodeID ?? ""))
}

/** When a service's last series of incidents began, in steady time. A task that has worked for a while ends a series. */
function failingSince(reader: Reader, { Spec }: Service): Instant | undefined {
  const pause_ms = restartDelayOf(Spec.TaskTemplate) + working_ms_min
  let since: Instant | undefined
  let last = Number.NEGATIVE_INFINITY
  for (const record of recordsOfService(reader, Spec.Name, ["incidents"])) {
    const { Event } = record
    // A task that was never ready has failed since it was due.
    const began = (Event.Kind === "task" ? Event.UnreadySince : undefined) ?? createdAt(record)
    if (began - last > pause_ms) since = began
    last = createdAt(record)
  }
  return since
}
