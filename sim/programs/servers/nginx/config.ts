import { editDistance } from "../../../../core/edit-distance.ts"
import { SystemError } from "../../../docker/files/error.ts"
import type { FileSystem } from "../../../docker/files/file-system.ts"
import { dirname } from "../../../docker/files/paths.ts"
import { type Directive, otherDirectives, rules } from "./directives.ts"

export type { Directive }

/** Why nginx does not start, in its words. */
export class ConfigError extends Error {
  constructor(message: string, place?: string) {
    super(place ? `${message} in ${place}` : message)
  }
}

export const named = ({ block }: Directive, name: string): ReadonlyArray<Directive> =>
  block.filter((one) => one.name === name)

export const descendants = ({ block }: Directive): ReadonlyArray<Directive> =>
  block.flatMap((one) => [one, ...descendants(one)])

const token = /\n|#[^\n]*|[;{}]|"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|(?:\$\{\w+\}|\\.|[^ \t\r\n;{])+/gs
const escapes: Readonly<Record<string, string>> = { n: "\n", r: "\r", t: "\t" }
const unquoted = (word: string): string =>
  word.replace(/^(["'])(.*)\1$/s, "$2").replace(/\\([nrt"'\\])/g, (_, one) => escapes[one] ?? one)

/** Blocks of directives. Others, such as `map` and `types`, have data. */
const contexts = /^(events|http|server|location|upstream|if|limit_except)$/
const files_max = 200

function mistakeIn({ name, args }: Directive, context: string): string | undefined {
  const rule = rules.get(name)
  if (rule === undefined) {
    const isMisspelt = name.includes("_") && [...rules.keys()].some((known) => editDistance(name, known) === 1)
    return isMisspelt || !otherDirectives.has(name.replace(/_.*/, "")) ? `unknown directive "${name}"` : undefined
  }
  if (!rule.contexts.includes(context)) return `"${name}" directive is not allowed here`
  if (args.length < rule.least || args.length > rule.most) return `invalid number of arguments in "${name}" directive`
  if (name === "proxy_pass" && !/^https?:\/\/|\$/.test(args[0] ?? "")) return "invalid URL prefix"

  const [first = ""] = args
  if (name === "return" && !/^(\d{1,3}$|https?:\/\/|\$scheme)/.test(first)) return `invalid return code "${first}"`
  if (name === "listen" && Number(/(?:^|:)(\d+)$/.exec(first)?.[1]) > 65_535)
    return `invalid port in "${first}" of the "listen" directive`

  const isOption = (word: string) =>
    /=|^(default(_server)?|ssl|http2|quic|reuseport|deferred|bind|proxy_protocol)$/.test(word)
  const wrong = name === "listen" ? args.slice(1).find((word) => !isOption(word)) : undefined
  return wrong && `invalid parameter "${wrong}"`
}

/** Regular expressions and named locations may be repeated. */
function checkLocations(outer: Directive): void {
  const seen = new Set<string>()
  for (const { args, place } of named(outer, "location")) {
    const key = args.join("").replace(/^\^~/, "")
    if (seen.has(key) && /^[=/]/.test(key)) throw new ConfigError(`duplicate location "${args.at(-1)}"`, place)
    seen.add(key)
  }
  for (const inner of outer.block) checkLocations(inner)
}

/** A path in `proxy_pass` replaces the location's prefix, so there has to be one. */
function checkProxyPaths(outer: Directive): void {
  const hasPrefix = outer.name === "location" && !/^[~@]/.test(outer.args[0] ?? "")
  const wrong = named(outer, "proxy_pass").find(({ args }) => /^https?:\/\/(?!unix:)[^/$]+\/[^$]*$/.test(args[0] ?? ""))
  if (wrong && !hasPrefix)
    throw new ConfigError(
      '"proxy_pass" cannot have URI part in location given by regular expression, or inside named location, ' +
        'or inside "if" statement, or inside "limit_except" block',
      wrong.place,
    )
  for (const inner of outer.block) if (contexts.test(inner.name)) checkProxyPaths(inner)
}

/** Directives that a block may have only once. */
const single = ["daemon", "root", "alias", "proxy_pass", "try_files", "client_max_body_size"]

function checkDuplicates(outer: Directive): void {
  for (const name of single) {
    const [, twice] = named(outer, name)
    if (twice) throw new ConfigError(`"${name}" directive is duplicate`, twice.place)
  }
  for (const inner of outer.block) if (contexts.test(inner.name)) checkDuplicates(inner)
}

type ConfigFiles = Pick<FileSystem, "find" | "list" | "read">

/** The error in the main configuration, or in a site of the stock one. The files that it includes count as empty. */
export function nginxMistake(path: string, text: string): string | undefined {
  const main = "/etc/nginx/nginx.conf"
  const texts = new Map([
    [main, `events {} http { include "${path}"; }`],
    [path, text],
  ])
  try {
    new ConfigReader({ find: () => undefined, list: () => [], read: (name) => texts.get(name) ?? "" }, main).read("")
    return undefined
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error
    // An included file may have that section, or load a module with more directives.
    const isDoubtful = /^(no "events"|unknown directive)/.test(error.message) && /^(include|load_module)\s/m.test(text)
    return isDoubtful ? undefined : error.message
  }
}

/** Reads a configuration with all that it includes. Errors: ConfigError. */
export class ConfigReader {
  readonly #files: ConfigFiles
  readonly #path: string
  /** The files that were read, each with its text. */
  readonly texts: Array<readonly [path: string, text: string]> = []

  constructor(files: ConfigFiles, path: string) {
    this.#files = files
    this.#path = path
  }

  /** `given`: the directives of the option -g. */
  read(given: string): Directive {
    const block = [...this.#parse(given, "command line", "main"), ...this.#include(this.#path, "main")]
    const main = { name: "main", args: [], block, place: "" }
    if (named(main, "events").length === 0) throw new ConfigError('no "events" section in configuration')
    checkDuplicates(main)
    checkLocations(main)
    checkProxyPaths(main)
    return main
  }

  #include(pattern: string, context: string, place?: string): ReadonlyArray<Directive> {
    const path = pattern.startsWith("/") ? pattern : `${dirname(this.#path)}/${pattern}`
    const [start = "", end] = path.split(/\*(?:.*\*)?/)
    const folder = dirname(path)
    const isMatch = (one: string) => one.startsWith(start) && one.endsWith(end ?? "")
    const listed = end !== undefined && this.#files.find(folder)?.type === "folder" ? this.#files.list(folder) : []
    const paths =
      end === undefined
        ? [path]
        : listed.flatMap(([name]) => (name.startsWith(".") ? [] : `${folder}/${name}`)).filter(isMatch)
    return paths.flatMap((one) => this.#parse(this.#text(one, place), one, context))
  }

  #text(path: string, place: string | undefined): string {
    if (this.texts.length >= files_max) throw new ConfigError(`more than ${files_max} files are included`, place)
    try {
      const text = this.#files.read(path)
      this.texts.push([path, text])
      return text
    } catch (error) {
      if (!(error instanceof SystemError)) throw error
      const number = error.code === "EISDIR" ? 21 : error.code === "EACCES" ? 13 : 2
      throw new ConfigError(`open() "${path}" failed (${number}: ${error.message})`, place)
    }
  }

  #parse(text: string, path: string, outermost: string): ReadonlyArray<Directive> {
    const top = { context: outermost, block: [] as Directive[] }
    const open: Array<typeof top> = []
    const words: Array<string> = []
    let line = 1
    for (const word of text.match(token) ?? []) {
      line += word.split("\n").length - 1
      if (/^[\n#]/.test(word)) continue
      const place = `${path}:${line}`
      if (word === "}") {
        if (words.length > 0 || open.pop() === undefined) throw new ConfigError('unexpected "}"', place)
      } else if (word === ";" || word === "{") {
        const { context, block } = open.at(-1) ?? top
        const [name, ...args] = words.splice(0)
        if (name === undefined) throw new ConfigError(`unexpected "${word}"`, place)
        const directive = { name, args, block: [] as Directive[], place }
        const isUnended = word === "{" && rules.has(name) && !contexts.test(name) && !/^(map|stream)$/.test(name)
        const mistake = isUnended
          ? `directive "${name}" is not terminated by ";"`
          : context && name !== "include" && mistakeIn(directive, context)
        if (mistake) throw new ConfigError(mistake, place)
        block.push(...(name === "include" ? this.#include(args[0] ?? "", context, place) : [directive]))
        if (word === "{") open.push({ context: context && contexts.test(name) ? name : "", block: directive.block })
      } else words.push(unquoted(word))
    }
    const expected = words.length > 0 ? '";" or "}"' : open.length > 0 ? '"}"' : undefined
    if (expected) throw new ConfigError(`unexpected end of file, expecting ${expected}`, `${path}:${line}`)
    return top.block
  }
}
