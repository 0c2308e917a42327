import { jsonOr } from "../../core/unexpected.ts"

/*
 * The protocol of `drydock exec` in a task, between the client and the task's node. Managers only pass the bytes on.
 *
 * Frames have the header of Docker's multiplexed streams: a kind, three zeros, and the length in four bytes. Kinds 0 to
 * 3 are Docker's; kind 4 is a control message in JSON. A session always ends with "exit" or "error", so a client can
 * tell a finished command from a lost connection.
 */

/**
 * The path of a program that every simulated container has. A simulated engine has no other way into a container's
 * network.
 */
export const simulatedNetcat = "/.drydock/nc"

export interface TerminalSize {
  readonly rows: number
  readonly columns: number
}

export type ExecFrame =
  /** The client's first frame. `request`: see ExecStart. */
  | { readonly type: "start"; readonly request: unknown }
  | { readonly type: "started" }
  | { readonly type: "stdin" | "stdout" | "stderr"; readonly data: Uint8Array }
  | { readonly type: "stdin-end" }
  | ({ readonly type: "resize" } & TerminalSize)
  | { readonly type: "exit"; readonly code: number }
  | { readonly type: "error"; readonly message: string }

const dataTypes = ["stdin", "stdout", "stderr"] as const
const errorKind = 3
const controlKind = 4
const header_bytes = 8
/** The largest control message. Linux allows a command line of 2 MiB. */
const message_bytes_max = 4 * 2 ** 20

export function encodeExecFrame(frame: ExecFrame): Buffer {
  if ("data" in frame) return withHeader(dataTypes.indexOf(frame.type), frame.data)
  if (frame.type === "error") return withHeader(errorKind, Buffer.from(frame.message))
  return withHeader(controlKind, Buffer.from(JSON.stringify(frame)))
}

function withHeader(kind: number, body: Uint8Array): Buffer {
  const bytes = Buffer.alloc(header_bytes + body.length)
  bytes[0] = kind
  bytes.writeUInt32BE(body.length, 4)
  bytes.set(body, header_bytes)
  return bytes
}

const malformed: ExecFrame = { type: "error", message: "malformed frame in an exec session" }

/** Splits a stream into frames. Data is passed on as it arrives, so a large frame takes no memory. */
export class ExecFrameReader {
  #rest: Buffer = Buffer.alloc(0)
  /** The data frame that is being read. */
  #data: { readonly type: (typeof dataTypes)[number]; missing: number } | undefined
  #isBroken = false

  /** Whether the input so far ends between two frames. */
  get isAtBoundary(): boolean {
    return this.#rest.length === 0 && this.#data === undefined
  }

  /**
   * Adds a chunk, and returns the frames that it completes. Malformed input gives one "error" frame, and what follows
   * it is dropped.
   */
  push(chunk: Buffer): ReadonlyArray<ExecFrame> {
    const frames: Array<ExecFrame> = []
    if (this.#isBroken) return frames
    this.#rest = this.#rest.length === 0 ? chunk : Buffer.concat([this.#rest, chunk])
    for (let frame = this.#next(); frame !== undefined; frame = this.#next()) {
      frames.push(frame)
      this.#isBroken = frame === malformed
      if (this.#isBroken) break
    }
    return frames
  }

  #next(): ExecFrame | undefined {
    while (this.#data === undefined) {
      if (this.#rest.length < header_bytes) return undefined
      const kind = this.#rest.readUInt8(0)
      const length = this.#rest.readUInt32BE(4)
      const type = dataTypes[kind]
      if (type === undefined) return this.#message(kind, length)
      this.#take(header_bytes)
      if (length > 0) this.#data = { type, missing: length }
    }
    const { type, missing } = this.#data
    const data = this.#take(missing)
    this.#data = data.length < missing ? { type, missing: missing - data.length } : undefined
    return data.length > 0 ? { type, data } : undefined
  }

  #message(kind: number, length: number): ExecFrame | undefined {
    if (kind > controlKind || length > message_bytes_max) return malformed
    if (this.#rest.length < header_bytes + length) return undefined
    const text = this.#take(header_bytes + length).toString("utf8", header_bytes)
    return kind === errorKind ? { type: "error", message: text } : parseControl(text)
  }

  #take(length: number): Buffer {
    const taken = this.#rest.subarray(0, length)
    this.#rest = this.#rest.subarray(length)
    return taken
  }
}

const isWithin = (value: unknown, max: number): value is number =>
  typeof value === "number" && Number.isInteger(value) && value >= 0 && value <= max

function parseControl(text: string): ExecFrame {
  const { type, request, rows, columns, code }: Readonly<Record<string, unknown>> = Object(jsonOr(text))
  if (type === "start") return { type, request }
  if (type === "started" || type === "stdin-end") return { type }
  if (type === "resize" && isWithin(rows, 65_535) && isWithin(columns, 65_535)) return { type, rows, columns }
  // A larger code would wrap around in the client's own exit status, possibly to 0.
  return type === "exit" && isWithin(code, 255) ? { type, code } : malformed
}
