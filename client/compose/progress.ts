import { shownLine } from "../../core/shown-text.ts"
import { CliError } from "../errors.ts"
import type { Environment } from "./environment.ts"

/** Something that happens to an object, such as "Container shop-web-1". */
export interface ProgressLine {
  readonly id: string
  readonly text?: string
  readonly status?: string
  /** How the operation ended, once it has. */
  readonly end?: "done" | "failed" | "warned"
}

export interface Progress {
  readonly isDry: boolean
  /** "tty", "plain", "json" or "quiet". */
  readonly mode: string
  /** The most operations at the same time, or undefined for no limit. */
  readonly parallel: number | undefined
  readonly tell: (step: ProgressLine) => void
  /** Like `tell`, but overwrites no earlier line. It is for when containers write to the terminal at the same time. */
  readonly tellAmong: (step: ProgressLine) => void
  /** Keeps the displayed times running until the work is done. */
  readonly during: <A>(work: Promise<A>) => Promise<A>
  /** Stops redrawing, because other output follows. What was drawn stays above it. */
  readonly leave: () => void
  /** Whether the containers' own output may have colours. */
  readonly hasColours: boolean
}

/**
 * A progress that does not redraw, for when containers write to the terminal. It prints plain lines, or nothing if
 * `isSilent`.
 */
export const undrawn = (progress: Progress, isSilent = false): Progress => ({
  ...progress,
  mode: progress.mode === "tty" ? "plain" : progress.mode,
  tell: isSilent ? () => {} : progress.tellAmong,
  during: (work) => work,
})

export const plainText = ({ id, text = "", status = "" }: ProgressLine): string =>
  ` ${shownLine(`${id} ${text} ${status}`)}\n`

/** The given limit, or else COMPOSE_PARALLEL_LIMIT. Undefined if neither is set, or the limit is not positive. */
export function parallelLimit({ COMPOSE_PARALLEL_LIMIT: variable }: Environment, given?: number): number | undefined {
  const limit = given ?? Number(variable || -1)
  if (!Number.isInteger(limit))
    throw new CliError(`COMPOSE_PARALLEL_LIMIT must be an integer (found: ${JSON.stringify(variable)})`)
  return limit > 0 ? limit : undefined
}

/** A progress of plain lines, for a log. */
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
