import * as Result from "effect/Result"
import { absolutePath } from "../../core/client-path.ts"
import type { OptionalTexts } from "../decoder.ts"
import { type Cursor, fail, fieldOf } from "../decoder.ts"
import type { Lookup } from "../interpolate/lookup.ts"

type Variable = readonly [name: string, value: string]

/**
 * Parses one line of an env_file. The value is taken as it is: quotes, trailing spaces, # and $ have no special
 * meaning.
 */
const variableOf = (line: string, lookup: Lookup): Result.Result<ReadonlyArray<Variable>, string> => {
  const trimmed = line.replace(/^[\s\u0085]+/u, "")
  if (trimmed === "" || trimmed.startsWith("#")) return Result.succeed([])
  const cut = trimmed.indexOf("=")
  const name = cut < 0 ? trimmed : trimmed.slice(0, cut)
  if (/\s/.test(name)) return Result.fail(`variable '${name}' contains whitespaces`)
  if (name === "") return Result.fail(`no variable name on line '${trimmed}'`)
  if (cut >= 0) return Result.succeed([[name, trimmed.slice(cut + 1)]])
  const own = lookup(name, "bare")
  return Result.succeed(own === undefined ? [] : [[name, own]])
}

export const parseEnvFile = (text: string, lookup: Lookup): Result.Result<ReadonlyArray<Variable>, string> => {
  const variables: Array<Variable> = []
  for (const line of text.replace(/^\ufeff/, "").split("\n")) {
    const found = variableOf(line.replace(/\r$/, ""), lookup)
    if (Result.isFailure(found)) return found
    variables.push(...found.success)
  }
  return Result.succeed(variables)
}

const readEnvFile = (cursor: Cursor, file: string): ReadonlyArray<Variable> => {
  const path = absolutePath(cursor.load.workingDir, file)
  const read = cursor.load.readFile(path)
  if (Result.isFailure(read)) {
    fail(
      cursor,
      "file",
      read.failure.startsWith("read ") ? `invalid env file (${path}): ${read.failure}` : read.failure,
    )
    return []
  }
  let text: string
  try {
    text = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(read.success)
  } catch {
    fail(cursor, "file", `invalid env file (${path}): env file ${path} contains invalid utf8 bytes`)
    return []
  }
  const parsed = parseEnvFile(text, cursor.load.lookup)
  if (Result.isSuccess(parsed)) {
    cursor.load.onEnvFile?.({ path, isOptional: false, variables: new Map(parsed.success) })
    return parsed.success
  }
  fail(cursor, "file", `invalid env file (${path}): ${parsed.failure}`)
  return []
}

/**
 * Environment of a service: env_files in order, then `environment`. Like in Docker, empty and missing values are
 * replaced by the command's own environment, even for an explicit `A=`.
 */
export const resolveEnvironment = (
  cursor: Cursor,
  given: OptionalTexts | undefined,
  envFiles: ReadonlyArray<string> | undefined,
): OptionalTexts | undefined => {
  const { lookup } = cursor.load
  const resolved = new Map<string, string | null>()
  const take = ([name, value]: readonly [string, string | null]): void => {
    const own = value === null || value === "" ? lookup(name, value === null ? "bare" : "defaulted") : undefined
    resolved.set(name, own ?? value)
  }
  const written = fieldOf(cursor.node, "env_file")
  for (const [index, file] of (envFiles ?? []).entries()) {
    const node = (written?.kind === "sequence" ? written.items[index] : written) ?? cursor.node
    for (const variable of readEnvFile({ ...cursor, node }, file)) take(variable)
  }
  for (const variable of given ?? []) take(variable)
  return resolved.size === 0 ? undefined : resolved
}
