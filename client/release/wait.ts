import { gapInReason, notRunMessage } from "../../core/model/check.ts"
import { isOfProject } from "../../core/model/labels/project-labels.ts"
import { nodeName } from "../../core/model/node.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { rulesOf } from "../../core/model/service-kind.ts"
import { shownLine } from "../../core/shown-text.ts"
import { changesStack, type Deployed, type ShownRelease } from "../../nodes/protocol/release.ts"
import { claimsOfSpec } from "../../scheduler/volumes/claims.ts"
import * as api from "../api/index.ts"
import { CliError, ifAnswered } from "../errors.ts"
import { adviceOf, linesOf } from "../tasks/output.ts"
import { resetWarnings, volumesIfKnown } from "../volumes.ts"
import type { Deadline, ReleaseCaller } from "./deadline.ts"
import type { ReleaseEvent } from "./events.ts"
import { exitCodes, failsOnlyChecks, notTheCause, worst } from "./exit-codes.ts"
import type { Followed, FollowOptions } from "./follow.ts"
import { stackFilter } from "./namespace.ts"

export interface WaitOptions extends FollowOptions {
  readonly detach: boolean
  /** The release's specs, if the caller has them. */
  readonly specs?: ReadonlyArray<ServiceSpec>
  /** Prints the caller's own notes on a release that has succeeded or is not waited for. The verdict comes after them. */
  readonly showNotes?: () => Promise<void>
}

/** Follows a committed release, and throws with the exit code of a bad verdict. From here on, that code is never 1. */
export async function waitForRelease(deadline: Deadline, deployed: Deployed, options: WaitOptions): Promise<void> {
  const { caller } = deadline
  const { stack, detach } = options
  deadline.expectQuickAnswers()
  if (deployed.Release !== undefined) caller.err(linesOf([`stack ${stack} is at release ${deployed.Release}`]))
  const specs = options.specs ?? (await ifAnswered(specsOf(caller, stack))) ?? []
  await ifAnswered(warnOfPausedNodes(caller, deployed, specs))
  if (detach) {
    await warnOfLeftData(caller, stack, specs)
    return options.showNotes?.()
  }

  // Load this module lazily: the web page begins with a detached deploy, which does not need it.
  const { follow } = await import("./follow.ts")
  const { followed, release } = await follow(deadline, deployed, options)
  const result = await conclude(deadline, options, specs, followed, release)
  const { verdict } = result
  if (verdict !== "interrupted" && verdict !== "unknown")
    await warnOfLeftData(
      caller,
      stack,
      specs,
      deployed.Steps.filter(changesStack).map(({ Name }) => Name),
    )
  try {
    if (exitCodes[verdict] === 0) await options.showNotes?.()
  } finally {
    options.onEvent?.(result)
  }
  if (exitCodes[verdict] !== 0) throw new CliError("", exitCodes[verdict])
}

/** Warns of paused nodes: they get no new task, so a global service converges without them. */
async function warnOfPausedNodes(
  caller: ReleaseCaller,
  { Steps }: Deployed,
  specs: ReadonlyArray<ServiceSpec>,
): Promise<void> {
  const updated = new Set(Steps.filter(({ Action }) => Action === "update").map(({ Name }) => Name))
  if (!specs.some(({ Name, Mode }) => Mode?.Global && updated.has(Name))) return
  const paused = (await api.listNodes(caller.engine)).filter(({ Spec }) => Spec.Availability === "pause")
  caller.err(
    linesOf(
      paused.map((node) => `Warning: ${nodeName(node)} is paused, so its tasks of global services are not updated`),
    ),
  )
}

const specsOf = async (caller: ReleaseCaller, stack: string): Promise<ReadonlyArray<ServiceSpec>> =>
  (await api.listServices(caller.engine, { filters: [stackFilter(stack)] })).map(({ Spec }) => Spec)

/** Explains what went wrong, waits for a rollback, and returns the verdict on the whole stack. */
async function conclude(
  deadline: Deadline,
  { stack, onEvent }: WaitOptions,
  specs: ReadonlyArray<ServiceSpec>,
  followed: ReadonlyArray<Followed>,
  release: ShownRelease | undefined,
): Promise<Extract<ReleaseEvent, { type: "verdict" }>> {
  const { caller } = deadline
  const { explain, explainSkippedJobs } = await import("./failure.ts")
  const mayFail = (name: string): boolean =>
    specs.some((spec) => spec.Name === name && rulesOf(spec, specs).onFailure !== "fail")
  const counted = followed.filter(({ name, verdict }) => verdict !== "failed" || !mayFail(name))
  let verdict = worst(counted.map((service) => service.verdict))
  const unwell = followed.filter((service) => exitCodes[service.verdict] !== 0)

  const isUndone = release?.Outcome?.Undo !== undefined
  // The rollback has interrupted the other services, so only those that failed are explained.
  const isBlamed = ({ name }: Followed): boolean =>
    release?.Outcome?.Failures?.some(({ Name }) => Name === name) ?? false
  for (const service of isUndone ? unwell.filter(isBlamed) : unwell) {
    const hasTasks =
      service.verdict !== "superseded" && service.verdict !== "unknown" && !isUnstartedCheck(service, release)
    const brief = linesOf([[service.name, service.verdict, ...(service.reason ? [service.reason] : [])].join(": ")])
    const report = (hasTasks && (await ifAnswered(explain(caller, service)))) || brief
    onEvent?.({ type: "service-failed", name: service.name, verdict: service.verdict, report })
  }

  if (isUndone) {
    const { watchUndo } = await import("./undoing.ts")
    deadline.renew()
    const undone = await watchUndo(deadline, stack, release.Number, onEvent)
    caller.err(linesOf([`Release ${release.Number} has failed, and ${undone.ending}`]))
    verdict = undone.verdict
    if (verdict === "failed" || verdict === "timed out") caller.err(await explainSkippedJobs(caller, stack))
  } else if (release?.Restores && failsOnlyChecks(release.Outcome?.Failures)) caller.err(linesOf([notTheCause]))

  for (const { name, isCheck, reason } of followed) {
    const gap = isCheck && gapInReason(reason)
    if (gap) caller.err(linesOf([`The check ${name} decides nothing, because the simulation cannot judge it: ${gap}`]))
  }

  const { showSimulationNotes } = await import("./simulation-notes.ts")
  if (verdict === "converged" || verdict === "timed out") await ifAnswered(showSimulationNotes(caller, stack))
  // A check that has not run has neither converged nor failed.
  const services = followed.filter(
    (service) => unwell.includes(service) || !service.isCheck || service.reason !== notRunMessage,
  ).length
  return { type: "verdict", verdict, converged: services - unwell.length, services }
}

/** Whether a check has not started in this release, so that its tasks and their logs belong to an earlier one. */
function isUnstartedCheck({ isCheck, verdict, condition }: Followed, release: ShownRelease | undefined): boolean {
  if (!isCheck || verdict === "failed" || release === undefined) return false
  return (condition?.slots ?? []).every(({ task }) => Date.parse(task.CreatedAt) < Date.parse(release.At))
}

/** Warns of the stack's services that run on another node than their data. */
async function warnOfLeftData(
  caller: ReleaseCaller,
  stack: string,
  specs: ReadonlyArray<ServiceSpec>,
  started: ReadonlyArray<string> = [],
): Promise<void> {
  if (specs.every((spec) => claimsOfSpec(spec).length === 0 && !isOfProject(spec.Labels))) return
  try {
    const known = await volumesIfKnown(caller, stack)
    const { Volumes: volumes = [], Warnings = [] } = known ?? {}
    for (const line of resetWarnings(known, started)) caller.err(`${line}\n`)
    caller.err(adviceOf(Warnings.map((warning) => `Warning: ${warning}`)))
    for (const { Service, Message } of volumes.flatMap(({ WithoutData = [] }) => WithoutData))
      if (specs.some(({ Name }) => Name === Service)) caller.err(adviceOf([`Warning: ${Message}`]))
  } catch (error) {
    // The deploy already has its outcome, which this error must not change.
    if (!(error instanceof CliError)) throw error
    caller.err(`Warning: could not check whether the services have their data: ${shownLine(error.message)}\n`)
  }
}
