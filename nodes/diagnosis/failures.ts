import { checkKindOf } from "../../core/model/check.ts"
import type { Incident } from "../../core/model/history.ts"
import { noRetryLabel } from "../../core/model/labels/project-labels.ts"
import { type Node, nodeName } from "../../core/model/node.ts"
import type { Service } from "../../core/model/service.ts"
import type { Task } from "../../core/model/task.ts"
import { updatedAt } from "../../core/store/steady-time.ts"
import type { Work } from "../../core/work.ts"
import type { ServiceCondition } from "../../scheduler/condition/condition.ts"
import { wasInterrupted } from "../../scheduler/condition/slot.ts"
import { nodesWithData } from "../../scheduler/data/whereabouts.ts"
import { acceptsNode } from "../../scheduler/volumes/users.ts"
import { isOwnFailure, recordsOfService } from "../manager/history/records.ts"
import type { Problem } from "../protocol/problem.ts"
import { blameFor } from "./blame.ts"
import { repairedBy } from "./commands.ts"
import { knownErrorOf } from "./engine-errors.ts"
import { about, type ClusterFacts, isOpen, ofNode, ofService } from "./facts.ts"
import { lastChangeOf, withRollback } from "./rollback.ts"
import { outageAt, outagesOfServers } from "./server-outages.ts"
import { describeEnd, incidentOf, mayLackServer, pointOf, signalCodes } from "./task-end.ts"

/** How a service suffers from tasks that have ended. `task` is absent if the cluster no longer keeps it. */
interface Failure {
  readonly state: "paused" | "given up" | "repeated" | "first"
  readonly task: Task | undefined
  readonly incident: Incident | undefined
}

/**
 * The problem of a service whose tasks crash, cannot be created or are not restarted, or whose update has stopped for
 * that reason.
 */
export function* failingService(
  facts: ClusterFacts,
  service: Service,
  condition: ServiceCondition<Task>,
): Work<ReadonlyArray<Problem>> {
  const failure = failureOf(facts, service, condition)
  if (failure === undefined) return []
  const { state, task, incident } = failure
  const heading = about("task", ofService(service))
  const symptom = symptomOf(service, state)
  if (incident === undefined) {
    const Cause = `${symptom}: ${service.UpdateStatus?.Message ?? "a task has failed"}`
    return [{ ...heading, Cause, Advice: "deploy it again. Or roll it back" }]
  }

  const outage =
    task && mayLackServer(incident) ? outageAt(outagesOfServers(facts, service), updatedAt(task)) : undefined
  const isOver = outage !== undefined && outage.until < Number.POSITIVE_INFINITY
  const runsAgain = condition.running >= condition.desired
  if (isOver && runsAgain && state !== "paused") return []

  const isOwnLoop = outage === undefined && hasCrashLoop(condition)
  const ending = describeEnd(facts.reader, service, incident, task, isOwnLoop)
  const end = state === "given up" ? { ...ending, Advice: withPolicyAdvice(service, incident, ending.Advice) } : ending
  const blame = isOwnFailure(incident) ? blameFor(facts.reader, service, incident, task) : undefined
  const node = facts.reader.get("nodes", task?.NodeID ?? "")
  if (blame === "host" && node) return [brokenEngine(node, incident, { service, state, evidence: end.Evidence })]

  const problem: Problem = {
    ...heading,
    ...end,
    Cause: `${symptom}: ${end.Cause}`,
    Evidence: [
      ...(state === "given up" ? ["its restart policy allows no further attempt"] : []),
      ...end.Evidence,
      ...(isOver ? [`it needs ${outage.server}, which was not ready at that time`] : []),
      ...lastChangeOf(facts, service),
    ],
  }

  if (checkKindOf(service.Spec) === "watching" && task?.Status.State === "complete" && isOwnFailure(incident)) {
    const Advice =
      "a check with a healthcheck has to keep running, so if this is a script, set healthcheck.disable: true"
    return [{ ...problem, Advice }]
  }
  if (state === "given up" && mayStartAgain(facts, service, incident, isOver)) {
    const advice = "start it again. Then make that automatic with restart_policy.condition: any and no max_attempts"
    return [{ ...problem, ...repairedBy(advice, { Type: "restart-service", Service: service.Spec.Name }) }]
  }
  if (blame === undefined || blame === "host") return [problem]
  if (blame === "unknown")
    return [{ ...problem, Advice: `${end.Advice}. If it names none, restart Docker on ${incident.Node ?? "its node"}` }]

  const undoable = yield* withRollback(facts, service, blame, problem)
  if (undoable.Repair || !isOver || state === "given up") return [undoable]
  const Advice = `wait for its restart, because ${outage.server} is ready now`
  return [{ ...problem, Advice: state === "paused" ? `${Advice}. If its update stays paused, deploy again` : Advice }]
}

/** Whether a replica has crashed twice in a row. */
const hasCrashLoop = ({ slots }: ServiceCondition<Task>): boolean =>
  slots.some(({ failures }) => failures.length > 1 && !failures.slice(0, 2).some(wasInterrupted))

/** Names the limit that keeps a service down. A single crash is enough to reach it, so the program may well be correct. */
function withPolicyAdvice({ Spec, JobStatus }: Service, { ExitCode }: Incident, advice: string): string {
  const { Condition, MaxAttempts } = Spec.TaskTemplate.RestartPolicy ?? {}
  if (JobStatus || ExitCode === 0) return advice
  if (Condition === "none")
    return `if it should outlive a crash, set restart_policy.condition to any. Otherwise ${advice}`
  if (Spec.Labels?.[noRetryLabel])
    return `if it should outlive a crash, replace restart: "no" with restart: always. Otherwise ${advice}`
  return MaxAttempts
    ? `remove restart_policy.max_attempts, which is ${MaxAttempts}. If it keeps failing, ${advice}`
    : advice
}

interface Victim {
  readonly service: Service
  readonly state: Failure["state"]
  readonly evidence: ReadonlyArray<string>
}

/**
 * The problem of an engine that cannot start tasks. Every version of the service would fail there, so no rollback is
 * offered.
 */
function brokenEngine(node: Node, { Detail = "" }: Incident, { service, state, evidence }: Victim): Problem {
  const host = nodeName(node)
  const advice = knownErrorOf(Detail)?.advice(host) ?? `restart Docker on ${host}, because the same task has run before`
  const needsDeploy = state === "paused" || state === "given up"
  return {
    ...about("node", ofNode(node), "engine"),
    Cause: `the Docker engine of ${host} cannot start tasks: ${pointOf(Detail)}`,
    Evidence: [symptomOf(service, state), ...evidence],
    Services: [service.Spec.Name],
    Advice: needsDeploy ? `${advice}. Then deploy again` : advice,
  }
}

function failureOf({ reader }: ClusterFacts, service: Service, condition: ServiceCondition<Task>): Failure | undefined {
  const { reasons } = condition
  const tasksOf = (type: "failing" | "crash-loop" | "given-up"): ReadonlyArray<Task> =>
    reasons.flatMap((reason) => (reason.type === type && "tasks" in reason ? reason.tasks : []))
  const of = (state: Failure["state"], task: Task): Failure => ({ state, task, incident: incidentOf(reader, task) })
  // A task that its node has taken down, or that has obeyed `docker stop`, is simply replaced.
  const hasObeyed = (task: Task): boolean => task.Status.State === "complete" && wasInterrupted(task)
  const crashed = [...tasksOf("failing"), ...tasksOf("crash-loop")].find(
    (task) => isOwnFailure(incidentOf(reader, task)) && !hasObeyed(task),
  )

  if (condition.state === "paused" && !service.Hold) {
    // The message of a paused update ends with the ID of the failed task, as in Swarm.
    const task = crashed ?? reader.get("tasks", service.UpdateStatus?.Message?.split(" ").at(-1) ?? "")
    if (task) return of("paused", task)
    const event = recordsOfService(reader, service.Spec.Name, ["deploys"]).at(-1)?.Event
    return { state: "paused", task, incident: event?.Kind === "service" ? event.Failed?.Cause : undefined }
  }

  // A task that an update has stopped does not count as given up, because its slot is empty only for a moment.
  const abandoned = tasksOf("given-up").find(({ StopCause }) => typeof StopCause !== "number")
  if (abandoned) return of("given up", abandoned)
  return crashed && of(hasCrashLoop(condition) ? "repeated" : "first", crashed)
}

function symptomOf({ Spec: { Name }, UpdateStatus }: Service, state: Failure["state"]): string {
  switch (state) {
    case "paused":
      return `the ${UpdateStatus?.State === "paused" ? "update" : "rollback"} of ${Name} is paused`
    case "given up":
      return `${Name} is not restarted`
    case "repeated":
      return `${Name} keeps failing`
    case "first":
      return `${Name} has failed`
  }
}

/**
 * Whether to offer a restart of the service. A program that has failed by itself would do so again, unless it only
 * lacked a server. A job may not be safe to repeat.
 */
function mayStartAgain(facts: ClusterFacts, service: Service, incident: Incident, hasLackedServer: boolean): boolean {
  const wasKilled = incident.Type === "exit" && signalCodes.includes(incident.ExitCode)
  if (service.JobStatus || (isOwnFailure(incident) && !wasKilled && !hasLackedServer)) return false

  const { reader } = facts
  const suits = (node: Node | undefined): boolean => isOpen(facts, node) && acceptsNode(service, node)
  const withData = [...nodesWithData(reader, service)].map((id) => reader.get("nodes", id))
  return withData.every(suits) && [...reader.all("nodes")].some(suits)
}
