// The command `drydock rehearse --real`.

import * as api from "../../../client/api/index.ts"
import { ensureImage } from "../../../client/container-nodes/image.ts"
import { checkOuterEngine, findOuterEngine, type OuterEngine } from "../../../client/container-nodes/outer-engine.ts"
import { deploy } from "../../../client/deploy/deploy.ts"
import { BuildFailure } from "../../../client/deploy/images/build.ts"
import { parsePlatform, platformName } from "../../../client/deploy/images/platforms.ts"
import { asksForPull } from "../../../client/deploy/images/published.ts"
import type { ProjectToDeploy } from "../../../client/deploy/options.ts"
import { CliError, interrupted } from "../../../client/errors.ts"
import { pullImage } from "../../../client/registry/pull.ts"
import { topologicalOrder } from "../../../compose/engine/project.ts"
import type { Project } from "../../../compose/spec/types.ts"
import { type Severity, severities } from "../../../rehearsal/findings/rule.ts"
import type { Played } from "../../../rehearsal/report/document.ts"
import { duration } from "../../../rehearsal/words.ts"
import type { Cli } from "../../cli.ts"
import type { Command } from "../../command.ts"
import { DeployPrinter } from "../../deploy/printer.ts"
import { parsePaths, readForDeploy } from "../../deploy/request.ts"
import { parseCommand } from "../../dispatch.ts"
import type { Output } from "../../stack/live-lines.ts"
import { checkPlatform } from "../../up/containers/boot.ts"
import { withParts } from "../../written.ts"
import { withRealCluster } from "./cluster.ts"
import { FileSurvey } from "./file-survey.ts"
import type { RealFlags } from "./flags.ts"
import { playScenarios, withRest } from "./play.ts"
import { Progress } from "./progress.ts"
import { assumptionsOf, builderOf, fitProject, nodeNames } from "./project.ts"
import { checkProject } from "./refusals.ts"
import { type RealOutcome, reportOf } from "./report.ts"
import { type RealScenario, scenariosOf, startTitle } from "./scenarios.ts"
import { copyToNodes, stepImagesOf } from "./step-images.ts"
import { summarize, type Terminal } from "./summary.ts"

const terminated = 143

/**
 * Runs a real rehearsal. With a `terminal`, a long report is shortened. `least` is the mildest problem that fails the
 * command. If the result has an `interrupt`, the report covers the scenarios before it: print the report, then throw
 * it.
 */
export async function rehearseReal(
  caller: Cli,
  flags: RealFlags & { readonly only: string; readonly least: Severity },
  files: ReadonlyArray<string>,
  terminal: Terminal | undefined,
): Promise<Played & { readonly interrupt?: CliError }> {
  checkPlatform()
  const begun = caller.now()
  const choice = { files, envFiles: flags["env-file"], profiles: flags.profile, directory: "", name: "" }
  const loaded = await readForDeploy(caller, choice, { noTrunc: true })
  const { project } = loaded
  checkProject(loaded)
  const scenarios = chosen(scenariosOf(project), flags.only)

  const outer = await findOuterEngine(flags.engine, caller.env)
  await checkOuterEngine(outer, nodeNames.length, caller.env)
  const pulled = await pullImages(caller, outer, project)
  await warnOfEmulation(caller, outer, loaded)

  const progress = new Progress(caller)
  const survey = new FileSurvey()
  const isClosed = !flags["allow-network"]
  const nodes = { outer, baseImage: flags["base-image"], isClosed }
  const outcomes: Array<RealOutcome> = []
  const playing = withRealCluster(caller, nodes, async (cluster) => {
    for (const image of stepImagesOf(project)) await copyToNodes(cluster, image)

    const deployFitted = (released: ReadonlyArray<string>): Promise<void> =>
      quietly(cluster.cli, (log) => {
        progress.waitFor("the deploy")
        const fitted = fitProject(loaded, { cluster: cluster.id, pulled, released })
        const { listener } = new DeployPrinter(log)
        return deploy(cluster.cli, fitted, {
          buildOn: outer.name,
          nodesEmulate: true,
          paths: parsePaths(flags.path),
          ...listener,
        })
      })
    const command = (which: Command, ...args: ReadonlyArray<string>): Promise<void> =>
      quietly(cluster.cli, ({ out, err }) => {
        const cli = withParts(cluster.cli, { out, err, isTerminal: false, isErrorTerminal: false })
        return which.run(cli, parseCommand(which, ["drydock"], args))
      })
    const { services } = project
    const dependenciesOf = (key: string): ReadonlyArray<string> => [...(services.get(key)?.depends_on?.keys() ?? [])]
    const stage = {
      ...cluster,
      stack: project.name,
      order: topologicalOrder(services.keys(), dependenciesOf),
      dependenciesOf,
      stuck: new Set<string>(),
      usualErrors: new Set<string>(),
      progress,
      killed: new Set<string>(),
      deploy: deployFitted,
      command,
    }
    await playScenarios(stage, project, scenarios, { survey, outcomes })
  })
  const interrupt = await playing.catch((error: unknown) => {
    // Only SIGINT and SIGTERM lead to a partial report. After SIGHUP there is nobody to read it.
    const isAsked = error instanceof CliError && [interrupted, terminated].includes(error.exitCode)
    if (isAsked && outcomes.length > 0) return error
    throw error
  })
  const name = files.join(", ") || project.name
  const took_ms = caller.now() - begun
  const report = reportOf(withRest(outcomes, scenarios, "the rehearsal was interrupted"), {
    name,
    isInterrupted: Boolean(interrupt),
    assumed: assumptionsOf(project),
    isClosed,
    took_ms,
    unsaved: survey.unsaved,
    unread: survey.unread,
    waits_ms: progress.waits_ms,
    countsOutages: severities.indexOf(flags.least) >= severities.indexOf("short-outage"),
  })
  const text = terminal ? summarize(report, duration(took_ms), terminal) : report.text
  return { ...report, text, ...(interrupt && { interrupt }) }
}

function chosen(scenarios: ReadonlyArray<RealScenario>, only: string): ReadonlyArray<RealScenario> {
  const titles = [startTitle, ...scenarios.map(({ title }) => title)]
  if (only === "") return scenarios
  if (titles.includes(only)) return scenarios.filter(({ title }) => title === only)
  throw new CliError(`there is no scenario '${only}'. The scenarios are:\n  ${titles.join("\n  ")}`)
}

/**
 * Pulls the images that are not built onto the outer engine. Returns the services with `build` whose pull policy asks
 * for the published image, and whose pull has worked.
 */
async function pullImages(cli: Cli, outer: OuterEngine, project: Project): Promise<ReadonlyArray<string>> {
  for (const image of stepImagesOf(project)) await ensureImage(cli, outer, image)

  const pulled: Array<string> = []
  for (const [key, service] of project.services) {
    const { image, build, platform } = service
    if (image === undefined) continue
    if (builderOf(project, key) === undefined) await ensureImage(cli, outer, image, platform)
    if (!build || !asksForPull(service)) continue
    try {
      // Always pull, because the engine may have an old build under that name.
      await pullImage(withParts(cli, { engine: outer.engine }), image, platform)
      pulled.push(key)
    } catch (error) {
      if (!(error instanceof CliError) || error.exitCode === interrupted) throw error
    }
  }
  return pulled
}

/**
 * Warns of images that need emulation. The nodes share the emulators of their engine's kernel, and no engine reports
 * which it has.
 */
async function warnOfEmulation(
  cli: Cli,
  { engine, info }: OuterEngine,
  { project, env }: ProjectToDeploy,
): Promise<void> {
  const nameOf = (platform: string): string => platformName(parsePlatform(platform))
  for (const [key, { image = "", platform }] of project.services) {
    const wanted =
      platform ||
      (builderOf(project, key) ? env.DOCKER_DEFAULT_PLATFORM : (await api.inspectImage(engine, image)).Architecture)
    if (wanted && nameOf(wanted) !== nameOf(info.Architecture ?? wanted))
      cli.err(
        `Warning: the engine has to emulate ${nameOf(wanted)} for ${key}. If that fails with "exec format error", install qemu-user-static on the engine's host\n`,
      )
  }
}

/** Runs `act` and discards its progress. If it fails, the error includes what it has written to standard error. */
async function quietly(cli: Cli, act: (log: Output) => Promise<unknown>): Promise<void> {
  let output = ""
  const err = (text: string | Uint8Array): void => {
    output += Buffer.from(text).toString()
  }
  try {
    await act({ out: () => {}, err, now: () => cli.now() })
  } catch (error) {
    if (!(error instanceof CliError)) throw error
    // The sleep throws if the error came from an interrupt.
    await cli.sleep(0)
    throw new CliError(
      `${output}${error instanceof BuildFailure ? error.cause.message : error.message}`.trim(),
      error.exitCode,
    )
  }
}
