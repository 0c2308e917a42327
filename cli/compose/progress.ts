import { type Environment, isTrue } from "../../client/compose/environment.ts"
import { type Progress, type ProgressLine, parallelLimit, plainText } from "../../client/compose/progress.ts"
import { CliError } from "../../client/errors.ts"
import { shownLine } from "../../core/shown-text.ts"
import { bool, type FlagValues, int, text } from "../args/flag.ts"
import type { Cli } from "../cli.ts"
import { drawn as drawing, withParts } from "../written.ts"

/** The options for how progress is reported, as docker compose has them. */
export const progressFlags = {
  ansi: text('Control when to print ANSI control characters ("never"|"always"|"auto")'),
  "dry-run": bool("Execute command in dry run mode"),
  "no-ansi": { ...bool("Do not print ANSI control characters"), hidden: true },
  verbose: { ...bool("Show more output"), hidden: true },
  parallel: int("Control max parallelism, -1 for unlimited"),
  progress: text("Set type of progress output (auto, tty, plain, json, quiet)"),
} as const

/**
 * Creates the progress display that the options and COMPOSE_PROGRESS, COMPOSE_ANSI and COMPOSE_PARALLEL_LIMIT ask for.
 * Throws CliError for an invalid mode or limit.
 */
export function progressFor(given: Cli, flags: FlagValues<typeof progressFlags>, env: Environment): Progress {
  const cli = isTrue(env.COMPOSE_STATUS_STDOUT)
    ? withParts(given, { err: given.out, isErrorTerminal: given.isTerminal })
    : given
  const ansi = flags["no-ansi"] ? "never" : flags.ansi || env.COMPOSE_ANSI || "auto"
  const mode = (flags.progress || env.COMPOSE_PROGRESS || "auto").replace(/^none$/, "quiet")
  const hasColours = ansi === "always" || (ansi !== "never" && cli.isTerminal && !cli.env.NO_COLOR)
  if (!["auto", "tty", "plain", "json", "quiet"].includes(mode))
    throw new CliError(`unsupported --progress value ${JSON.stringify(mode)}`)
  if (mode === "tty" && ansi === "never") throw new CliError("can't use --progress tty while ANSI support is disabled")
  const isDrawn = mode === "tty" || (mode === "auto" && (cli.isErrorTerminal ?? cli.isTerminal) && ansi !== "never")
  const isDry = flags["dry-run"]
  const tellAmong = mode === "quiet" ? () => {} : mode === "json" ? inJson(cli, isDry) : plain(cli, isDry)
  return {
    isDry,
    mode: isDrawn ? "tty" : mode === "auto" ? "plain" : mode,
    parallel: parallelLimit(env, flags.parallel),
    hasColours,
    tell: tellAmong,
    during: (work) => work,
    leave: () => {},
    ...(isDrawn && drawn(cli, isDry)),
    tellAmong,
  }
}

const dryPrefix = "DRY-RUN MODE - "

const plain =
  (cli: Cli, isDry: boolean) =>
  (line: ProgressLine): void =>
    cli.err(`${isDry ? ` ${dryPrefix}` : ""}${plainText(line)}`)

const inJson =
  (cli: Cli, isDry: boolean) =>
  ({ id, text, status }: ProgressLine): void =>
    cli.err(
      `${JSON.stringify({ ...(isDry && { "dry-run": true }), id, ...(text && { text }), ...(status && { status }) })}\n`,
    )

interface Row {
  readonly step: ProgressLine
  readonly since: number
  readonly until?: number
}

const marks = {
  done: "\x1b[32m✔\x1b[0m",
  failed: "\x1b[31m✘\x1b[0m",
  warned: "\x1b[33m!\x1b[0m",
  none: "\x1b[33m⠿\x1b[0m",
}

const redraw_ms = 100

/** The fewest columns to which an object's name is shortened. A longer status is cut instead. */
const name_min = 20

/**
 * Draws a line for each object, and redraws whenever one changes. If there are too many, those that are done are
 * dropped.
 */
function drawn(cli: Cli, isDry: boolean): Pick<Progress, "tell" | "during" | "leave"> {
  const rows = new Map<string, Row>()
  let lines = 0
  const draw = (): void => {
    const { rows: height, columns } = cli.console?.size() ?? { rows: 24, columns: cli.columns }
    const all = [...rows.values()]
    const done = all.filter(({ until }) => until !== undefined).length
    // Leave the top rows free, because some terminals keep in their scrollback what is cleared from the very top.
    const room = Math.max(1, height - 3)
    let tooMany = all.length - room
    const shown = all.filter(({ until }) => until === undefined || tooMany-- <= 0).slice(-room)
    const width = Math.max(...shown.map(({ step: { id } }) => id.length))
    const text = shown.map(({ step: { id, text = "", status = "", end }, since: from, until = cli.now() }) => {
      const time = `${((until - from) / 1000).toFixed(1)}s`
      const left = Math.max(0, columns - time.length - 4)
      // In a narrow terminal, the beginning of the name gives way to the word that says what has happened.
      const free = left - `${text}${status}`.length - 2
      const columnsOfName = free < name_min ? width : Math.min(width, free)
      const name = id.length > columnsOfName ? `…${id.slice(1 - columnsOfName)}` : id.padEnd(columnsOfName)
      const what = shownLine(`${name} ${text} ${status}`).slice(0, left).padEnd(left)
      return ` ${marks[end ?? "none"]} ${what} ${time}\n`
    })
    const up = lines === 0 ? "" : `\x1b[${lines}A\x1b[J`
    cli.err(drawing(`${up}${isDry ? dryPrefix : ""}[+] Running ${done}/${all.length}\n${text.join("")}`))
    lines = shown.length + 1
  }
  return {
    tell: (step) => {
      const { since = cli.now() } = rows.get(step.id) ?? {}
      rows.set(step.id, { step, since, ...(step.end && { until: cli.now() }) })
      draw()
    },
    during: async (work) => {
      const isPassing = () => lines > 0 && [...rows.values()].some(({ until }) => until === undefined)
      const timer = setInterval(() => isPassing() && draw(), redraw_ms)
      return work.finally(() => clearInterval(timer))
    },
    leave: () => {
      lines = 0
      for (const [id, { until }] of rows) if (until !== undefined) rows.delete(id)
    },
  }
}
