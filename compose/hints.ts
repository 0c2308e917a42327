import type { ComposeError } from "./errors.ts"

/* Hints about YAML's traps, and how to fix them. */

const old = /^(y|Y|yes|Yes|YES|n|N|no|No|NO|on|On|ON|off|Off|OFF)$/

const scalarIn = ({ source }: ComposeError["location"]): string => /[:-]\s+([^#]*?)\s*(#.*)?$/.exec(source)?.[1] ?? ""

/** A hint about a line that is not valid YAML, whatever the parser says about it. */
export function lineHint(source: string): string | undefined {
  if (source.startsWith("```")) return "this line is Markdown, not YAML: remove it"
  if (/^ *\t/.test(source)) return "this line has a tab: indent YAML with spaces only"
  return /\bcron:\s+\*/.test(source) ? 'a string that starts with * needs quotes, as in cron: "*/5 * * * *"' : undefined
}

const yamlHint = (message: string): string | undefined => {
  if (/already defined at line/.test(message)) return "a key may appear only once in a mapping"
  if (/map merge requires/.test(message)) {
    return "<<: takes a mapping, an alias of one (*name), or a list of these"
  }
  if (/excessive aliasing|values$/.test(message)) {
    return "nested aliases make the document too large"
  }
  if (/contains itself/.test(message)) return "an alias cannot be used inside its own anchor"
  if (/unknown anchor/.test(message))
    return "an alias (*name) needs an anchor (&name) before it; a string that starts with * needs quotes"
  if (/exceeded max depth/.test(message)) return "the file is nested too deeply"
  return undefined
}

const schemaHint = (error: ComposeError): string | undefined => {
  const value = scalarIn(error.location)
  if (/must be a boolean|want boolean/.test(error.message) && old.test(value)) {
    return `${value} is a string, as in YAML 1.2: write true or false`
  }
  if (/must be a string|got boolean|got number/.test(error.message) && /^(true|false|[\d.:+-]+)$/i.test(value)) {
    return `to make it a string, quote it: "${value}"`
  }
  if (/must be an integer|must be a number/.test(error.message) && /^["']\d+["']$/.test(value)) {
    return `${value} is a string: remove the quotes`
  }
  return undefined
}

const valueHint = ({ message, location }: ComposeError): string | undefined => {
  const unit = /invalid suffix: '([kmgtp])i'/i.exec(message)?.[1]?.toUpperCase()
  if (unit) return `write ${unit} instead of ${unit}i: Docker's units are already powers of 1024`

  if (!/^invalid image reference.*invalid reference format$/.test(message)) return undefined
  const [image = ""] = location.source.slice(location.column - 1).split(/,| #/)
  const variables = [...image.matchAll(/\$\{?(\w+)\b(?!:[-?])/g)].map(([, name]) => name)
  if (variables.length === 0) return undefined
  return `check the value of ${variables.join(" and ")}: an unset variable leaves a part of the image's name empty`
}

/**
 * Matches a no-break space in a line's indentation, in its key, or right after the colon. Text that is copied from a
 * web page often has one.
 */
const noBreakSpace = /^[^:#"']*:?[\u00a0\u2007\u202f]/

/**
 * A hint about a no-break space on or next to this line. The parser may notice one a line late, and the schema blames
 * the line above it.
 */
export function noBreakSpaceHint(lines: ReadonlyArray<string>, line: number): string | undefined {
  const found = [line, line - 1, line + 1].find((near) => noBreakSpace.test(lines[near - 1] ?? ""))
  return found === undefined ? undefined : describeNoBreakSpace(found)
}

const describeNoBreakSpace = (line: number): string =>
  `line ${line} has a no-break space, which YAML reads as a letter: replace it with a plain space`

/** A hint for the user. The error's own hint comes first. */
export const hintFor = (error: ComposeError): string | undefined => {
  if (error.hint !== undefined) return error.hint
  if (noBreakSpace.test(error.location.source)) return describeNoBreakSpace(error.location.line)
  if (error.kind === "yaml") return yamlHint(error.message)
  return error.kind === "schema" ? schemaHint(error) : valueHint(error)
}

/** Adds a hint to the first error, which is always shown. */
export const withHint = (errors: ReadonlyArray<ComposeError>, hint: string | undefined): ReadonlyArray<ComposeError> =>
  errors.map((error, index) => {
    if (index > 0 || hint === undefined) return error
    const own = hintFor(error)
    return { ...error, hint: own === undefined ? hint : `${own}\n  hint: ${hint}` }
  })
