import { namespaceLabel } from "../../client/release/namespace.ts"
import { naturalCompare } from "../../core/go/natural-order.ts"
import { checkKindOf } from "../../core/model/check.ts"
import { isJobMode, modeOf } from "../../core/model/defaults.ts"
import type { PortConfig } from "../../core/model/endpoint.ts"
import { isSpared } from "../../core/model/health.ts"
import { hasTriggers } from "../../core/model/labels/values/triggers.ts"
import type { Service, UpdateState } from "../../core/model/service.ts"
import { rulesOf } from "../../core/model/service-kind.ts"
import type { Task } from "../../core/model/task.ts"
import { specId } from "../../core/model/task.ts"
import type { Problem } from "../../nodes/protocol/problem.ts"
import type { ClusterStatus } from "../../nodes/protocol/status.ts"
import { checkStateOf } from "../../scheduler/condition/check.ts"
import { outlooks, type ServiceCondition } from "../../scheduler/condition/condition.ts"
import { isNodeDown } from "../../scheduler/condition/in-store.ts"
import { withShortImages } from "../format/short-images.ts"
import type { Colour } from "./colours.ts"
import type { Glyphs } from "./glyphs.ts"
import { type Condition, failingCheckState, hasHealthCheck, shownCondition } from "./service-condition.ts"
import { countTasks, type TaskCounts } from "./task-counts.ts"
import { printable } from "./width.ts"
import { withoutDigest } from "./words.ts"

/**
 * A service's row. `done` of `desired` tasks are running or, for a job, complete. `update` is the state of its update,
 * or "". `stack` is "" for services without one. `health` is undefined without health checks.
 */
export interface ServiceRow {
  readonly id: string
  readonly name: string
  readonly stack: string
  readonly colour: Colour
  readonly mode: string
  readonly done: number
  readonly desired: number
  readonly ports: string
  readonly image: string
  readonly update: string
  readonly stuck: boolean
  readonly health: Health | undefined
  /** Whether the check passes. Only set for a watching check. */
  readonly isPassing?: boolean
  readonly condition: Condition
  /** Whether the reason for the service's condition is in the list of problems. */
  readonly hasProblem: boolean
}

/** Numbers of healthy tasks, of tasks that are not healthy yet, and of slots whose last task was unhealthy. */
export interface Health {
  readonly healthy: number
  readonly starting: number
  readonly unhealthy: number
}

/** How a service is doing. The screen, the dashboard and the page's stage all show this. */
export interface ServiceVerdict extends Pick<ServiceRow, "done" | "desired" | "condition"> {
  readonly service: Service
  readonly own: ServiceCondition<Task>
  /** The worst of its problems. */
  readonly problem: Problem | undefined
}

export function serviceVerdicts(
  status: ClusterStatus,
  { conditions }: TaskCounts,
  problems: ReadonlyArray<Problem>,
): ReadonlyArray<ServiceVerdict> {
  const worst = new Map(
    problems.toReversed().flatMap((problem) => problem.Services.map((name) => [name, problem] as const)),
  )
  return Array.from(conditions, ([service, own]) => {
    const problem = worst.get(service.Spec.Name)
    return {
      service,
      own,
      problem,
      ...progressOf(service, own),
      condition: shownCondition(service, own, status, problem),
    }
  })
}

export function serviceRows(
  status: ClusterStatus,
  counts: TaskCounts,
  colours: ReadonlyMap<string, Colour>,
  glyphs: Glyphs,
  problems: ReadonlyArray<Problem>,
): ReadonlyArray<ServiceRow> {
  const earlier = earlierImages(status)
  return serviceVerdicts(status, counts, problems)
    .map(({ service, own, problem, done, desired, condition }) => {
      const updateState = service.UpdateStatus?.State ?? "completed"
      const update = updateState.endsWith("paused") && own.state !== "paused" ? "" : updateWords[updateState]
      return {
        id: service.ID,
        name: printable(service.Spec.Name, glyphs.unicode),
        stack: printable(service.Spec.Labels?.[namespaceLabel] ?? "", glyphs.unicode),
        colour: colours.get(service.ID) ?? "faint",
        mode: modeOf(service.Spec),
        done,
        desired,
        ports: (service.Endpoint.Ports ?? []).map((port) => portText(port, glyphs)).join(" "),
        image: printable(imageText(service, earlier.get(service.ID), glyphs), glyphs.unicode),
        update,
        stuck: update.includes("paused"),
        hasProblem: problem !== undefined && !hasTriggers(service.Spec),
        health: healthOf(service, own),
        ...(checkKindOf(service.Spec) === "watching" && { isPassing: checkStateOf(service, own).state === "passed" }),
        condition: { ...condition, reason: printable(withShortImages(condition.reason), glyphs.unicode) },
      }
    })
    .sort((a, b) => naturalCompare(a.name, b.name))
}

/** By service ID: the images that its tasks of earlier versions still run. */
function earlierImages({
  tasks,
  nodes,
  earlierImages: images,
}: ClusterStatus): ReadonlyMap<string, ReadonlySet<string>> {
  const found = new Map<string, Set<string>>()
  if (images === undefined) return found
  const down = new Set(nodes.filter(isNodeDown).map(({ ID }) => ID))
  for (const { ServiceID, SpecVersion, Status, NodeID = "" } of tasks) {
    const image = Status.State === "running" && !down.has(NodeID) && images[specId(ServiceID, SpecVersion)]
    if (image) found.set(ServiceID, (found.get(ServiceID) ?? new Set<string>()).add(image))
  }
  return found
}

/** Lists a service's images. The earlier ones that still run come first, since a narrow column cuts off the end. */
function imageText({ Spec }: Service, earlier: ReadonlySet<string> | undefined, glyphs: Glyphs): string {
  const images = [...(earlier ?? []), Spec.TaskTemplate.ContainerSpec?.Image ?? ""]
  return withShortImages([...new Set(images.map(withoutDigest))].join(` ${glyphs.arrow} `))
}

/** Whether a service has nothing wrong, or has a replica that still serves. A check is up only while it passes. */
export const isUp = ({ condition, done, mode }: ServiceRow): boolean =>
  condition.level === "good" || (done > 0 && condition.state !== failingCheckState && !mode.endsWith("job"))

const urgency: Readonly<Record<Condition["level"], number>> = { bad: 0, warn: 1, good: 2 }

/** Services with problems first, otherwise in the given order. */
export const problemsFirst = (rows: ReadonlyArray<ServiceRow>): ReadonlyArray<ServiceRow> =>
  rows.toSorted((a, b) => urgency[a.condition.level] - urgency[b.condition.level])

/** Progress by service ID, such as "2/3". */
export function serviceCounts(status: ClusterStatus): ReadonlyMap<string, string> {
  return new Map(
    Array.from(countTasks(status).conditions, ([service, condition]) => {
      const { done, desired } = progressOf(service, condition)
      return [service.ID, `${done}/${desired}`]
    }),
  )
}

/** Whether there is a leader (if the status lists managers), and every service that a deploy would wait for is well. */
export function isConverged(status: ClusterStatus): boolean {
  const led = status.managers.length === 0 || status.managers.some(({ running, role }) => running && role === "leader")
  const isWell = ([{ Spec }, { state }]: [Service, ServiceCondition<Task>]): boolean =>
    outlooks[state] === "well" || rulesOf(Spec).awaited === "nothing"
  return led && [...countTasks(status).conditions].every(isWell)
}

/**
 * Counts a service's tasks by health. A task runs only once its container is healthy. If the service defines no health
 * check, its image may still have one, which then shows only while it fails.
 */
function healthOf(service: Service, { running, slots }: ServiceCondition<Task>): Health | undefined {
  if (checkKindOf(service.Spec) === "watching") {
    const results = slots.flatMap(({ state, task }) => (state === "running" && task.Status.Check) || [])
    const unhealthy = results.filter(({ IsFailing }) => IsFailing).length
    return { healthy: results.length - unhealthy, starting: running - results.length, unhealthy }
  }

  const starting = slots.filter(({ state, next }) => state !== "lost" && next?.Status.State === "starting").length
  const spared = slots.filter(({ state, task }) => state === "running" && isSpared(task)).length
  const unhealthy = spared + slots.filter(({ state, task }) => state === "failing" && wasUnhealthy(task)).length
  const isChecked = hasHealthCheck(service) || unhealthy > 0
  return isChecked ? { healthy: running - spared, starting, unhealthy } : undefined
}

/** Whether a task has failed its health check. Docker's swarm says so only in the error. */
const wasUnhealthy = ({ Status }: Task): boolean =>
  Status.Failure?.Type === "unhealthy" || /unhealthy/.test(Status.Err ?? "")

function progressOf(
  { Spec }: Service,
  { running, desired, completed }: ServiceCondition<Task>,
): { done: number; desired: number } {
  return { done: isJobMode(modeOf(Spec)) ? completed : running + completed, desired }
}

const updateWords: Readonly<Record<UpdateState, string>> = {
  updating: "updating",
  paused: "update paused",
  completed: "",
  rollback_started: "rolling back",
  rollback_paused: "rollback paused",
  rollback_completed: "",
}

function portText({ PublishedPort, TargetPort, Protocol, PublishMode }: PortConfig, glyphs: Glyphs): string {
  const protocol = Protocol === undefined || Protocol === "tcp" ? "" : `/${Protocol}`
  const host = PublishMode === "host" ? "host" : ""
  return `${host}:${PublishedPort ?? "?"}${glyphs.arrow}${TargetPort ?? "?"}${protocol}`
}
