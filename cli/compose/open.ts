import * as Result from "effect/Result"
import { type Environment, isTrue } from "../../client/compose/environment.ts"
import { checkFormerName } from "../../client/compose/former-name.ts"
import { existingProject, type OpenProject } from "../../client/compose/open.ts"
import {
  type EarlyEnvironment,
  earlyEnvironment,
  namedEnvFiles,
  noFile,
  readProject,
} from "../../client/compose/read-project.ts"
import { warn } from "../../client/compose/report.ts"
import { CliError } from "../../client/errors.ts"
import { loadProject, type ProjectInput } from "../../compose/index.ts"
import type { Cli } from "../cli.ts"
import { findDeployed } from "./deployed/find.ts"
import { progressFor } from "./progress.ts"
import { choiceOf, type ProjectFlags } from "./project.ts"
import { failWith } from "./report.ts"

export const separatorOf = ({ compatibility }: ProjectFlags, env: Environment): string =>
  compatibility || isTrue(env.COMPOSE_COMPATIBILITY) ? "_" : "-"

interface OpenOptions {
  /**
   * Whether to read the services' env_files. Commands that create no container pass false, so the files may be missing.
   */
  readonly resolveEnvironment?: boolean
  /** False if the command works without an engine. */
  readonly usesEngine?: boolean
  readonly early?: EarlyEnvironment
}

/** Reads the project that the options choose. It must have the named `services`, whose profiles are activated. */
export async function openProject(
  cli: Cli,
  flags: ProjectFlags,
  services: ReadonlyArray<string> = [],
  { resolveEnvironment = true, usesEngine = true, early }: OpenOptions = {},
): Promise<OpenProject> {
  const choice = choiceOf(flags)
  const load = (input: ProjectInput) => Result.map(loadProject(input), (loaded) => ({ ...loaded, input }))
  const choices = { services, resolveEnvironment, allResources: flags["all-resources"], isQuiet: true }
  const loaded = await readProject(cli, choice, choices, load, early)
  if (Result.isFailure(loaded)) return failWith(cli, loaded.failure, "config", false)
  const { project, whole, disabled, root, env, variables, input } = loaded.success
  if (usesEngine) await checkFormerName(cli, input, project.name)
  const separator = separatorOf(flags, env)
  return {
    project: { ...project, separator },
    whole: { ...whole, separator },
    disabled,
    tree: root,
    input,
    env,
    variables,
    files: input.paths,
    envFiles: namedEnvFiles(cli, choice),
    directory: input.directory,
    progress: progressFor(cli, flags, env),
  }
}

/** Opens the project for a command that needs no file. A project that is only named is read from its containers. */
export async function openNamed(
  cli: Cli,
  flags: ProjectFlags,
  services: ReadonlyArray<string> = [],
): Promise<OpenProject> {
  const early = earlyEnvironment(cli, choiceOf(flags))
  const { env } = early
  // A user who names a project and no file does not mean a file that happens to be in this folder.
  if (flags["project-name"] === "" || flags.file.length > 0) {
    try {
      return await openProject(cli, flags, services, { resolveEnvironment: false, early })
    } catch (error) {
      if (!(error instanceof CliError) || !env.COMPOSE_PROJECT_NAME) throw error
      if (error.message !== noFile)
        warn(cli, [`using the project's containers instead of its files: ${error.message.split("\n")[0]}`])
    }
  }
  const project = await existingProject(cli, (flags["project-name"] || env.COMPOSE_PROJECT_NAME || "").toLowerCase())
  const none = { disabled: new Map(), variables: new Map(), files: [], envFiles: [] }
  return { ...none, project, whole: project, env, directory: cli.cwd, progress: progressFor(cli, flags, env) }
}

/**
 * Opens the project, as `openNamed` does, for a command that works only on the engine's own containers. Throws CliError
 * if the project is deployed.
 */
export async function openOnEngine(
  cli: Cli,
  flags: ProjectFlags,
  services: ReadonlyArray<string> = [],
): Promise<OpenProject> {
  const opened = await openNamed(cli, flags, services)
  if ((await findDeployed(cli, opened)) === undefined) return opened
  throw notOnEngine(opened)
}

export function notOnEngine(opened: OpenProject): CliError {
  return new CliError(
    `project ${opened.project.name} is deployed on the cluster, where this command does not work. These do: ps, top, logs, exec, run, cp, port, restart, stop, start and down. See also 'drydock stack --help'`,
  )
}
