// Takes a project through the scenarios, one after the other on the same cluster.

import * as api from "../../../client/api/index.ts"
import { CliError, ifAnswered } from "../../../client/errors.ts"
import { mountSources } from "../../../compose/engine/project.ts"
import type { Project, Service } from "../../../compose/spec/types.ts"
import { joined } from "../../../core/counted.ts"
import { descope } from "../../../core/model/stack.ts"
import { isRunnableCheck } from "../../../nodes/manager/stacks/check-runs.ts"
import { writesData } from "../../../scheduler/data/holdings.ts"
import { NotStarted } from "../../compose/deployed/lifecycle.ts"
import { gatherEvidence } from "./evidence.ts"
import { explained } from "./explain.ts"
import type { FileSurvey } from "./file-survey.ts"
import { type Recall, worstOf } from "./memory.ts"
import { awaitRecovery } from "./recovery.ts"
import { repair } from "./repair.ts"
import { isDown, type RealOutcome, summaryOf } from "./report.ts"
import { RunningCheck } from "./running-check.ts"
import { type RealScenario, runningOn, type Stage, servicesOf, startTitle, until, withKillFirst } from "./scenarios.ts"
import { neededBy, setAsideStuck } from "./stuck.ts"
import { outageBetween } from "./timeline.ts"

const untouched = { services: [], lasted_ms: 0, failed_ms: 0, unchecked_ms: 0 }

const skip = ({ title }: RealScenario, skipped: string): RealOutcome => ({ title, ...untouched, skipped })

/** Adds the scenarios that have no outcome as not run. */
export const withRest = (
  outcomes: ReadonlyArray<RealOutcome>,
  scenarios: ReadonlyArray<RealScenario>,
  reason: string,
): ReadonlyArray<RealOutcome> => [
  ...outcomes,
  ...scenarios
    .filter(({ title }) => !outcomes.some((outcome) => outcome.title === title))
    .map((rest) => skip(rest, reason)),
]

/** What the rehearsal has found so far. It is filled in as it goes, so that an interrupted run can still report it. */
interface Findings {
  readonly survey: FileSurvey
  readonly outcomes: Array<RealOutcome>
}

interface Playing extends Stage {
  /** All checks, including those that are stuck. */
  readonly allChecks: ReadonlyArray<RunningCheck>
}

export async function playScenarios(
  empty: Omit<Stage, "checks">,
  project: Project,
  scenarios: ReadonlyArray<RealScenario>,
  findings: Findings,
): Promise<void> {
  const { cli, stack, progress, stuck } = empty
  cli.err(`Deploying ${stack}\n`)
  progress.begin(startTitle, 1, scenarios.length + 1)
  try {
    await explained({ ...empty, checks: [] }, empty.deploy([]))
  } catch (error) {
    // Exit code 1 means that the project was refused or could not be built.
    if (!(error instanceof CliError) || error.exitCode === 1) throw error
    // The sleep throws if the error came from an interrupt.
    await cli.sleep(0)
    const failure = { reason: await reasonOf(empty, error), ...(await gatherEvidence({ ...empty, checks: [] }, 0)) }
    findings.outcomes.push(...withRest([{ title: startTitle, ...untouched, failure }], scenarios, stillBroken))
    return
  }

  const allChecks = (await servicesOf(empty))
    .filter(({ Spec }) => isRunnableCheck(Spec))
    .map((service) => {
      const key = descope(stack, service.Spec.Name)
      const isTied = writesData(service.Spec) || isTiedToNode(project.services.get(key))
      return new RunningCheck(empty, key, service, !isTied)
    })
  try {
    const stage = {
      ...empty,
      allChecks,
      get checks() {
        return allChecks.filter(({ name }) => !stuck.has(name))
      },
    }
    const playing = explained(stage, playAll(stage, scenarios, findings))
    // The checks are in the race only to pass on their errors: they do not end by themselves.
    await Promise.race([playing, ...allChecks.map((check) => check.repeat())])
    await playing
  } finally {
    for (const check of allChecks) check.stop()
  }
}

const stillBroken = "the project did not work"
const noTask = "it has no running task"

/**
 * Returns why a deploy has failed. It asks the leader, because the output of a failed release suggests commands that
 * would reach the user's own cluster.
 */
async function reasonOf({ cli, stack }: Pick<Stage, "cli" | "stack">, error: CliError): Promise<string> {
  if (error.exitCode === 1) return error instanceof NotStarted ? error.fact : error.message
  const { Releases = [] } = (await ifAnswered(api.listReleases(cli.engine, stack))) ?? {}
  const { Action = "deploy", Outcome } = Releases.findLast(({ Undoes }) => Undoes === undefined) ?? {}
  return Outcome?.Reason ? `The ${Action} has failed: ${Outcome.Reason}` : `The ${Action} did not finish in time`
}

function isTiedToNode(service: Service = {}): boolean {
  const { network_mode, deploy } = service
  const isPlaced = Boolean(network_mode || deploy?.placement?.constraints?.length || deploy?.mode?.startsWith("global"))
  return isPlaced || mountSources(service, "volume").length > 0
}

async function playAll(
  stage: Playing,
  planned: ReadonlyArray<RealScenario>,
  { survey, outcomes }: Findings,
): Promise<void> {
  const { progress, checks } = stage
  const mayRemember = checks.some(({ canRemember }) => canRemember)
  const scenarios = mayRemember ? withKillFirst(planned) : planned
  const start = await play(stage, { title: startTitle, steps: [async () => {}] }, [])
  outcomes.push(start)
  let works = !isDown(start)
  // Survey the written files of all services now, because a later failure may keep a service's own scenario from
  // running.
  if (works) await survey.look(stage, await runningOn(stage))

  for (const scenario of scenarios) {
    if (!works) {
      outcomes.push(skip(scenario, stillBroken))
      continue
    }
    progress.begin(scenario.title, outcomes.length + 1, scenarios.length + 1)
    const running = await runningOn(stage, scenario.node)
    const affected = scenario.service ? [scenario.service] : running
    const needed = neededBy(scenario, affected, stage)
    if (needed.length > 0 || scenario.applies?.(running) === false) {
      const reason = needed.length > 0 ? `${joined(needed, "and")} did not work again` : noTask
      progress.say(`not run, because ${reason}`)
      outcomes.push(skip(scenario, reason))
      continue
    }

    await survey.look(
      stage,
      affected.filter((key) => !stage.stuck.has(key)),
    )
    const outcome = await play(stage, scenario, scenario.node ? running : [])
    // Repair only a project that is down. After the last scenario, a repair is needed only to verify the data.
    if (!isDown(outcome) || (scenario === scenarios.at(-1) && !mayRemember)) {
      outcomes.push(outcome)
      continue
    }
    // Record the failure before the repair, which takes minutes and may be interrupted.
    const unverified: Recall = { state: "unknown", reason: "the repair had not ended" }
    outcomes.push({ ...(mayRemember && { data: unverified }), ...outcome })
    const repaired = await withRepair(stage, outcome)
    outcomes.splice(-1, 1, repaired)
    works = repaired.repairedBy !== undefined || repaired.stuck !== undefined
  }
}

/**
 * Returns the worst result that the checks report about their data. A check for which `isInDoubt` holds is asked only
 * if it passes.
 */
async function recallAll(
  { allChecks, progress, stuck, cli }: Playing,
  earlier: Recall | undefined,
  isInDoubt = (name: string): boolean => stuck.has(name),
): Promise<Recall | undefined> {
  const remembering = allChecks.filter(({ canRemember }) => canRemember)
  if (remembering.length > 0) progress.waitFor("the checks to verify their data")
  const recalls = remembering.map(
    async (check): Promise<Recall | undefined> =>
      isInDoubt(check.name) && !check.isPassing
        ? { state: "unknown", reason: `${check.name} did not pass again` }
        : check.recall(),
  )
  const all = [earlier, ...(await Promise.all(recalls))]
  // The sleep throws if an interrupt has ended the runs of the checks.
  await cli.sleep(0)
  return worstOf(all)
}

async function withRepair(stage: Playing, outcome: RealOutcome): Promise<RealOutcome> {
  const { progress } = stage
  const repairedBy = await repair(stage, outcome.failure?.blamed)
  // The sleep throws if an interrupt has ended the repair.
  await stage.cli.sleep(0)
  progress.say(repairedBy ? "the project works again" : "that did not help")
  const stuck = repairedBy ? undefined : await setAsideStuck(stage)
  if (stuck?.length) progress.say(`Going on without ${joined(stuck, "and")}`)

  const data = await recallAll(stage, outcome.data, repairedBy || stuck ? undefined : () => true)
  if (data) progress.sayCause(data.reason)
  return { ...outcome, ...(repairedBy && { repairedBy }), ...(stuck && { stuck }), ...(data && { data }) }
}

async function play(
  stage: Playing,
  { title, node, steps }: RealScenario,
  services: ReadonlyArray<string>,
): Promise<RealOutcome> {
  const { cli, checks, progress } = stage
  let reason: string | undefined
  if (node) {
    for (const check of checks) await until(stage, "a leader", () => check.avoid(node))
    reason = await awaitRecovery(stage, { isBrief: true })
  }

  const begun = cli.now()
  let note: unknown
  let data: Recall | undefined
  for (const step of steps) {
    if (reason !== undefined) break
    try {
      note = await step(stage)
      reason = await awaitRecovery(stage)
      if (reason === undefined) data = await recallAll(stage, data)
      // The plain runs may have begun to fail meanwhile.
      if (data?.state === "unknown") reason ??= await awaitRecovery(stage)
    } catch (error) {
      if (!(error instanceof CliError)) throw error
      // The sleep throws if the error came from an interrupt.
      await cli.sleep(0)
      reason = await reasonOf(stage, error)
    }
  }

  const ended = cli.now()
  const failure = reason === undefined ? failureOf(data) : { reason, ...(await gatherEvidence(stage, begun)) }
  const outcome = {
    title,
    services,
    lasted_ms: ended - begun,
    ...outageBetween(
      checks.map(({ runs }) => runs),
      begun,
      ended,
    ),
    ...(typeof note === "string" && { note }),
    ...(data && { data }),
    ...(failure && { failure }),
    ...(stage.stuck.size > 0 && { without: [...stage.stuck] }),
  }
  progress.say(summaryOf(outcome))
  if (failure) progress.sayCause(failure.cause ?? failure.reason)
  return outcome
}

function failureOf(data: Recall | undefined): RealOutcome["failure"] {
  if (data === undefined || data.state === "unknown") return undefined
  return { reason: data.reason, cause: data.reason, diagnosis: [], logs: {}, hasRecovered: true }
}
