import { planDeploy } from "../../client/deploy/deploy.ts"
import { CliError } from "../../client/errors.ts"
import { linesOf } from "../../client/tasks/output.ts"
import { sourcesLabel } from "../../core/model/in-place.ts"
import { containerNameLabel } from "../../core/model/labels/project-labels.ts"
import { changesStack, type ShownStep } from "../../nodes/protocol/release.ts"
import type { Cli } from "../cli.ts"
import { logicalDirectory } from "../compose/command.ts"
import { type ChoiceFlags, choiceOf } from "../compose/project.ts"
import { withParts } from "../written.ts"
import { projectPlanLines } from "./plan.ts"
import { DeployPrinter } from "./printer.ts"
import { type DeployFlags, readForDeploy } from "./request.ts"

/** `stack diff` of a compose project. It has to build, since only the image shows whether the sources have changed. */
export async function diffProject(
  caller: Cli,
  flags: ChoiceFlags & Pick<DeployFlags, "build-on" | "no-build" | "prune">,
): Promise<void> {
  const { output, listener } = new DeployPrinter(caller, { quiet: !caller.isTerminal, dryRun: true })
  const cli = withParts(caller, { cwd: logicalDirectory(caller), err: output.err })
  const project = await readForDeploy(cli, choiceOf(flags), { noTrunc: true })
  const options = { buildOn: flags["build-on"], noBuild: flags["no-build"], prune: flags.prune, timeout_ms: 0 }
  const { built, release } = await planDeploy(cli, project, { ...options, ...listener })

  if (!release.Steps.some(isDifference)) return output.out(`stack ${built.namespace}: no changes\n`)
  output.out(linesOf(projectPlanLines(built, release, { isComplete: false, isFolded: false })))
  throw new CliError("")
}

/** The labels that a service from an earlier release lacks, even if its files have not changed. */
const addedLabels = [containerNameLabel, sourcesLabel].map((label) => `Labels.${label}`)

function isDifference(step: ShownStep): boolean {
  const { Changes = [] } = step
  const onlyAddsLabels =
    Changes.length > 0 && Changes.every(({ path, before }) => addedLabels.includes(path) && before === undefined)
  return changesStack(step) && !onlyAddsLabels
}
