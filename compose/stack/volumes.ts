import * as Result from "effect/Result"
import { absolutePath, homeVariable } from "../../core/client-path.ts"
import { isWindowsAbsolute } from "../../core/go/path.ts"
import { type Cursor, type Decoder, fail, failDecoding, item } from "../decoder.ts"
import { textOf } from "./values.ts"

/** The fields of a mount that the short syntax can set. */
export interface ShortVolume {
  readonly type?: string
  readonly source?: string
  readonly target?: string
  readonly read_only?: boolean
  readonly bind?: { readonly propagation?: string }
  readonly volume?: { readonly nocopy?: boolean }
}

const isDrive = (buffer: string, next: string): boolean => next === ":" && /^\p{L}$/u.test(buffer)

/**
 * Splits a mount at its colons, except after a single letter, which is a Windows drive. With `variables`, colons within
 * `${...}` are kept too.
 */
const sectionsOf = (spec: string, variables: boolean): ReadonlyArray<string> => {
  const sections: Array<string> = []
  let buffer = ""
  let open = 0
  for (const char of spec) {
    if (variables && char === "{" && buffer.endsWith("$")) open++
    if (char === "}" && open > 0) open--
    if (char === ":" && open === 0 && !isDrive(buffer, char)) {
      sections.push(buffer)
      buffer = ""
    } else buffer += char
  }
  return [...sections, buffer]
}

const isFilePath = (source: string): boolean =>
  /^[./~]/.test(source) || source.startsWith("\\\\") || /^\p{L}:/u.test(source)

const propagations = ["shared", "slave", "private", "rshared", "rslave", "rprivate"]

/** Parses a mount's options. Unknown ones (z, cached, RO) are ignored, and the last of contradicting ones wins. */
const withOptions = (options: string): Pick<ShortVolume, "read_only" | "bind" | "volume"> => {
  let readOnly = false
  let rest: Pick<ShortVolume, "bind" | "volume"> = {}
  for (const option of options.split(",")) {
    if (option === "ro" || option === "rw") readOnly = option === "ro"
    else if (option === "nocopy") rest = { ...rest, volume: { nocopy: true } }
    else if (propagations.includes(option)) rest = { ...rest, bind: { propagation: option } }
  }
  return readOnly ? { read_only: true, ...rest } : rest
}

/**
 * Parses a mount's short syntax, `[source:]target[:options]`. With `variables`, it may contain unexpanded variables.
 */
export const parseVolume = (spec: string, variables = false): Result.Result<ShortVolume, string> => {
  if (spec === "") return Result.fail("invalid empty volume spec")
  if ([...spec].length <= 2) return Result.succeed({ type: "volume", target: spec })
  const sections = sectionsOf(spec, variables)
  const firstEmpty = sections.indexOf("")
  if (sections.length > 3 && (firstEmpty < 0 || firstEmpty > 2)) {
    return Result.fail(`invalid spec: ${spec}: too many colons`)
  }
  if (firstEmpty >= 0) return Result.fail(`invalid spec: ${spec}: empty section between colons`)
  const [first = "", target, options = ""] = sections
  if (target === undefined) return Result.succeed({ type: "volume", target: first })
  const type = isFilePath(first) ? "bind" : "volume"
  return Result.succeed({ type, source: first, target, ...withOptions(options) })
}

const expandHome = (cursor: Cursor, source: string): string => {
  if (!source.startsWith("~")) return source
  const home = cursor.load.lookup(homeVariable)
  if (home !== undefined) return home + source.slice(1)
  cursor.load.warnings.push(`cannot expand '~', because the environment lacks ${homeVariable}`)
  return source
}

/**
 * Makes a bind mount's source absolute. `~` is the home directory, and a relative path starts at the working directory.
 */
const withAbsoluteSource = (cursor: Cursor, volume: ShortVolume): ShortVolume => {
  if (volume.type !== "bind") return volume
  if (volume.source === undefined) {
    fail(cursor, "decode", 'invalid mount config for type "bind": field Source must not be empty')
    return volume
  }
  const source = expandHome(cursor, volume.source)
  const absolute = source.startsWith("/") || isWindowsAbsolute(source)
  const path = absolute ? source : absolutePath(cursor.load.workingDir, source)
  return { ...volume, source: path }
}

const shortVolume = (cursor: Cursor): ShortVolume | undefined => {
  const parsed = parseVolume(textOf(cursor.node))
  if (Result.isFailure(parsed)) return failDecoding(cursor, `error decoding '${cursor.name}': ${parsed.failure}`)
  return parsed.success
}

export const shortOrLongVolumes =
  (longVolume: Decoder<ShortVolume>): Decoder<ReadonlyArray<ShortVolume>> =>
  (cursor) => {
    if (cursor.node.kind !== "sequence" || cursor.node.items.length === 0) return undefined
    return cursor.node.items.map((node, index) => {
      const at = item(cursor, index, node)
      return withAbsoluteSource(at, (node.kind === "mapping" ? longVolume : shortVolume)(at) ?? {})
    })
  }
