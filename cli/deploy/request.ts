// Turns the command line into the project and the options of a deploy.

import { existsSync, statSync } from "node:fs"
import { resolve } from "node:path"
import * as Result from "effect/Result"
import { noFile, type ProjectChoice, type ProjectReader, readProject } from "../../client/compose/read-project.ts"
import type { DeployOptions, ProjectToDeploy } from "../../client/deploy/options.ts"
import { isAnswer } from "../../client/deploy/path-error.ts"
import { checkPrune, loadWith } from "../../client/deploy/selection.ts"
import { CliError } from "../../client/errors.ts"
import { VariableUses } from "../../client/release/variable-uses.ts"
import { missingBaseError } from "../../compose/override.ts"
import { renderErrors } from "../../compose/render.ts"
import type { ProjectInput } from "../../compose/spec/load.ts"
import { shellWord, shellWords } from "../../core/shell-word.ts"
import { bool, type Flag, type FlagValues, list, text } from "../args/flag.ts"
import { projectFlags } from "../compose/project.ts"
import { foldUnsetVariables } from "../stack/plan/fold.ts"
import { allowMissingFlag, jobOptions, releaseFlags, timeoutOf } from "../stack/release-flags.ts"
import type { PrintOptions } from "./printer.ts"

/** The option --in-place. It is undefined if not given, and the cluster's remembered choice then applies. */
const inPlaceFlag: Flag<boolean | undefined> = {
  ...bool("Bind-mount relative paths from this folder, which must be on a node. Remembered until --in-place=false"),
  initial: undefined,
}

export const deployFlags = {
  ...releaseFlags,
  "allow-missing": allowMissingFlag,
  "build-on": text(
    'Engine that builds: "manager", a docker context or an address (default: the local one, if it has the nodes\' platform)',
  ),
  "dry-run": bool("Build and show the plan with all advice, but upload and change nothing"),
  "env-file": projectFlags["env-file"],
  file: projectFlags.file,
  "in-place": inPlaceFlag,
  "no-build": bool("Pull the image of each service that has both image and build, instead of building it"),
  "no-trunc": bool("Do not shorten long lists and repeated warnings"),
  path: list("What a mounted path becomes: PATH=ship, all, empty, seed or detach. The cluster remembers it"),
  profile: projectFlags.profile,
  "project-directory": projectFlags["project-directory"],
  "project-name": projectFlags["project-name"],
  prune: bool("Remove services that are no longer in the project"),
  pull: bool("Get the present version of every tag, also for services with data"),
  "skip-checks": bool("Do not let the project's checks decide this release. The history records it"),
}

export type DeployFlags = FlagValues<typeof deployFlags>

export const deployOptionsOf = (flags: DeployFlags, services: ReadonlyArray<string>): DeployOptions => ({
  ...jobOptions(flags),
  services,
  paths: parsePaths(flags.path),
  allowMissing: flags["allow-missing"],
  inPlace: flags["in-place"],
  buildOn: flags["build-on"],
  noBuild: flags["no-build"],
  pull: flags.pull,
  prune: flags.prune,
  skipChecks: flags["skip-checks"],
  dryRun: flags["dry-run"],
  detach: flags.detach,
  timeout_ms: timeoutOf(flags.timeout),
})

export const printOptionsOf = (flags: DeployFlags): PrintOptions => ({
  quiet: flags.quiet,
  dryRun: flags["dry-run"],
  noTrunc: flags["no-trunc"],
})

/** Parses the values of --path. */
export const parsePaths = (flags: ReadonlyArray<string>): NonNullable<DeployOptions["paths"]> =>
  flags.map((flag) => {
    const [, path = "", word = ""] = /^(.+)=(.*)$/s.exec(flag) ?? []
    if (!isAnswer(word)) throw new CliError(`--path takes PATH=ship, all, empty, seed or detach, not ${flag}`)
    return [path, word]
  })

/** Reads a project with the profiles of the named services, and prints its warnings. */
export async function readForDeploy(
  reader: ProjectReader,
  choice: ProjectChoice,
  { services = [], prune = false, noTrunc }: Pick<DeployOptions, "services" | "prune"> & Pick<PrintOptions, "noTrunc">,
  load: typeof loadWith = loadWith,
): Promise<ProjectToDeploy> {
  // Report a mistake in the arguments before any in the files.
  checkPrune({ services, prune })
  const read = await readProject(reader, choice, { forSwarm: true, isBrief: true }, (input) => {
    const uses = new VariableUses(input.directory)
    const result = load(services, uses.watching(input))
    if (Result.isFailure(result) && choice.files.length > 0) checkHasBase(reader, input)
    return Result.map(result, (loaded) => ({
      ...loaded,
      input,
      uses,
      warnings: noTrunc ? loaded.warnings : foldUnsetVariables(loaded.warnings),
    }))
  }).catch((error: unknown) => explainNoProject(reader, services, error))
  return Result.getOrThrowWith(read, (errors) => new CliError(renderErrors(errors, "config")))
}

function checkHasBase({ cwd }: ProjectReader, { files, readFile }: ProjectInput): void {
  const error = missingBaseError(
    files,
    (path) => readFile(resolve(cwd, path)),
    (paths) => `drydock deploy ${shellWords(paths.flatMap((path) => ["-f", path]))}`,
  )
  if (error) throw new CliError(error)
}

/** Rethrows an error, and adds advice to Docker's message for a missing compose file. */
function explainNoProject({ cwd }: Pick<ProjectReader, "cwd">, args: ReadonlyArray<string>, error: unknown): never {
  if (!(error instanceof CliError) || error.message !== noFile) throw error

  const missing = `${noFile}\nThere is no compose.yaml or docker-compose.yml in the folder, or in any above it.`
  const path = args.find((arg) => existsSync(resolve(cwd, arg)))
  if (path === undefined) throw new CliError(`${missing}\nRun this in your project's folder, or name its file with -f.`)

  const flag = statSync(resolve(cwd, path)).isDirectory() ? "--project-directory" : "-f"
  throw new CliError(
    `${missing}\nAn argument names a service. To deploy that path: drydock deploy ${shellWord(flag)} ${shellWord(path)}`,
  )
}
