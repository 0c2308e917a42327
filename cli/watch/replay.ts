import { readFileSync } from "node:fs"
import { setImmediate as breathe } from "node:timers/promises"
import * as Result from "effect/Result"
import { CliError } from "../../client/errors.ts"
import { drydockVersion } from "../../core/version.ts"
import { History, type PastCluster } from "../../sim/session/history.ts"
import { redone } from "../../sim/session/older-release.ts"
import { type Recording, readRecording } from "../../sim/session/recording.ts"
import { Replay, replayRecording, type Target } from "../../sim/session/replay.ts"
import { releaseNames } from "../../sim/session/run.ts"
import { Diverged, type Moment, Session } from "../../sim/session/session.ts"
import type { HistoryPosition, HistorySnapshot } from "./app/history.ts"

/** A recorded session, replayed in this process. */
export interface Replayed {
  readonly started: number
  /** The last moment that is known. */
  readonly end: HistorySnapshot
  readonly readHistory: (ask: HistoryPosition) => Promise<HistorySnapshot>
  /** A warning for the viewer. */
  readonly warning: string | undefined
}

/** Reads a recording and replays it once to verify it. Rejects with a CliError that has file and line. */
export async function replayFile(path: string): Promise<Replayed> {
  const recorded = recordingIn(path)
  const { recording, replay, note } = await playable(path, recorded)
  const { options, entries, end } = recording
  const history = new History({
    options,
    entries,
    status: () => ({ speed: 1, hostOf: () => undefined, recorded: true }),
    first: replay,
  })
  const snapshotAt = async (target: Target): Promise<HistorySnapshot> => {
    const { moment, status } = await runToEnd(history.clusterAt(target))
    return { ...moment, end, status }
  }
  return {
    started: options.start,
    end: await snapshotAt(end),
    readHistory: (ask) => snapshotAt(within(ask, options.start, end)),
    warning: note ?? (recorded.cutShort ? `${path}: the last line is incomplete and was ignored` : undefined),
  }
}

/** The recording in a file. If it is invalid, throws a CliError that has file and line. */
export function recordingIn(path: string): Recording {
  const read = readRecording(contentOf(path))
  if (Result.isFailure(read)) {
    const { line, message, program } = read.failure
    const other = program === undefined || program === drydockVersion ? "" : otherRelease(program)
    throw new CliError(
      `${path}:${line}: ${message}${other && ` (${other}: replay it with the release that recorded it)`}`,
    )
  }
  return read.success
}

function within(ask: HistoryPosition, start: number, end: Moment): Target {
  if ("event" in ask) return ask.event >= end.event ? end : { event: Math.max(0, ask.event) }
  return ask.at >= end.at ? end : { at: Math.max(start, ask.at) }
}

const otherRelease = (program: string): string =>
  `drydock ${releaseNames(program)} recorded it, and this is ${drydockVersion}`

/** A recording that this release can show, replayed to its end. */
export interface Playable {
  readonly recording: Pick<Recording, "options" | "entries" | "end">
  readonly replay: Replay
  /** A note for the user if the replay may differ from the recorded run. */
  readonly note?: string
}

/**
 * Replays a recording. The release that made it repeats the run exactly. Another release may decide differently, so it
 * repeats only the users' actions. Rejects with a CliError that says what to do if neither is possible.
 */
export async function playable(path: string, recording: Recording): Promise<Playable> {
  try {
    return await replayed(path, recording)
  } catch (error) {
    // Recorded requests are not validated again, so a malformed one causes one of these errors. Any other error, such
    // as a broken invariant, is our fault and keeps its stack trace.
    if (!(error instanceof TypeError || error instanceof RangeError)) throw error
    throw new CliError(`${path}: a request in this recording is malformed, so it cannot be replayed: ${error.message}`)
  }
}

async function replayed(path: string, recording: Recording): Promise<Playable> {
  const position = await differenceIn(path, recording)
  if (typeof position !== "string") return { recording, replay: position }
  const { program, options, entries, end } = recording
  if (program === drydockVersion)
    throw new CliError(
      `${position}: the replay differs from the recording, although this version (${program}) recorded it: please report it`,
    )
  const versions = otherRelease(program)
  const run = redone({ options, entries, end: { ...end, digest: "" } })
  if (run?.end === undefined)
    throw new CliError(
      `${position}: ${versions}, where the same requests have other results: replay it with the release that recorded it, or record it again`,
    )
  const replay = new Replay(new Session(options), run.entries)
  replay.advance(run.end)
  const note = `${versions}: the same requests were made again, so IDs, task placement and times may differ`
  return { recording: { options, entries: run.entries, end: run.end }, replay, note }
}

/**
 * Replays a recording to its end. Returns the replay if it has matched the recording at every checkpoint, or else the
 * position in the file where it first differed.
 */
async function differenceIn(path: string, recording: Recording): Promise<Replay | string> {
  const replay = replayRecording(recording)
  let position = path
  try {
    for (;;) {
      const next = replay.next()
      if (next.done === true) return next.value
      position = next.value === undefined ? path : `${path}:${next.value}`
      await breathe()
    }
  } catch (error) {
    if (error instanceof Diverged) return position
    throw error
  }
}

async function runToEnd(steps: Generator<void, PastCluster>): Promise<PastCluster> {
  for (;;) {
    const next = steps.next()
    if (next.done === true) return next.value
    await breathe()
  }
}

function contentOf(path: string): string {
  try {
    return readFileSync(path, "utf8")
  } catch (error) {
    const code = error instanceof Error && "code" in error ? error.code : undefined
    throw new CliError(`open ${path}: ${code === "ENOENT" ? "no such file or directory" : (code ?? String(error))}`)
  }
}
