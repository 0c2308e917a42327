import * as Result from "effect/Result"
import { parseValue } from "../../core/go/json/parse.ts"
import { crc32 } from "../../core/platform/checksum.ts"
import { inputOf } from "../world/input.ts"
import { isCount, optionsOf } from "./check-options.ts"
import type { Entry, Moment, SessionOptions } from "./session.ts"

/**
 * Format of a recorded session: one JSON object a line, appended as it happens.
 *
 *   {"drydock":"session","version":4,"program":"0.14.0","seed":"x","managers":3,"workers":3,"start":1767258000000,"crc":"..."}
 *   {"event":1234,"at":1767258012345,"input":{"type":"crash","host":"manager1"},"crc":"..."}
 *   {"event":1300,"at":1767258012355,"crc":"..."}
 *   {"event":2345,"at":1767258013000,"digest":"...","crc":"..."}
 *
 * The header has the session's options. Inputs follow, and between them the moments of responses, and checkpoints with
 * a digest. `crc` is the CRC-32 of all text before it, which finds damaged, missing and misplaced lines.
 *
 * Version 2 adds the option `raftTiming`, the inputs `messages`, `rejoin`, `shut-down` and `skip`, and the requests of stacks. Version 3
 * adds the inputs of clients at published ports, and version 4 the input `ignored-names`. None changes anything else, so older versions are read as they are.
 */
const recordingVersion = 4

/** A digest of the world at a moment, which a replay must reproduce. */
export interface Checkpoint extends Moment {
  readonly digest: string
}

export interface RecordedCheckpoint extends Checkpoint {
  readonly line: number
  /** The number of inputs before the checkpoint. Others may follow at the same moment. */
  readonly inputs: number
}

export interface Recording {
  /** The version of the program that made the recording. */
  readonly program: string
  readonly options: SessionOptions
  readonly entries: ReadonlyArray<Entry>
  readonly checkpoints: ReadonlyArray<RecordedCheckpoint>
  /** The last recorded moment. */
  readonly end: Moment
  /** Whether the last line was incomplete and is left out. */
  readonly cutShort: boolean
}

export interface RecordingError {
  readonly line: number
  readonly message: string
  /** The version of the program that made the recording, if the header says so. */
  readonly program?: string
}

/** Formats the lines of a recording, in order. */
export class RecordingWriter {
  #crc = 0

  header(options: SessionOptions, program: string): string {
    return this.#line({ drydock: "session", version: recordingVersion, program, ...options })
  }

  entry({ event, at, input }: Entry): string {
    return this.#line({ event, at, input })
  }

  moment({ event, at }: Moment): string {
    return this.#line({ event, at })
  }

  checkpoint({ event, at, digest }: Checkpoint): string {
    return this.#line({ event, at, digest })
  }

  #line(content: object): string {
    const text = JSON.stringify(content).slice(0, -1)
    this.#crc = crc32(text, this.#crc)
    return `${text}${sealOf(this.#crc)}\n`
  }
}

const sealOf = (crc: number): string => `,"crc":"${crc.toString(16).padStart(8, "0")}"}`
const seal_bytes = sealOf(0).length

/**
 * Parses a recording. An incomplete last line (the program was killed) is left out; anything else wrong is an error.
 */
export function readRecording(text: string): Result.Result<Recording, RecordingError> {
  const lines = text.split("\n")
  const cutShort = lines.pop() !== ""
  const header = headerOf(lines[0] ?? "")
  const { program } = parsed(lines[0] ?? "")
  const writer = typeof program === "string" && /^[\w.+-]{1,40}$/.test(program) ? { program } : {}
  if (Result.isFailure(header)) return Result.fail({ line: 1, message: header.failure, ...writer })
  const entries: Entry[] = []
  const checkpoints: RecordedCheckpoint[] = []
  let end: Moment = { event: 0, at: header.success.options.start }
  let crc = 0
  for (const [i, line] of lines.entries()) {
    const fail = (message: string) => Result.fail({ line: i + 1, message, ...writer })
    crc = crc32(line.slice(0, -seal_bytes), crc)
    if (line.slice(-seal_bytes) !== sealOf(crc)) {
      return fail(
        "the recording is damaged here: this line is not the one that was written, or one before it is missing",
      )
    }
    if (i === 0) continue
    const { event, at, input, digest } = parsed(line)
    if (!isCount(event) || !isCount(at)) return fail("this line is neither an input nor a checkpoint")
    if (event < end.event || at < end.at) return fail("time goes back")
    end = { event, at }
    const known = inputOf(input)
    if (known) entries.push({ event, at, input: known })
    else if (typeof digest === "string") checkpoints.push({ event, at, digest, line: i + 1, inputs: entries.length })
    else if (input !== undefined || digest !== undefined)
      return fail("an input that this version of drydock does not know")
  }
  return Result.succeed({ ...header.success, entries, checkpoints, end, cutShort })
}

function headerOf(line: string): Result.Result<Pick<Recording, "program" | "options">, string> {
  const { drydock, version, program, crc: _, ...options } = parsed(line)
  if (drydock !== "session") return Result.fail("not a recording of drydock sim")
  const writer = typeof program === "string" ? program : undefined
  if (!isCount(version) || version < 1 || version > recordingVersion) {
    return Result.fail(
      `a recording of version ${JSON.stringify(version)}; this drydock reads versions 1 to ${recordingVersion}`,
    )
  }
  if (writer === undefined) return Result.fail("the recording's first line is incomplete")
  return Result.map(optionsOf(options, writer), (options) => ({ program: writer, options }))
}

/**
 * Parses a line, or returns {} if it is not a JSON object. Unlike JSON.parse, our parser limits the depth, which later
 * steps rely on.
 */
function parsed(line: string): Readonly<Record<string, unknown>> {
  const json = Result.getOrUndefined(parseValue(line, { number: Number }))?.value
  return typeof json === "object" && json !== null ? { ...json } : {}
}
