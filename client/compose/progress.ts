import { shownLine } from "../../core/shown-text.ts"
import { CliError } from "../errors.ts"
import type { Environment } from "./environment.ts"

/** Something that happens to an object, such as "Container shop-web-1". */
export interface ProgressLine {
  readonly id: string
  readonly text?: string
  readonly status?: string
  /** Where it is done, it has ended this way. */
  readonly end?: "done" | "failed" | "warned"
}

export interface Progress {
  readonly isDry: boolean
  /** "tty", "plain", "json" or "quiet". */
  readonly mode: string
  /** Operations at the same time; undefined: as many as there are. */
  readonly parallel: number | undefined
  readonly tell: (step: ProgressLine) => void
  /** The same where containers write meanwhile: nothing is drawn over. */
  readonly tellAmong: (step: ProgressLine) => void
  /** Shows how the time passes, until something is done. */
  readonly during: <A>(work: Promise<A>) => Promise<A>
  /** Something else is written now: what was drawn stays above it. */
  readonly leave: () => void
  /** For containers' own output, which may have colours. */
  readonly hasColours: boolean
}

/** The same for when containers write to the terminal: in plain lines, or not at all. */
export const undrawn = (progress: Progress, isSilent = false): Progress => ({
  ...progress,
  mode: progress.mode === "tty" ? "plain" : progress.mode,
  tell: isSilent ? () => {} : progress.tellAmong,
  during: (work) => work,
})

export const plainText = ({ id, text = "", status = "" }: ProgressLine): string =>
  ` ${shownLine(`${id} ${text} ${status}`)}\n`

/** The given limit, or else COMPOSE_PARALLEL_LIMIT. Undefined if there is none. */
export function parallelLimit({ COMPOSE_PARALLEL_LIMIT: variable }: Environment, given?: number): number | undefined {
  const limit = given ?? Number(variable || -1)
  if (!Number.isInteger(limit))
    throw new CliError(`COMPOSE_PARALLEL_LIMIT must be an integer (found: ${JSON.stringify(variable)})`)
  return limit > 0 ? limit : undefined
}

/** Progress for a log. */
export function plainProgress(write: (text: string) => void, env: Environment): Progress {
  const tell = (line: ProgressLine): void => write(plainText(line))
  const parallel = parallelLimit(env)
  return {
    isDry: false,
    mode: "plain",
    parallel,
    hasColours: false,
    tell,
    tellAmong: tell,
    during: (work) => work,
    leave: () => {},
  }
}
