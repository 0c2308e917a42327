/*
 * Finds the line of a log that says why its program exited. That is rarely the last one: runtimes print a stack trace
 * below it, and servers report their shutdown. The patterns are those that most programs share, and none is for one
 * program.
 */

/**
 * How many of the last statements are searched. A program that logged more than this after an error has survived it.
 */
const statements_max = 25

/** The most other statements between an error and the one that it caused. */
const gap_max = 2

/** How many lines are quoted together when an error's own line is only a heading for those below it. */
const continued_max = 4

const errorLevel = /(?<![\w/.-])(?:fatal|panic|emerg|crit|critical|severe|error|err|exception)(?![\w/-]|\.\w)/i
const otherLevel =
  /(?<![\w/.-])(?:(?:[Ii]nfo|[Dd]ebug|[Nn]otice|[Nn]ote|[Ww]arn(?:ing)?)(?=["\]:]| +\w+=|\t)|(?:INFO|DEBUG|TRACE|NOTICE|WARN(?:ING)?)\b|(?:LOG|DETAIL|HINT|STATEMENT):)/
const exception = /\w(?:Error|Exception)(?::| \[|$)/

/** Matches a refusal by the system, or damaged data. Other errors are consequences of these. */
const rootCause =
  /\bE(?:ACCES|ADDRINUSE|CONN[A-Z]+|MFILE|NOENT|NOSPC|NOTFOUND|PERM|ROFS|TIMEDOUT)\b|(?:[Pp]ermission denied|not permitted|[Cc]onnection refused|already in use|[Nn]o such (?:file|host)|[Nn]o space|[Rr]ead-only file|out of memory|[Tt]oo many|corrupt)/
/** Matches words that give a reason, except as the name of a counter that is zero. */
const cause =
  /\b(?:unknown|unrecogni[sz]ed|invalid|illegal|unexpected|unsupported|incompatible|undefined|missing|required|denied|refused|expired|timed out|not (?:found|set|defined|exist|allowed|supported)|must|cannot|can't|could not|couldn't|unable to|failed to(?! (?:boot|start)\W*$))\b(?![:=] ?0(?!\.?\w))/i

/** Matches a line that only says that the program exits, or where to find the reason. */
const farewell =
  /\b(?:abort|exit|shut(?:ting)? ?down|terminat|giving up|failed to (?:boot|start)|contains errors|(?:see|check) .{0,80}\blogs?\b|log of)/i

/** Matches a line that says nothing but that the program exits. */
const lastWord = /^\W*(?:abort|exit|shutting down|terminat|giving up|stopp)\w*(?: now)?\W*$/i

/** Matches the lines of a stack trace: frames, the fields of an error, and what runtimes print around them. */
const trace =
  /^(?:\s|[}\])]+[;,]?$|#\d+ |\d+: 0x|goroutine \d+ \[|Node\.js v\d|Emitted 'error' event .*at:$|(?:Stack trace|Traceback \(.*\)):$)/

/** Matches a source location in a Go stack trace. The line above it names the function. */
const sourceLine = /^\t\S+:\d+(?: \+0x\w+)?$/

/** Matches an error's nested cause, which is indented like its frames. */
const nestedError = /^\s+(?:\[cause\]: )?[\w.$]*(?:Error|Exception): /

const timestamp =
  /^\[?\d{4}[-/]\d\d[-/]\d\d[T ] ?\d?\d:\d\d:\d\d(?:[.,]\d+)?(?:Z|[+-]\d\d:?\d\d| [A-Z]{3}(?= \[))?\]? +/

/**
 * Matches text that a visitor controls: the target of a request, and the end of an access log's line. It is ignored,
 * because a visitor may request /missing?show=error.
 */
const visitorsWords = /(?<=\b[A-Z]{3,7} +"?)\/[^\s:]*(?= HTTP\/|"| [1-5]\d\d\b|$)|(?<=HTTP\/[\d.]{1,3}" \d{3}) .*/g

/** A line that is no part of a stack trace. */
interface Statement extends ErrorLine {
  readonly isError: boolean
  /** Whether a stack trace is next to this error. An uncaught error is what ended the program, whatever came before. */
  readonly hasTrace: boolean
}

export interface ErrorLine {
  readonly text: string
  /** The index of the line in the log. If `text` joins several lines, it is that of the first. */
  readonly at: number
  /**
   * Whether the program itself calls the line an error. An unmarked line, with a mere word such as "cannot", counts
   * only if the program has exited.
   */
  readonly isMarked: boolean
}

/**
 * The line that best explains a program's exit, or the last statement if none looks like an error. `lines` must have no
 * empty ones.
 */
export function errorLineOf(lines: ReadonlyArray<string>): ErrorLine | undefined {
  const statements = statementsOf(lines).slice(-statements_max)
  const errors = lastErrorsOf(statements)
  const [last] = errors
  if (last === undefined) return lastNewsOf(statements) ?? lastOf(lines)

  const reason = errors.find(saysWhy)
  if (reason === undefined) return withNeighbours(statements, errors.at(-1) ?? last)
  return reason.hasTrace ? reason : (errors.find(({ text }) => rootCause.test(text)) ?? reason)
}

/** Whether the program itself calls this line an error. */
export const isErrorLine = (line: string): boolean => statementsOf([line])[0]?.isMarked ?? false

/** The last line that is no part of a stack trace. */
export const lastStatementOf = (lines: ReadonlyArray<string>): ErrorLine | undefined => statementsOf(lines).at(-1)

/** The last statement, or the one before it if the last only says that the program exits. */
function lastNewsOf(statements: ReadonlyArray<Statement>): Statement | undefined {
  const [before, last] = statements.slice(-2)
  return last === undefined || (lastWord.test(last.text) && !farewell.test(before?.text ?? "")) ? before : last
}

const lastOf = (lines: ReadonlyArray<string>): ErrorLine | undefined =>
  lines.length === 0 ? undefined : { text: lines.at(-1) ?? "", at: lines.length - 1, isMarked: false }

function statementsOf(lines: ReadonlyArray<string>): ReadonlyArray<Statement> {
  const inTrace = lines.map(
    (line, at) => (trace.test(line) && !nestedError.test(line)) || sourceLine.test(lines[at + 1] ?? ""),
  )
  return lines.flatMap((line, at) => {
    if (inTrace[at]) return []
    const text = messageOf(line.trim())
    const own = text.replace(visitorsWords, "")
    const isMarked = isMarkedAsError(own)
    const hasTrace = isMarked && [at - 1, at + 1, at + 2].some((other) => inTrace[other])
    return { text, at, isMarked, isError: isMarked || (!otherLevel.test(own) && namesCause(own)), hasTrace }
  })
}

/** Whether the line has an error level or names an exception. If it has several levels, the first one counts. */
function isMarkedAsError(text: string): boolean {
  const error = text.search(errorLevel)
  const other = text.search(otherLevel)
  if (other >= 0) return error >= 0 && error < other
  return error >= 0 || exception.test(text)
}

const namesCause = (text: string): boolean => rootCause.test(text) || cause.test(text)

/** The last error, and those that have led up to it, the latest first. */
function lastErrorsOf(statements: ReadonlyArray<Statement>): ReadonlyArray<Statement> {
  const errors: Array<Statement> = []
  let gap = 0
  for (const statement of statements.toReversed()) {
    if (statement.isError) {
      errors.push(statement)
      gap = 0
    } else if (errors.length > 0 && ++gap > gap_max) break
  }
  return errors
}

const saysWhy = ({ text, hasTrace }: Statement): boolean =>
  namesCause(text) || exception.test(text) || hasTrace || !(farewell.test(text) || isHeading(text))

const isHeading = (text: string): boolean => /(?::|\*\*\*|===)$/.test(text)

/** Explains an error that gives no reason itself, with the line before it or with those below it. */
function withNeighbours(statements: ReadonlyArray<Statement>, error: Statement): ErrorLine {
  const index = statements.indexOf(error)
  const before = statements[index - 1]
  if (before && namesCause(before.text)) return { ...before, isMarked: error.isMarked }
  const texts = statements.slice(index, index + continued_max).map(({ text }) => text)
  return isHeading(error.text) ? { ...error, text: texts.join(" ") } : error
}

/**
 * A line's message without its timestamp, which would fill a screen's row. For a JSON line: its level, message and
 * error.
 */
export function messageOf(line: string): string {
  const fields = fieldsOf(line)
  const texts = (...keys: ReadonlyArray<string>): ReadonlyArray<string> =>
    keys.map((key) => fields[key]).filter((value) => typeof value === "string")
  const message = texts("msg", "message", "error", "err")
  return message.length === 0 ? line.replace(timestamp, "") : [...texts("level", "severity"), ...message].join(": ")
}

function fieldsOf(line: string): Readonly<Record<string, unknown>> {
  try {
    return line.startsWith("{") ? JSON.parse(line) : {}
  } catch {
    return {}
  }
}
