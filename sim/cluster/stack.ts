import * as Result from "effect/Result"
import { wantedStack } from "../../client/wanted-stack.ts"
import {
  type ComposeError,
  convertStack,
  ignoredText,
  type LoadedStack,
  namespaceLabel,
  type ReadFile,
  renderErrors,
  type SourceFile,
  type StackConfig,
  type StackSpecs,
  type StackTarget,
} from "../../compose/index.ts"
import { loadForDeploy } from "../../compose/load-for-deploy.ts"
import { withProjectHint } from "../../compose/project-hint.ts"
import { readFileSync } from "../../core/platform/files.ts"
import { dirname, resolve } from "../../core/platform/path.ts"
import { shownText } from "../../core/shown-text.ts"
import type { AnswerTo } from "../../nodes/manager/controlapi/answers.ts"
import type { ControlRequest } from "../../nodes/manager/controlapi/request.ts"
import type { Deployed, PlanOptions, ReleaseOptions } from "../../nodes/protocol/release.ts"
import { RequestError } from "./errors.ts"

/**
 * A compose file by its path, or its text (then relative paths in it start at `dir`, by default the working directory).
 */
export type StackFile = { readonly path: string } | { readonly text: string; readonly dir?: string }

/** One or more compose files. Each overrides those before it. Relative paths start at the first. */
export type StackFiles = StackFile | ReadonlyArray<StackFile>

export const listOfFiles = (files: StackFiles): ReadonlyArray<StackFile> => [files].flat()

export interface ReadOptions {
  /** The variables for interpolation. Default: nothing is set. */
  readonly env?: Readonly<Record<string, string>>
  /** Reads the files that the compose file refers to. */
  readonly readFile?: ReadFile
}

/**
 * A stack file is invalid, or cannot be deployed. The message lists the errors, those in a file with their position. A
 * refused rollback throws it too.
 */
export class StackError extends Error {
  override readonly name = "StackError"

  /** The message quotes a file, so its control characters are escaped. */
  constructor(message: string) {
    super(shownText(message))
  }
}

/** Sends a request to the cluster and returns the answer. Throws if it is refused. */
export type ClusterRequest = <R extends ControlRequest>(request: R) => AnswerTo<R>

/** Loads and converts a stack file. `ignored` has Docker's warnings about the options that it leaves out. */
export function readStack(
  file: StackFile,
  stack: string,
  options: ReadOptions = {},
): {
  specs: StackSpecs
  config: StackConfig
  ignored: string
  documents: LoadedStack["documents"]
  loaded: LoadedStack
} {
  const loaded = loadStackFile(file, options)
  const { config, documents, ignored } = loaded
  return { specs: convertLoaded(loaded, stack, options), config, ignored: ignoredText(ignored), documents, loaded }
}

export function sourcesOf(files: StackFiles): {
  readonly sources: ReadonlyArray<SourceFile>
  readonly directory: string
} {
  const list = listOfFiles(files)
  const [first = { text: "" }] = list
  const sources = list.map((file) =>
    "text" in file ? { path: "-", text: file.text } : { path: file.path, text: readFileSync(file.path, "utf8") },
  )
  return { sources, directory: resolve("text" in first ? (first.dir ?? ".") : dirname(first.path)) }
}

export const orThrow = <A>(result: Result.Result<A, ReadonlyArray<ComposeError>>): A =>
  Result.getOrThrowWith(result, (errors) => new StackError(renderErrors(errors, "deploy")))

export function loadStackFile(files: StackFiles, { env = {}, readFile = readWhole }: ReadOptions): LoadedStack {
  const { sources, directory } = sourcesOf(files)
  const input = { files: sources, workingDir: directory, env, readFile }
  return orThrow(Result.mapError(loadForDeploy(input), (errors) => withProjectHint(errors, input)))
}

export const convertLoaded = (
  loaded: LoadedStack,
  namespace: string,
  { readFile = readWhole }: ReadOptions,
  target?: StackTarget,
): StackSpecs => orThrow(convertStack(loaded, { namespace, readFile, target }))

/** Asks the managers for a release, as the command does. Throws if it is refused; nothing has changed then. */
export function deploySpecs(
  specs: StackSpecs,
  ask: ClusterRequest,
  options: PlanOptions & ReleaseOptions = {},
): Deployed {
  const deployed = ask({ op: "stack.deploy", stack: wantedStack(specs), keepImages: true, ...options })
  const [first] = deployed.Refusals
  if (first === undefined) return deployed
  const message = shownText(deployed.Refusals.map(({ Message }) => Message).join("\n"))
  // Callers catch a StackError for a service that cannot be created, and a RequestError for the other requests.
  const isNewService = first.Step?.Kind === "service" && first.Step.Action === "create"
  throw first.Error && !isNewService ? new RequestError({ ...first.Error, message }) : new StackError(message)
}

/**
 * Removes what carries the stack's label: services, secrets, configs, networks, in this order. Returns whether there
 * was anything.
 */
export function removeStack(stack: string, ask: ClusterRequest): boolean {
  const filters = { label: [`${namespaceLabel}=${stack}`] }
  const removed = [
    ...ask({ op: "service.list", filters, status: false }).map(({ ID }) => ask({ op: "service.remove", name: ID })),
    ...ask({ op: "secret.list", filters }).map(({ ID }) => ask({ op: "secret.remove", name: ID })),
    ...ask({ op: "config.list", filters }).map(({ ID }) => ask({ op: "config.remove", name: ID })),
    ...ask({ op: "network.list", filters }).map(({ Id }) => ask({ op: "network.remove", name: Id })),
  ]
  return removed.length > 0
}

/** Reads a file, or fails with Go's error message. */
export const readWhole: ReadFile = (path) => {
  try {
    return Result.succeed(readFileSync(path))
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    const why = code === "ENOENT" ? "no such file or directory" : code === "EISDIR" ? "is a directory" : String(code)
    return Result.fail(code === "EISDIR" ? `read ${path}: ${why}` : `open ${path}: ${why}`)
  }
}
