// Parsers for the formats in which secrets and variables hold named values. They refuse nothing, because nothing says
// which format a text has. Each takes linear time, and leaves backslashes and percent signs to `readings.ts`.
export interface Setting {
  readonly name: string
  readonly value: string
}

/** Splits `NAME=value`. */
export function settingOf(variable: string): Setting {
  const [name = ""] = variable.split("=", 1)
  return { name, value: variable.slice(name.length + 1) }
}

/**
 * The strings and numbers of a JSON document, at any depth. Undefined unless the text is JSON that starts as an object,
 * a list or a string.
 */
export function jsonSettings(text: string): ReadonlyArray<Setting> | undefined {
  if (!/^[[{"]/.test(text)) return undefined
  const settings: Array<Setting> = []
  try {
    JSON.parse(text, (name, member: unknown) => {
      // The items of a list have the list's name.
      for (const value of Array.isArray(member) ? member : [member])
        if (typeof value === "string" || typeof value === "number") settings.push({ name, value: String(value) })
      return member
    })
    // Long numbers are also taken from the text, because `JSON.parse` rounds them.
    return [...settings, ...(text.match(/\d{16,}/g) ?? []).map((value) => ({ name: "", value }))]
  } catch {
    return undefined
  }
}

/** Matches a line that assigns a value with `=` or `:`. A colon before `//` is part of a URL. */
const assignment = /^(?:export |- )?([^=:]{1,100})(?:=>?|:(?!\/\/))\s*(.*)$/s

const quotedStart = /^(?:"((?:[^"\\]|\\.)*)"|'((?:[^'\\]|\\.|'')*)')/s

/**
 * Parses a line of an env, INI, TOML or YAML file. Their rules for quotes and comments differ, so it may have several
 * values.
 */
export function lineSettings(line: string): ReadonlyArray<Setting> {
  const [, name, rest = ""] = assignment.exec(line) ?? []
  if (name === undefined) return []
  const quoted = quotedStart.exec(rest)?.[0]
  const values = [unquoted(rest), rest.split(/\s[#;]/, 1)[0] ?? "", unquoted(quoted ?? "")]
  return [...new Set(values)].map((value) => ({ name: unquoted(name.trim()), value }))
}

/** The syntaxes of connection strings. Each pattern matches a name and its value. */
const connectionStrings: ReadonlyArray<RegExp> = [
  // libpq, and the options of a command: host=db password='it\'s'
  /(?<!\S)([\w.:-]{1,100}) ?= ?('(?:[^'\\]|\\.)*'?|"[^"]*"?|(?:[^\s\\]|\\.)*)/g,
  // ADO.NET, ODBC, and JDBC for SQL Server: User Id=app;Password="a;b";Pwd={a}}b}
  /(?<=^|;)([\w .-]{1,100})= *("(?:[^"]|"")*"?|'(?:[^']|'')*'?|\{(?:[^}]|\}\})*\}?|[^;]*)/g,
  // The query of a URL, which JDBC also uses: ?user=app&password=a%26b
  /[?&]([\w.-]{1,100})=([^&]*)/g,
  // The options of a mount, and of Redis in .NET: username=app,password=a
  /(?<=^|,)([\w.-]{1,100})=([^,]*)/g,
]

/** The settings in a connection string, as each kind of driver would read it. */
export function* connectionSettings(line: string): Generator<Setting> {
  if (!line.includes("=")) return
  for (const pattern of connectionStrings)
    for (const [, name = "", value = ""] of line.matchAll(pattern))
      yield { name: name.trim(), value: unquoted(value.trim()) }
}

/** Removes a value's quotes or braces. Within them, the closing character is escaped by writing it twice. */
function unquoted(value: string): string {
  const closing = { '"': '"', "'": "'", "{": "}" }[value.charAt(0)]
  if (closing === undefined || value.length < 2 || !value.endsWith(closing)) return value
  return value.slice(1, -1).replaceAll(closing + closing, closing)
}

/**
 * Patterns for the fields of a line in an unknown format. A word before `=`, `:` or `>` is a name, and so is a string
 * for which the second group matches.
 */
const fields: ReadonlyArray<RegExp> = [
  /(?<![^\s"'=:,;<>@&{}[\]])([^\s"'=:,;<>@&{}[\]]{8,})(?=$|[\s"'=:,;<>@&{}[\]])(?!["']?\s*(?:[:>]|=\s*["']?\w))/g,
  /"((?:[^"\\]|\\.)*)(?:"\s*[:=]()|"?)/g,
  /'((?:[^'\\]|\\.)*)(?:'\s*[:=]()|'?)/g,
  // <password>value</password>
  />([^<>]+)</g,
  // requirepass value
  /\s(\S+)$/g,
  // .pgpass
  /^(?:[^:]*:){4}(.+)$/g,
]

/** What may be a value in a line of an unknown format. */
export function* fieldsOf(line: string): Generator<string> {
  for (const pattern of fields) for (const [, field = "", afterName] of line.matchAll(pattern)) yield afterName ?? field
}
