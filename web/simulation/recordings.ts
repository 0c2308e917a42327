import * as Result from "effect/Result"
import { drydockVersion } from "../../core/version.ts"
import { RecordingWriter, readRecording } from "../../sim/session/recording.ts"
import { type Run, runOfRecording } from "../../sim/session/run.ts"

/** A run as `drydock sim --record` writes it, for `drydock watch --replay`. It has the contents of secrets. */
export function recordingOf({ options, entries, end }: Run): string {
  const writer = new RecordingWriter()
  const lines = [writer.header(options, drydockVersion), ...entries.map((entry) => writer.entry(entry))]
  return [...lines, ...(end ? [writer.checkpoint(end)] : [])].join("")
}

/** The run of a recording. Throws why a text is none. */
export function runOf(text: string): Run {
  const read = readRecording(text)
  if (Result.isFailure(read)) throw new Error(`line ${read.failure.line}: ${read.failure.message}`)
  return runOfRecording(read.success)
}

/** The run of a recorded scenario, to be shown from shortly before it begins. */
export function runFromMark(text: string, before_ms: number): Run {
  const read = readRecording(text)
  if (Result.isFailure(read)) throw new Error(read.failure.message)
  const { options, checkpoints } = read.success
  return { ...runOfRecording(read.success), from: Math.max(options.start, (checkpoints[0]?.at ?? 0) - before_ms) }
}
