import * as Result from "effect/Result"
import { bool, type FlagValues, list, text } from "../../cli/args/flag.ts"
import type { Cli } from "../../cli/cli.ts"
import { progressFlags } from "../../cli/compose/progress.ts"
import {
  type ComposeError,
  decodeText,
  dotEnvOver,
  type LoadedProject,
  type ProjectInput,
  type SourceFile,
} from "../../compose/index.ts"
import { existsSync, statSync } from "../../core/platform/files.ts"
import { dirname, join, relative, resolve } from "../../core/platform/path.ts"
import { processEnvironment } from "../environment.ts"
import { CliError } from "../errors.ts"
import { fileReader } from "../files/read.ts"
import { type Environment, isTrue } from "./environment.ts"
import { sayRead, warn } from "./report.ts"

/** Options that select the project. Like docker, they can precede the subcommand. */
export const projectFlags = {
  "all-resources": bool("Include all resources, even those not used by services"),
  ...progressFlags,
  compatibility: bool("Run compose in backward compatibility mode"),
  "env-file": list("Specify an alternate environment file"),
  file: list("Compose configuration files", { short: "f" }),
  profile: list("Specify a profile to enable"),
  "project-directory": text(
    "Specify an alternate working directory\n(default: the path of the, first specified, Compose file)",
  ),
  "project-name": text("Project name", { short: "p" }),
} as const

export interface ProjectChoice {
  readonly envFiles: ReadonlyArray<string>
  readonly files: ReadonlyArray<string>
  readonly profiles: ReadonlyArray<string>
  readonly directory: string
  readonly name: string
}

export type ProjectFlags = FlagValues<typeof projectFlags>

export const choiceOf = (flags: ProjectFlags): ProjectChoice => ({
  envFiles: flags["env-file"],
  files: flags.file,
  profiles: flags.profile,
  directory: flags["project-directory"],
  name: flags["project-name"],
})

export type LoadChoices = Omit<
  ProjectInput,
  "files" | "paths" | "directory" | "env" | "readFile" | "name" | "profiles"
> & {
  /** The files that were read are not told of. */
  readonly isQuiet?: boolean
}

const fail = (message: string): never => {
  throw new CliError(message)
}

export const readText = (path: string, shown: string, cli: Pick<Cli, "onRead"> = {}): string => {
  const read = fileReader(cli)(path, shown)
  if (Result.isFailure(read)) return fail(read.failure)
  return Result.getOrElse(decodeText(read.success), ({ at, message }) =>
    fail(`${shown}:${at.line}:${at.column}: ${message}`),
  )
}

/** Absolute paths of `--env-file` or COMPOSE_ENV_FILES. No shell expands the tilde of `--env-file=~/.env`. */
export const namedEnvFiles = (cli: Cli, { envFiles }: ProjectChoice): ReadonlyArray<string> =>
  (envFiles.length > 0 ? envFiles : (cli.env.COMPOSE_ENV_FILES ?? "").split(",").filter((path) => path !== "")).map(
    (path) =>
      resolve(
        cli.cwd,
        path.replace(/^~(?=\/)/, (tilde) => cli.env.HOME ?? tilde),
      ),
  )

/** The environment files in use: those that were named, or a folder's `.env`. */
const envFilesOf = (cli: Cli, choice: ProjectChoice, directory: string): ReadonlyArray<string> => {
  const named = namedEnvFiles(cli, choice)
  for (const path of named) {
    if (!existsSync(path)) fail(`couldn't find env file: ${path}`)
    if (statSync(path).isDirectory()) fail(`${path} is a directory`)
  }
  if (named.length > 0 || isTrue(cli.env.COMPOSE_DISABLE_ENV_FILE)) return named
  const own = join(directory, ".env")
  return isFile(own) ? [own] : []
}

const environmentOf = (cli: Cli, env: Environment, files: ReadonlyArray<string>): Environment =>
  dotEnvOver(
    env,
    files.map((path) => ({ path, text: readText(path, path, cli) })),
    fail,
  )

function directoryOf(cli: Cli, { directory }: ProjectChoice, files: ReadonlyArray<string>): string {
  const first = files.find((path) => path !== "-")
  return resolve(cli.cwd, directory || (first === undefined ? "." : dirname(first)))
}

/** The environment before the project's files are known, which may itself name them. */
export interface EarlyEnvironment {
  readonly env: Environment
  readonly files: ReadonlyArray<string>
}

export function earlyEnvironment(cli: Cli, choice: ProjectChoice): EarlyEnvironment {
  const files = envFilesOf(cli, choice, directoryOf(cli, choice, choice.files))
  return { files, env: environmentOf(cli, { PWD: cli.cwd, ...processEnvironment(cli) }, files) }
}

const sourceOf = async (cli: Cli, path: string): Promise<SourceFile> => {
  const shown = path === "-" ? path : relative(cli.cwd, path).startsWith("..") ? path : relative(cli.cwd, path)
  if (path !== "-") return { path: shown, text: readText(path, path) }
  const decoded = decodeText(await cli.stdin(stdinMax))
  return { path, text: Result.getOrElse(decoded, ({ at, message }) => fail(`-:${at.line}: ${message}`)) }
}

/** Limit for stdin, slightly above the size of the largest compose file, so that larger ones are detected. */
export const stdinMax = 17 * 1024 * 1024

const profilesOf = (given: ReadonlyArray<string>, env: Environment): ReadonlyArray<string> =>
  given.length > 0 ? given : (env.COMPOSE_PROFILES ?? "").split(",").map((name) => name.trim())

/** The error when there is nothing to read. */
export const noFile = "no configuration file provided: not found"

/** What loads a project, or a part of it. */
type Load<T> = (input: ProjectInput) => Result.Result<T, ReadonlyArray<ComposeError>>

/** Finds, reads and loads a project. Warnings go to stderr. */
export async function readProject<T extends Pick<LoadedProject, "warnings" | "read">>(
  cli: Cli,
  choice: ProjectChoice,
  { isQuiet = false, ...choices }: LoadChoices,
  load: Load<T>,
  early: EarlyEnvironment = earlyEnvironment(cli, choice),
): Promise<Result.Result<T, ReadonlyArray<ComposeError>>> {
  const { paths, warnings } = discover(cli, choice.files, choice.directory, early.env)
  if (paths.length === 0) fail(noFile)
  const directory = directoryOf(cli, choice, paths)
  // The .env beside a file that was found elsewhere only adds what is not set yet.
  const late = envFilesOf(cli, choice, directory).filter((path) => !early.files.includes(path))
  const env = environmentOf(cli, early.env, late)
  const files: Array<SourceFile> = []
  for (const path of paths) files.push(await sourceOf(cli, path))
  warn(cli, warnings)
  const loaded = load({
    files,
    paths,
    directory,
    env,
    readFile: fileReader(cli),
    name: choice.name !== "" ? choice.name : (env.COMPOSE_PROJECT_NAME ?? ""),
    profiles: profilesOf(choice.profiles, env),
    ...choices,
  })
  if (Result.isFailure(loaded)) return loaded
  warn(cli, loaded.success.warnings)
  if (!isQuiet)
    sayRead(
      cli,
      [...files.map((file) => file.path), ...loaded.success.read.filter((path) => !isEnvFile(path))],
      [...early.files, ...late, ...loaded.success.read.filter(isEnvFile)].map((path) => shorter(cli, path)),
    )
  return loaded
}

const isEnvFile = (path: string): boolean => !/\.ya?ml$/.test(path)
const shorter = (cli: Cli, path: string): string => {
  const short = relative(cli.cwd, path)
  return short.startsWith("..") ? path : short
}

/** In the order of preference. */
const names = ["compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"]
const overrides = [
  "compose.override.yml",
  "compose.override.yaml",
  "docker-compose.override.yml",
  "docker-compose.override.yaml",
]

const isFile = (path: string): boolean => existsSync(path) && !statSync(path).isDirectory()

const found = (candidates: ReadonlyArray<string>, directory: string): ReadonlyArray<string> =>
  candidates.map((name) => join(directory, name)).filter(isFile)

interface Discovered {
  /** absolute, or "-" */
  readonly paths: ReadonlyArray<string>
  readonly warnings: ReadonlyArray<string>
}

const several = (kind: string, paths: ReadonlyArray<string>): ReadonlyArray<string> =>
  paths.length < 2
    ? []
    : [`Found multiple ${kind} files with supported names: ${paths.join(", ")}`, `Using ${paths[0]}`]

/** The first folder from here upwards that has a compose file, and its override file. */
const searchUpwards = (start: string): Discovered => {
  for (let directory = start; ; directory = dirname(directory)) {
    const candidates = found(names, directory)
    const [winner] = candidates
    if (winner !== undefined) {
      const over = found(overrides, directory)
      return {
        paths: [winner, ...over.slice(0, 1)],
        warnings: [...several("config", candidates), ...several("override", over)],
      }
    }
    if (dirname(directory) === directory) return { paths: [], warnings: [] }
  }
}

/** Finds a project's files: those given, those in COMPOSE_FILE, or the default ones. */
const discover = (
  cli: Cli,
  given: ReadonlyArray<string>,
  projectDirectory: string,
  env: Readonly<Record<string, string>>,
): Discovered => {
  const absolute = (path: string): string => (path === "-" ? path : resolve(cli.cwd, path))
  if (given.length > 0) return { paths: given.map(absolute), warnings: [] }
  const listed = env.COMPOSE_FILE
  if (listed !== undefined && listed !== "") {
    return { paths: listed.split(env.COMPOSE_PATH_SEPARATOR || ":").map(absolute), warnings: [] }
  }
  return searchUpwards(projectDirectory === "" ? cli.cwd : resolve(cli.cwd, projectDirectory))
}
