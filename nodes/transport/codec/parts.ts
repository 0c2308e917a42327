import { asDisposable } from "../../../core/disposable-bytes.ts"
import { wireLimits } from "../limits.ts"
import { encodeFrame, type Frame, frame_overhead_bytes, type Lane } from "./frame.ts"

export const part_bytes_max = wireLimits.frame_bytes - frame_overhead_bytes

/** The frame with the bytes of an encoded envelope from `from` up to `to`. */
export function encodePart(lane: Lane, body: Uint8Array, from: number, to: number): Uint8Array {
  const first = from === 0
  const last = to >= body.length
  if (first && last) return encodeFrame({ type: "envelope", body })
  return encodeFrame({ type: "part", lane, first, last, body: body.subarray(from, to) })
}

/** Assembles the parts of one lane's envelope, up to `bytes_max`. */
export class IncomingEnvelope {
  readonly #bytes_max: number
  #parts: Uint8Array[] | undefined
  #bytes = 0

  constructor(bytes_max: number) {
    this.#bytes_max = bytes_max
  }

  /** Returns the envelope after its last part, "more" before, and undefined if the parts are invalid or too large. */
  addPart(
    part: Extract<Frame, { readonly type: "part" }>,
    bytes_max = this.#bytes_max,
  ): Uint8Array | "more" | undefined {
    if (part.first !== (this.#parts === undefined)) return undefined
    this.#parts ??= []
    // A small part is copied, because it shares a buffer with other frames and would keep all of that in memory.
    this.#parts.push(part.body.length < part_bytes_max ? new Uint8Array(part.body) : part.body)
    this.#bytes += part.body.length
    // Tiny parts are refused like an oversized envelope, because many of them would cost memory too.
    if (this.#bytes > bytes_max || (!part.last && part.body.length < wireLimits.part_bytes_min)) return undefined
    if (!part.last) return "more"
    const whole = asDisposable(Buffer.concat(this.#parts, this.#bytes))
    this.#parts = undefined
    this.#bytes = 0
    return whole
  }
}
