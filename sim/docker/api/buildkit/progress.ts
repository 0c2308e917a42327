import { createHash } from "../../../../core/platform/crypto.ts"
import type { Print } from "../../engine/containers/program.ts"
import { StatusResponse } from "./messages.ts"
import { type Draft, encode } from "./protobuf.ts"

/** The most bytes of progress that a build reports. All of it is kept for late subscribers, so the rest is dropped. */
const told_max = 16 * 2 ** 20

/** Converts milliseconds since 1970 to a protobuf timestamp. */
export const instant = (ms: number) => ({ seconds: Math.floor(ms / 1_000), nanos: Math.round((ms % 1_000) * 1e6) })

/** A build's progress stream: steps, their states and their output. */
export class Progress {
  readonly #now: () => number
  readonly #listeners = new Set<() => void>()
  readonly messages: Array<Uint8Array> = []
  /** The digest of each step, by name. */
  readonly #digests = new Map<string, string>()
  #bytes = 0
  #count = 0
  readonly #ref: string
  readonly startedAt: number
  /** When the build was over. */
  endedAt: number | undefined
  /** How many steps were started, completed, and taken from the cache. */
  readonly steps = { total: 0, completed: 0, cached: 0 }

  /** `now` returns milliseconds since 1970. */
  constructor(ref: string, now: () => number) {
    this.#ref = ref
    // No two events get the same time, because clients order them by it.
    let last = 0
    this.#now = () => {
      last = Math.max(now(), last + 0.001)
      return last
    }
    this.startedAt = now()
  }

  /** Calls back whenever there is more progress. Returns a function that unsubscribes. */
  listen(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  end(): void {
    this.endedAt = this.#now()
    for (const listener of this.#listeners) listener()
  }

  #say(message: Draft<typeof StatusResponse>): void {
    const bytes = encode(StatusResponse, message)
    this.#bytes += bytes.length
    if (this.#bytes > told_max) return
    this.messages.push(bytes)
    for (const listener of this.#listeners) listener()
  }

  /** Reports a lint warning for a step. */
  warn(step: string, text: string, detail: string, url: string): void {
    const vertex = this.#digests.get(step) ?? ""
    this.#say({ warnings: [{ vertex, level: 1, short: Buffer.from(text), detail: [Buffer.from(detail)], url }] })
  }

  /** Reports a step that starts, or with `cached`, one that an earlier build has done. */
  begin(name: string, cached = false): Vertex {
    const digest = `sha256:${createHash("sha256")
      .update(`${this.#ref} ${this.#count++} ${name}`)
      .digest("hex")}`
    const started = instant(this.#now())
    const vertex = { digest, name, started }
    this.#say({ vertexes: [cached ? { ...vertex, completed: started, cached } : vertex] })
    this.steps.total++
    if (cached) {
      this.steps.cached++
      this.steps.completed++
    }
    this.#digests.set(name, digest)
    const parts = new Map<string, { readonly seconds: number; readonly nanos: number }>()
    return {
      end: (error = "") => {
        if (error === "") this.steps.completed++
        this.#say({ vertexes: [{ ...vertex, completed: instant(this.#now()), error }] })
      },
      log: ({ stream, data }) =>
        this.#say({
          logs: [
            {
              vertex: digest,
              timestamp: instant(this.#now()),
              stream: stream === "stderr" ? 2 : 1,
              data: Buffer.from(data, "latin1"),
            },
          ],
        }),
      part: (id, current, isDone) => {
        const now = instant(this.#now())
        const begun = parts.get(id) ?? now
        parts.set(id, begun)
        const status = {
          id,
          vertex: digest,
          current,
          timestamp: now,
          started: begun,
          ...(isDone && { completed: now }),
        }
        this.#say({ statuses: [status] })
      },
    }
  }
}

/** A step of a build as clients see it. */
export interface Vertex {
  readonly log: (print: Print) => void
  /** Reports a part of the step, such as "transferring context", with its bytes so far. */
  readonly part: (id: string, current: number, isDone: boolean) => void
  readonly end: (error?: string) => void
}
