// Waits until a project works again, and says why if it does not.

import { ifAnswered } from "../../../client/errors.ts"
import { type Millis, minutes, seconds } from "../../../core/instant.ts"
import { checkKindOf, checkTimeoutLabel, parseCheckTimeout } from "../../../core/model/check.ts"
import { nodeName } from "../../../core/model/node.ts"
import { descope, namespaceLabel } from "../../../core/model/stack.ts"
import type { Task } from "../../../core/model/task.ts"
import { isOnNode } from "../../../core/model/task-state.ts"
import { quorumOf } from "../../../nodes/protocol/quorum.ts"
import type { ClusterStatus } from "../../../nodes/protocol/status.ts"
import { duration } from "../../../rehearsal/words.ts"
import { outlooks } from "../../../scheduler/condition/condition.ts"
import { whyNotConverged } from "../../../scheduler/condition/rest.ts"
import type { Cli } from "../../cli.ts"
import { runningSince } from "../../stack/not-converged.ts"
import { fetchStatus } from "../../watch/fetch.ts"
import { conditionsOf } from "../../watch/task-counts.ts"
import type { Progress } from "./progress.ts"
import type { RunningCheck } from "./running-check.ts"
import { passesSince } from "./timeline.ts"

export interface Watched {
  readonly cli: Cli
  readonly stack: string
  /** The checks, without those that are stuck. */
  readonly checks: ReadonlyArray<RunningCheck>
  /** The services and checks that no restart has repaired. Nothing waits for them, or blames them again. */
  readonly stuck: Set<string>
  /**
   * The patterns (`shapeOf`) of the errors that the other services log because of the stuck ones. They explain no later
   * failure.
   */
  readonly usualErrors: Set<string>
  /** The services, each before those that depend on it. */
  readonly order: ReadonlyArray<string>
  readonly progress: Progress
  /** The IDs of the tasks that the rehearsal has killed with their nodes. */
  readonly killed: Set<string>
}

/** The most time by which the recovery timeout is extended while nodes and tasks are starting. */
const starting_ms_max = minutes(5)

/** How long a task must run before it counts as steady. A program may crash a little after its start. */
const steady_ms = seconds(5)

export const timeoutOf = ({ checks }: Watched): Millis =>
  Math.max(
    ...checks.map(({ service }) => parseCheckTimeout(service.Spec.Labels?.[checkTimeoutLabel] ?? "") ?? minutes(2)),
  )

interface Look {
  /** What does not run as it should. */
  readonly missing: ReadonlyArray<string>
  /** The names of the services in `missing`. */
  readonly services?: ReadonlyArray<string>
  /** Whether everything in `missing` is starting. */
  readonly isStarting: boolean
  /** The number of replicas of the largest service. */
  readonly replicas: number
  /** Whether a task has only just started. */
  readonly isYoung?: boolean
}

/**
 * Leaves out the tasks that the rehearsal has killed, once their service runs again. Two kills in a row look like a
 * crash loop, after which a task has to prove itself for a minute or more.
 */
export function withoutKilled<T extends Pick<Task, "ID" | "ServiceID" | "Status">>(
  tasks: ReadonlyArray<T>,
  killed: ReadonlySet<string>,
): ReadonlyArray<T> {
  const running = new Set(tasks.flatMap(({ ServiceID, Status }) => (Status.State === "running" ? ServiceID : [])))
  return tasks.filter(
    ({ ID, ServiceID, Status }) => !(killed.has(ID) && Status.State === "failed" && running.has(ServiceID)),
  )
}

function lookAt(status: ClusterStatus | undefined, { stack, killed, stuck }: Watched): Look {
  if (status === undefined || !quorumOf(status).leader)
    return { missing: ["the managers have no leader"], isStarting: true, replicas: 0 }
  const unready = status.nodes.filter(({ Status }) => Status.State !== "ready")
  if (unready.length > 0)
    return { missing: unready.map((node) => `${nodeName(node)} is not ready`), isStarting: true, replicas: 0 }

  const own = [...conditionsOf({ ...status, tasks: withoutKilled(status.tasks, killed) }, new Set())].filter(
    ([{ Spec }]) =>
      Spec.Labels?.[namespaceLabel] === stack &&
      checkKindOf(Spec) !== "script" &&
      !stuck.has(descope(stack, Spec.Name)),
  )
  const unwell = own.flatMap(([service, condition]) => {
    const { ID, Spec } = service
    const { state, running, desired } = condition
    const name = descope(stack, Spec.Name)
    if (outlooks[state] !== "well") {
      const lacksMinUptime = state === "degraded" && running >= desired
      return {
        name,
        text: `${name} is ${state.replace("-", " ")}`,
        isStarting: outlooks[state] === "changing" || lacksMinUptime,
      }
    }
    // A check's state in the cluster is ignored, because the rehearsal's own runs of it are newer.
    const waitsFor = checkKindOf(Spec) ? undefined : whyNotConverged(service, condition, status.nodes)
    if (waitsFor) return { name, text: descope(stack, waitsFor.text), isStarting: false }

    // Wait for old tasks to stop, because a proxy that keeps an old address works for as long as the old task runs.
    const isStopping = status.tasks.some(
      ({ ServiceID, DesiredState, Status }) =>
        ServiceID === ID && DesiredState === "shutdown" && isOnNode(Status.State),
    )
    return isStopping ? { name, text: `an old task of ${name} still runs`, isStarting: true } : []
  })
  return {
    missing: unwell.map(({ text }) => text),
    services: unwell.map(({ name }) => name),
    isStarting: unwell.length > 0 && unwell.every(({ isStarting }) => isStarting),
    replicas: Math.max(1, ...own.map(([, { desired }]) => desired)),
    isYoung: own.some(([, { slots }]) =>
      slots.some(({ state, task }) => state === "running" && status.now - runningSince(task) < steady_ms),
    ),
  }
}

const look = async (watched: Watched): Promise<Look> =>
  lookAt(await ifAnswered(fetchStatus(watched.cli.engine, watched.cli.host)), watched)

export const unwellServices = async (watched: Watched): Promise<ReadonlyArray<string>> =>
  (await look(watched)).services ?? []

/**
 * Returns undefined once all services run and every check keeps passing, and otherwise what is still wrong at the
 * timeout. `isBrief` means that nothing has happened to the project, so one pass is enough.
 */
export async function awaitRecovery(
  watched: Watched,
  { isBrief = false, timeout_ms = timeoutOf(watched) } = {},
): Promise<string | undefined> {
  const { cli, checks, progress } = watched
  const begun = cli.now()
  let wholeSince = begun
  let starting_ms = 0
  for (;;) {
    const before = cli.now()
    await cli.sleep(500)
    const { missing, isStarting, replicas, isYoung } = await look(watched)
    const now = cli.now()
    if (missing.length > 0) wholeSince = now
    if (isStarting) starting_ms = Math.min(starting_ms_max, starting_ms + now - before)

    // Require enough passes to reach every replica: requests take turns among them, and just one may be broken.
    const needed = isBrief ? 1 : 2 * replicas + 1
    const isPassing = checks.every(({ runs }) => passesSince(runs, wholeSince) >= needed)
    if (missing.length === 0 && isPassing && (isBrief || !isYoung)) return undefined

    const wrong = [...checks.flatMap((check) => describeCheck(check) ?? []), ...missing]
    if (missing.length > 0) progress.waitFor("nodes and tasks", missing.join("; "))
    else progress.waitFor(isPassing ? "new tasks to keep running" : "the checks", wrong.join("; "))
    if (wrong.length > 0 && now - begun > timeout_ms + starting_ms)
      return `After ${duration(now - begun)}, ${wrong.join("; ")}`
  }
}

function describeCheck({ name, runs }: RunningCheck): string | undefined {
  const { verdict = "passed", reason } = runs.at(-1) ?? {}
  if (verdict === "passed") return undefined
  return `${name} ${verdict === "failed" ? "still fails" : "cannot run"}: ${reason}`
}
