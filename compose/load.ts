import * as Result from "effect/Result"
import type { StackConfig } from "./config.ts"
import type { LoadContext, WidenedPort } from "./decoder.ts"
import type { Document } from "./document.ts"
import type { ComposeError } from "./errors.ts"
import { type Environment, type Lookup, lookupIn, onEnvFileKey } from "./interpolate/lookup.ts"
import { interpolate } from "./interpolate.ts"
import { parse, type SourceFile } from "./parse.ts"
import { forbiddenProperties, type Ignored, ignoredProperties } from "./properties.ts"
import { sizeError } from "./size.ts"
import type { Project } from "./spec/types.ts"
import { decodeStack, mergeStacks } from "./stack/decode.ts"
import { validate } from "./validate.ts"
import { minorOf, versionMismatch } from "./version.ts"

/**
 * Reads the file at an absolute path, or returns Go's error: `open /x: no such file or directory`, `read /x: is a
 * directory`, `open /x: permission denied`.
 */
export type ReadFile = (path: string) => Result.Result<Uint8Array, string>

export interface LoadInput {
  /** The files in the order of the command line, named as the user named them. */
  readonly files: ReadonlyArray<SourceFile>
  /** The absolute directory of the first file, or the current one if the only file is "-". */
  readonly workingDir: string
  readonly env: Environment
  readonly readFile: ReadFile
  /** Whether to leave variables alone, as `stack config --skip-interpolation` does. */
  readonly skipInterpolation?: boolean
  /** Whether ports keep their IP addresses, which Docker drops with a warning. */
  readonly keepsAddresses?: boolean
  /** Called for each use of a variable that `env` lacks. */
  readonly onUnset?: (name: string) => void
}

export interface LoadedStack {
  readonly config: StackConfig
  /** The files as written, for source locations in messages. */
  readonly documents: ReadonlyArray<Document>
  /** The warnings that Docker logs while loading, in the order of the files. */
  readonly warnings: ReadonlyArray<string>
  /** The ports whose IP address was dropped, each with its warning. */
  readonly widenedPorts?: ReadonlyArray<WidenedPort>
  /** The keys that a deploy ignores. `ignoredText` formats them. */
  readonly ignored: Ignored
  /** The project that the stack was made from, if any. It has the keys that `config` has no place for. */
  readonly source?: ProjectSource
  /**
   * What a deploy needs besides the config. Only `loadForDeploy` sets it. Without it, a stack is converted exactly as
   * by Docker.
   */
  readonly forDeploy?: {
    readonly directory: string
    readonly notes: ReadonlyArray<string>
    /** The variables that the files use, and that are not set. */
    readonly unset: ReadonlySet<string>
  }
}

export interface ProjectSource {
  readonly project: Project
  readonly directory: string
}

type Errors = ReadonlyArray<ComposeError>

const noFiles: ComposeError = {
  kind: "file",
  message: "Specify a Compose file (with --compose-file)",
  location: { file: "-", line: 1, column: 1, source: "" },
}

const parseAll = (files: ReadonlyArray<SourceFile>): Result.Result<ReadonlyArray<Document>, Errors> => {
  const documents: Array<Document> = []
  const errors: Array<ComposeError> = []
  for (const file of files) {
    const parsed = parse(file)
    if (Result.isFailure(parsed)) errors.push(...parsed.failure)
    else documents.push(parsed.success)
  }
  return errors.length > 0 ? Result.fail(errors) : Result.succeed(documents)
}

/** Adds the errors of a later check, except those at a location that already has one. */
const withNew = (known: Errors, found: Errors): Errors => {
  const locations = new Set(known.map(({ location }) => `${location.line}:${location.column}`))
  const lines = new Set(known.map(({ location }) => location.line))
  const fresh = found.filter(({ location, kind }) =>
    kind === "schema" ? !lines.has(location.line) : !locations.has(`${location.line}:${location.column}`),
  )
  return [...known, ...fresh]
}

/**
 * Loads one file on its own. The order of the checks decides which error comes first, and Docker shows only that one.
 */
const loadDocument = (
  document: Document,
  first: Document,
  input: LoadInput,
  warnings: Array<string>,
  widenedPorts: Array<WidenedPort>,
): Result.Result<StackConfig, Errors> => {
  const mismatch = versionMismatch(first, document)
  if (mismatch !== undefined) return Result.fail([mismatch])
  const forbidden = forbiddenProperties(document)
  const lookup: Lookup = (name, use) => {
    const value = lookupIn(input.env)(name, use)
    if (value === undefined) input.onUnset?.(name)
    return value
  }
  const interpolated =
    input.skipInterpolation === true ? { document, errors: [] } : interpolate(document, lookup, "swarm")
  const minor = minorOf(document)
  if (Result.isFailure(minor)) return Result.fail([...withNew(forbidden, interpolated.errors), minor.failure])
  // `withNew` drops the schema's error for a forbidden key, which is also unknown to the schema.
  const invalid = withNew(withNew(forbidden, interpolated.errors), validate(interpolated.document, minor.success))
  if (invalid.length > 0) return Result.fail(invalid)
  const { workingDir, readFile } = input
  const errors: Array<ComposeError> = []
  const load: LoadContext = {
    dialect: "swarm",
    keepsAddresses: input.keepsAddresses ?? false,
    document: interpolated.document,
    workingDir,
    lookup,
    onEnvFile: input.env[onEnvFileKey],
    readFile,
    errors,
    warnings,
    widenedPorts,
  }
  const config = decodeStack(interpolated.document, minor.success, load)
  return errors.length > 0 ? Result.fail(errors) : Result.succeed(config)
}

/**
 * Loads compose files as one stack. All files are parsed first, then each is validated separately. If there are several
 * errors, the first one is `docker stack`'s.
 */
export const loadStack = (input: LoadInput): Result.Result<LoadedStack, Errors> => {
  const parsed = parseAll(input.files)
  if (Result.isFailure(parsed)) return Result.fail(parsed.failure)
  const documents = parsed.success
  const [first] = documents
  if (first === undefined) return Result.fail([noFiles])
  const warnings: Array<string> = []
  const widenedPorts: Array<WidenedPort> = []
  const errors: Array<ComposeError> = []
  let config: StackConfig | undefined
  for (const document of documents) {
    const loaded = loadDocument(document, first, input, warnings, widenedPorts)
    if (Result.isFailure(loaded)) errors.push(...loaded.failure)
    else config = config === undefined ? loaded.success : mergeStacks(config, loaded.success)
  }
  if (errors.length > 0) return Result.fail(errors)
  if (config === undefined) return Result.fail([noFiles])
  const tooLarge = sizeError(config.services)
  if (tooLarge) return Result.fail([{ ...noFiles, message: tooLarge }])
  return Result.succeed({
    config,
    documents,
    warnings,
    widenedPorts,
    ignored: ignoredProperties(
      documents.map(({ root }) => root),
      "stack",
    ),
  })
}
