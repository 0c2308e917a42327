import { counted } from "../../core/counted.ts"
import { fromRfc3339, minutes, seconds } from "../../core/instant.ts"
import { isSpared } from "../../core/model/health.ts"
import { isStopped } from "../../core/model/lifecycle.ts"
import type { Service } from "../../core/model/service.ts"
import { kindOf, kindRules } from "../../core/model/service-kind.ts"
import { shippedImagesOf } from "../../core/model/shipped-image.ts"
import { stackNameOf } from "../../core/model/stack.ts"
import type { Task } from "../../core/model/task.ts"
import { hasFailed } from "../../core/model/worked.ts"
import { shellWord } from "../../core/shell-word.ts"
import { specOf } from "../../core/store/reader.ts"
import { scan, type Work } from "../../core/work.ts"
import { conditionOf, type ServiceCondition } from "../../scheduler/condition/condition.ts"
import { hasServingVersion } from "../../scheduler/current-task.ts"
import { awaitsUpload } from "../../scheduler/dependencies/run-once.ts"
import { waitsForFolder } from "../../scheduler/folders/advice.ts"
import { isPaused } from "../../scheduler/orchestrator/update/status.ts"
import { isDesiredRunning, mayBeAlive } from "../../scheduler/tasks.ts"
import { taskOfRun } from "../../scheduler/triggers/runs.ts"
import { hostOf } from "../../scheduler/volumes/records.ts"
import { acceptsNode } from "../../scheduler/volumes/users.ts"
import { containerName } from "../agent/container-request.ts"
import { taskName } from "../manager/history/why-task.ts"
import { releasesOf } from "../manager/stacks/records.ts"
import type { Problem } from "../protocol/problem.ts"
import type { ExpectedCapacity } from "./expected-capacity.ts"
import {
  about,
  type ClusterFacts,
  type Consequence,
  isOutOfAction,
  ofService,
  type ProblemOrConsequence,
} from "./facts.ts"
import { failingService } from "./failures.ts"
import { examineFolderWait, heldStarts } from "./folders.ts"
import { healthCheckOf } from "./health-check.ts"
import { composeCommandFor, jobProblems } from "./jobs.ts"
import { examinePlacement } from "./placement.ts"
import { examineVolumeWait } from "./volumes.ts"

/**
 * The most pending tasks of a service that are examined one by one. Those are the tasks that are bound to a node or
 * wait for volumes, each of which can have its own reason.
 */
const tiedTasks_max = 20

/** How long a task may be preparing before that is a problem. Few images take longer to pull. */
const preparing_ms_max = minutes(10)

/** How long an upload may go without being announced before that is a problem. A client does so every five seconds. */
const quietUpload_ms_max = seconds(15)

export function* examineService(
  facts: ClusterFacts,
  capacity: ExpectedCapacity,
  service: Service,
): Work<ReadonlyArray<ProblemOrConsequence>> {
  const { reader, now } = facts
  const kind = kindOf(service.Spec)
  if (kind === "triggered-job")
    return [...jobProblems(facts, service), ...(yield* examineRun(facts, capacity, service))]
  if (isStopped(service.Spec) || kindRules[kind].onFailure === "ignore") return []
  const tasks = reader.find("tasks", "service", service.ID)
  if (yield* isPlainlyWell(facts, service, tasks)) return []

  const condition = yield* conditionOf(service, tasks, {
    now,
    nodeOf: (id) => reader.get("nodes", id),
    isDown: (id) => isOutOfAction(facts, id),
    isCurrent: (task) => hasServingVersion(service, task),
  })
  const next = condition.slots.flatMap((slot) => slot.next ?? [])
  const hasNoNode = condition.reasons.some(({ type }) => type === "no-eligible-node")
  return [
    ...lostTasks(facts, service, condition),
    ...(hasNoNode ? yield* examinePlacement(facts, capacity, service, []) : []),
    ...next.filter(waitsForFolder).map((task) => examineFolderWait(facts, service, task)),
    ...(yield* examinePending(
      facts,
      capacity,
      service,
      next.filter((task) => !waitsForFolder(task)),
    )),
    ...heldStarts(facts, service, next),
    ...unallocated(service, next),
    ...(unfinishedUpload(facts, service, next) ?? slowStart(facts, service, next)),
    ...(kind === "script-check" ? [] : yield* failingService(facts, service, condition)),
  ]
}

/** What keeps the current run of a job with triggers from starting, or from being seen to end. */
function* examineRun(
  facts: ClusterFacts,
  capacity: ExpectedCapacity,
  job: Service,
): Work<ReadonlyArray<ProblemOrConsequence>> {
  const task = job.Runs?.Current && taskOfRun(facts.reader, job)
  if (task === undefined) return []
  if (task.NodeID && mayBeAlive(task) && isOutOfAction(facts, task.NodeID)) {
    const text = `${job.Spec.Name} has a run there, and starts no other until that ends. To give it up: ${composeCommandFor("kill", job)}`
    return [{ nodeId: task.NodeID, service: job.Spec.Name, text }]
  }
  return [
    ...(yield* examinePending(facts, capacity, job, [task])),
    ...unallocated(job, [task]),
    ...(unfinishedUpload(facts, job, [task]) ?? slowStart(facts, job, [task])),
  ]
}

/** Warnings about containers that somebody has started again after their tasks had ended. */
export function* revivedContainers(facts: ClusterFacts, service: Service): Work<ReadonlyArray<Problem>> {
  const problems: Array<Problem> = []
  yield* scan(facts.reader.find("tasks", "service", service.ID), (task) => {
    const { ID, Status, NodeID = "" } = task
    if (!Status.Revived?.IsRunning || isOutOfAction(facts, NodeID)) return
    const name = containerName(service.Spec.Name, task, NodeID)
    const host = hostOf(facts.reader, NodeID)
    problems.push({
      ...about("task", ofService(service), `revived ${ID}`),
      Level: "warning",
      Nodes: [NodeID],
      Cause: `the container ${name} runs on ${host}, although its task has ended`,
      Evidence: [
        "it was started again, as by 'docker restart'. It does not count as a replica, and no deploy updates it",
      ],
      Advice: `run 'docker stop ${shellWord(name)}' on ${host}`,
    })
  })
  return problems
}

/** Warnings about unhealthy replicas that their nodes do not stop, because a user's command was running in them. */
export function* sparedReplicas(facts: ClusterFacts, service: Service): Work<ReadonlyArray<Problem>> {
  const problems: Array<Problem> = []
  yield* scan(facts.reader.find("tasks", "service", service.ID), (task) => {
    const { ID, NodeID = "" } = task
    if (!isSpared(task) || !isDesiredRunning(task) || task.IsOnTrial || isOutOfAction(facts, NodeID)) return
    problems.push({
      ...about("task", ofService(service), `spared ${ID}`),
      Level: "warning",
      Nodes: [NodeID],
      Cause: `${taskName(facts.reader, task)} is unhealthy and gets no requests`,
      ...healthCheckOf(facts.reader, specOf(facts.reader, task) ?? service.Spec.TaskTemplate),
      Evidence: [
        "it was not stopped, because a command of 'exec' was running in it",
        "after that command, or after an hour, its health check has its retries again. A deploy or a drain does not wait",
      ],
      Advice: "let the command finish",
    })
  })
  return problems
}

/** Whether a service is obviously healthy. For most services, this saves sorting their tasks into slots. */
function* isPlainlyWell(facts: ClusterFacts, service: Service, tasks: ReadonlyArray<Task>): Work<boolean> {
  const nodeIds = new Set<string>()
  let running = 0
  let others = 0
  yield* scan(tasks, (task) => {
    if (task.Status.State === "running" && isDesiredRunning(task)) {
      running++
      nodeIds.add(task.NodeID ?? "")
    } else if (task.Status.State !== "shutdown") others++
  })
  const isWhole = others === 0 && running >= (service.Spec.Mode?.Replicated?.Replicas ?? 1)
  return isWhole && !isPaused(service) && ![...nodeIds].some((id) => isOutOfAction(facts, id))
}

function lostTasks(
  { reader }: ClusterFacts,
  service: Service,
  { slots }: ServiceCondition<Task>,
): ReadonlyArray<Consequence> {
  const { Spec } = service
  const constraints = Spec.TaskTemplate.Placement?.Constraints ?? []
  const isPinnedTo = (nodeId: string): boolean =>
    constraints.length > 0 &&
    [...reader.all("nodes")].every((node) => node.ID === nodeId || !acceptsNode(service, node))
  const counts = new Map<string, number>()
  for (const { state, task } of slots)
    if (state === "lost" && task.NodeID) counts.set(task.NodeID, (counts.get(task.NodeID) ?? 0) + 1)
  return Array.from(counts, ([nodeId, count]) => ({
    nodeId,
    service: Spec.Name,
    text: `${Spec.Name} has ${counted(count, "task")} there${isPinnedTo(nodeId) ? `, and no other node meets ${constraints.join(", ")}` : ""}`,
  }))
}

function* examinePending(
  facts: ClusterFacts,
  capacity: ExpectedCapacity,
  service: Service,
  tasks: ReadonlyArray<Task>,
): Work<ReadonlyArray<ProblemOrConsequence>> {
  const pending = tasks.filter(({ Status }) => Status.State === "pending" && Status.Err)
  const isTied = ({ NodeID, WaitsFor }: Task): boolean => Boolean(NodeID || WaitsFor)
  const free = pending.filter((task) => !isTied(task))
  const findings = free.length > 0 ? [...(yield* examinePlacement(facts, capacity, service, free))] : []

  for (const task of pending.filter(isTied).slice(0, tiedTasks_max)) {
    const ofVolumes = task.WaitsFor && examineVolumeWait(facts, service, task)
    findings.push(...(ofVolumes ?? (yield* examinePlacement(facts, capacity, service, [task]))))
  }
  return findings
}

/**
 * The problem of tasks that get no address or port. Such a task stays new. So does one whose service waits for others,
 * which is why such a service is skipped.
 */
function unallocated(service: Service, tasks: ReadonlyArray<Task>): ReadonlyArray<Problem> {
  const stuck = tasks.filter(({ Status }) => Status.State === "new" && Status.Err)
  if (stuck[0] === undefined || service.Hold) return []
  return [
    {
      ...about("network", ofService(service)),
      Cause: `${service.Spec.Name} cannot start ${counted(stuck.length, "task")}: ${stuck[0].Status.Err}`,
      Advice:
        "run fewer tasks on that network. Or create it again with a larger, free subnet. If a port is taken, publish another",
    },
  ]
}

/**
 * The problem of tasks that wait for an upload that makes no progress. Managers cannot tell an interrupted upload from a
 * very slow one, so this is a warning until the release has given up. Undefined if no task waits for an upload.
 */
function unfinishedUpload(
  { reader, now }: ClusterFacts,
  service: Service,
  tasks: ReadonlyArray<Task>,
): ReadonlyArray<Problem> | undefined {
  if (!tasks.some((task) => awaitsUpload(reader, task))) return undefined
  const { Name } = service.Spec
  const last = releasesOf(reader, stackNameOf(service.Spec) ?? "").at(-1)
  const isGivenUp = hasFailed(last?.Release ?? {})
  // A client uploads one image after the other, so progress with any image of the release counts.
  const isProgressing = (last?.Services ?? [service.Spec])
    .flatMap(({ TaskTemplate }) => shippedImagesOf(TaskTemplate))
    .flatMap((name) => reader.get("images", name) ?? [])
    .some(({ UpdatedAt }) => now - fromRfc3339(UpdatedAt) < quietUpload_ms_max)
  if (isProgressing && !isGivenUp) return []
  return [
    {
      ...about("task", ofService(service), "slow"),
      Level: isGivenUp ? "failure" : "warning",
      Cause: `${Name} waits for the upload of its image`,
      Advice: `${isGivenUp ? "" : "unless a deploy is still running, "}run 'drydock deploy' again, which goes on with the upload`,
    },
  ]
}

export const isSlowStart = ({ Kind, ID }: Problem): boolean => Kind === "task" && ID.endsWith(" slow")

function slowStart(
  { reader, now }: ClusterFacts,
  service: Service,
  tasks: ReadonlyArray<Task>,
): ReadonlyArray<Problem> {
  const slow = tasks.find(
    ({ Status, UpdatedAt }) => Status.State === "preparing" && now - fromRfc3339(UpdatedAt) > preparing_ms_max,
  )
  if (slow === undefined) return []
  const host = hostOf(reader, slow.NodeID)
  return [
    {
      ...about("task", ofService(service), "slow"),
      Level: "warning",
      Cause: `${service.Spec.Name} is still pulling its image or creating its container on ${host}`,
      Advice: `check that ${host} reaches the registry, and the servers of its volumes`,
    },
  ]
}
