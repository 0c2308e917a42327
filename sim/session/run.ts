import type { Instant } from "../../core/instant.ts"
import type { Checkpoint, Recording } from "./recording.ts"
import type { Entry, SessionOptions } from "./session.ts"

/** A session from its beginning. Repeating it gives the same result, message for message. */
export interface Run {
  readonly options: SessionOptions
  /** The release that recorded the run. Empty for releases that did not say. */
  readonly program?: string
  /** All inputs of the run. */
  readonly entries: ReadonlyArray<Entry>
  /** The moment at which the run was shared, and its digest at that moment. */
  readonly end?: Checkpoint
  /** The time from which the run is shown. Undefined means its end. */
  readonly from?: Instant
  /** The commands that were typed, for display only. */
  readonly acts?: ReadonlyArray<Act>
  /** Of a link: sentences about the actions that it could not repeat, and about what ends differently than in the sender's run. */
  readonly warnings?: ReadonlyArray<string> | undefined
  /** Of a link with the sender's values: the files that the sender has edited, by their paths. */
  readonly files?: Readonly<Record<string, string>> | undefined
}

/** A command that has succeeded. */
export interface Act {
  readonly at: number
  readonly line: string
  /** What a `stack deploy` has read. Links leave it out. */
  readonly deployed?: DeployedFiles
}

/** The compose files of a deploy as they were then, and the variables that they mention. */
export interface DeployedFiles {
  readonly texts: ReadonlyArray<string>
  readonly env: Readonly<Record<string, string>>
}

/** The run of a recording up to its last checkpoint. Later inputs have no digest to verify them. */
export function runOfRecording({ program, options, entries, checkpoints }: Recording): Run {
  const last = checkpoints.at(-1)
  if (last === undefined) return { program, options, entries }
  const { event, at, digest, inputs } = last
  return { program, options, entries: entries.slice(0, inputs), end: { event, at, digest } }
}

/** The releases that may have written this version: 0.2.0 called itself 0.1.0, and the links of both had no version. */
export const releaseNames = (program: string): string =>
  program === "0.1.0" ? "0.1.0 or 0.2.0" : program || "0.2.0 or older"
