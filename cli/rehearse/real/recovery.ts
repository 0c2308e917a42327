// Waits until a project works again, and says why if it does not.

import * as api from "../../../client/api/index.ts"
import { ifAnswered } from "../../../client/errors.ts"
import { stackFilter } from "../../../client/release/namespace.ts"
import { type Instant, type Millis, minutes, seconds } from "../../../core/instant.ts"
import { checkKindOf, checkTimeoutLabel, parseCheckTimeout } from "../../../core/model/check.ts"
import { nodeName } from "../../../core/model/node.ts"
import { descope, namespaceLabel } from "../../../core/model/stack.ts"
import { isOnNode } from "../../../core/model/task-state.ts"
import { evidenceOf } from "../../../nodes/protocol/problem.ts"
import { quorumOf } from "../../../nodes/protocol/quorum.ts"
import type { ClusterStatus } from "../../../nodes/protocol/status.ts"
import { duration } from "../../../rehearsal/words.ts"
import { outlooks } from "../../../scheduler/condition/condition.ts"
import type { Cli } from "../../cli.ts"
import { askWhy } from "../../history/ask-why.ts"
import { fetchStatus } from "../../watch/fetch.ts"
import { conditionsOf } from "../../watch/task-counts.ts"
import type { RunningCheck } from "./running-check.ts"
import { passesSince } from "./timeline.ts"

export interface Watched {
  readonly cli: Cli
  readonly stack: string
  readonly checks: ReadonlyArray<RunningCheck>
}

/** The time in which nodes and tasks start does not count against the project, up to this much. */
const starting_ms_max = minutes(5)

/** A program may crash a little after its start. */
const steady_ms = seconds(5)

const timeoutOf = ({ checks }: Watched): Millis =>
  Math.max(
    ...checks.map(({ service }) => parseCheckTimeout(service.Spec.Labels?.[checkTimeoutLabel] ?? "") ?? minutes(2)),
  )

interface Look {
  /** What does not run as it should. */
  readonly missing: ReadonlyArray<string>
  /** All of that is on its way. */
  readonly isStarting: boolean
  /** Of the largest service. */
  readonly replicas: number
}

function lookAt(status: ClusterStatus | undefined, stack: string): Look {
  if (status === undefined || !quorumOf(status).leader)
    return { missing: ["the managers have no leader"], isStarting: true, replicas: 0 }
  const unready = status.nodes.filter(({ Status }) => Status.State !== "ready")
  if (unready.length > 0)
    return { missing: unready.map((node) => `${nodeName(node)} is not ready`), isStarting: true, replicas: 0 }

  const own = [...conditionsOf(status, new Set())].filter(
    ([{ Spec }]) => Spec.Labels?.[namespaceLabel] === stack && checkKindOf(Spec) !== "script",
  )
  const unwell = own.flatMap(([{ ID, Spec }, { state, running, desired }]) => {
    const name = descope(stack, Spec.Name)
    if (outlooks[state] !== "well") {
      const isOnProbation = state === "degraded" && running >= desired
      return {
        text: `${name} is ${state.replace("-", " ")}`,
        isStarting: outlooks[state] === "changing" || isOnProbation,
      }
    }
    // A proxy that keeps an old address works for as long as the old task does.
    const isStopping = status.tasks.some(
      ({ ServiceID, DesiredState, Status }) =>
        ServiceID === ID && DesiredState === "shutdown" && isOnNode(Status.State),
    )
    return isStopping ? { text: `an old task of ${name} still runs`, isStarting: true } : []
  })
  return {
    missing: unwell.map(({ text }) => text),
    isStarting: unwell.length > 0 && unwell.every(({ isStarting }) => isStarting),
    replicas: Math.max(...own.map(([, { desired }]) => desired)),
  }
}

/**
 * Returns undefined once all services run and every check keeps passing, and otherwise what is still wrong at the timeout.
 * `isBrief`: nothing has happened to the project, so one pass is enough.
 */
export async function awaitRecovery(watched: Watched, isBrief = false): Promise<string | undefined> {
  const { cli, stack, checks } = watched
  const begun = cli.now()
  let wholeSince = begun
  let starting_ms = 0
  for (;;) {
    const before = cli.now()
    await cli.sleep(500)
    const { missing, isStarting, replicas } = lookAt(await ifAnswered(fetchStatus(cli.engine, cli.host)), stack)
    const now = cli.now()
    if (missing.length > 0) wholeSince = now
    if (isStarting) starting_ms = Math.min(starting_ms_max, starting_ms + now - before)

    // Requests take turns among the replicas, of which only one may be broken.
    const needed = isBrief ? 1 : 2 * replicas + 1
    const isPassing = checks.every(({ runs }) => passesSince(runs, wholeSince) >= needed)
    if (missing.length === 0 && isPassing && (isBrief || now - wholeSince >= steady_ms)) return undefined

    const wrong = [...checks.flatMap((check) => describeCheck(check, stack) ?? []), ...missing]
    if (wrong.length > 0 && now - begun > timeoutOf(watched) + starting_ms)
      return `After ${duration(now - begun)}, ${wrong.join("; ")}`
  }
}

function describeCheck({ service, runs }: RunningCheck, stack: string): string | undefined {
  const { verdict = "passed", reason } = runs.at(-1) ?? {}
  if (verdict === "passed") return undefined
  return `${descope(stack, service.Spec.Name)} ${verdict === "failed" ? "still fails" : "cannot run"}: ${reason}`
}

export interface Evidence {
  /** What `drydock why` says, without its commands: the cluster is gone when the report is read. */
  readonly diagnosis: ReadonlyArray<string>
  /** By service: the last lines since the scenario began, without secrets. */
  readonly logs: Readonly<Record<string, ReadonlyArray<string>>>
}

const logLines_max = 3

/** An engine gives this exit code to the containers that it has lost with its host. */
const lostCode = 255

export async function gatherEvidence({ cli: { engine }, stack, checks }: Watched, since: Instant): Promise<Evidence> {
  const { Problems = [] } = (await ifAnswered(askWhy(engine, stack))) ?? {}
  const diagnosis = Problems.flatMap((problem) => [problem.Cause, ...evidenceOf(problem).map((line) => `  ${line}`)])

  const filters = [stackFilter(stack)]
  const tasks = (await ifAnswered(api.listTasks(engine, { filters }))) ?? []
  const query = { since: new Date(since + (engine.clockOffset_ms ?? 0)).toISOString() }
  const logOf = async (serviceId: string): Promise<ReadonlyArray<string>> => {
    const check = checks.find(({ service }) => service.ID === serviceId && service.JobStatus)
    if (check) return check.runs.findLast(({ output, endedAt }) => output && endedAt > since)?.output ?? []
    const newestFirst = tasks
      .filter(({ ServiceID, Status }) => ServiceID === serviceId && Status.ContainerStatus?.ContainerID)
      .sort((a, b) => Date.parse(b.CreatedAt) - Date.parse(a.CreatedAt))
    // After a rollback or in a crash loop, the newest task has nothing to say.
    const crashed = newestFirst.filter(
      ({ Status }) => Status.State === "failed" && Status.ContainerStatus?.ExitCode !== lostCode,
    )
    for (const { ID } of [...crashed, ...newestFirst]) {
      const { Lines = [], Line = "", IsError } = (await ifAnswered(api.getLastLines(engine, ID, { query }))) ?? {}
      const last = Lines.slice(-logLines_max)
      if (last.length > 0) return IsError && !last.some((line) => line.includes(Line)) ? [Line, ...last] : last
    }
    return []
  }

  const logs = new Map<string, ReadonlyArray<string>>()
  for (const { ID, Spec } of (await ifAnswered(api.listServices(engine, { filters }))) ?? []) {
    const lines = [...new Set(await logOf(ID))]
    if (lines.length > 0) logs.set(descope(stack, Spec.Name), lines)
  }
  return { diagnosis, logs: Object.fromEntries([...logs].sort()) }
}
