import { digestOf } from "./digest.ts"
import type { Recording } from "./recording.ts"
import { Diverged, type Entry, type Moment, Session } from "./session.ts"

/**
 * Where a replay stops. `event`: after that many events, without the inputs that follow the last one. `at`: when the
 * clock shows this, after all events and inputs of that instant. Both: a moment of the session.
 */
export type Target = Moment | { readonly event: number } | { readonly at: number }

/** Repeats a session's inputs in a new session. Each input is applied after the same events and at the same time. */
export class Replay {
  readonly session: Session
  readonly #entries: ReadonlyArray<Entry>
  #next = 0
  /** The event count at which an input was last applied, or time last passed without an event. */
  #beyond = -1

  /** `entries` may grow while it is replayed. */
  constructor(session: Session, entries: ReadonlyArray<Entry>) {
    this.session = session
    this.#entries = entries
  }

  get moment(): Moment {
    return this.session.moment
  }

  /** Whether the target still lies ahead: a replay cannot go back. */
  canReach(target: Target): boolean {
    const { event, at } = this.moment
    if ("at" in target && at > target.at) return false
    if (!("event" in target) || event < target.event) return true
    return event === target.event && ("at" in target || this.#beyond < event)
  }

  /** Advances until the target is reached or `mayGoOn` says no. Returns whether it was reached. Throws Diverged. */
  advance(target: Target, mayGoOn: () => boolean = () => true): boolean {
    const { queue } = this.session.cluster.world
    const event = "event" in target ? target.event : Number.POSITIVE_INFINITY
    const at = "at" in target ? target.at : Number.POSITIVE_INFINITY
    do {
      const entry = this.#entries[this.#next]
      const comes = entry !== undefined && entry.event <= queue.processed
      if (comes && entry.at <= at && (queue.processed < event || "at" in target)) {
        this.#take(entry)
      } else if (queue.processed >= event) {
        if (at < Number.POSITIVE_INFINITY) this.#waitUntil(at)
        return true
      } else if (queue.nextAt === undefined || queue.nextAt > at) {
        if (event < Number.POSITIVE_INFINITY) throw new Diverged("an event is missing")
        this.#waitUntil(at)
        return true
      } else {
        queue.runNext()
      }
    } while (mayGoOn())
    return false
  }

  #take(entry: Entry): void {
    const { queue } = this.session.cluster.world
    if (entry.event < queue.processed) throw new Diverged("an input comes too late")
    this.#waitUntil(entry.at)
    this.#beyond = entry.event
    this.session.apply(entry.input)
    this.#next++
  }

  #waitUntil(at: number): void {
    const { queue } = this.session.cluster.world
    if (at < queue.now || (queue.nextAt !== undefined && queue.nextAt < at)) {
      throw new Diverged(`at ${at} the clock shows ${queue.now}`)
    }
    if (at > queue.now) this.#beyond = queue.processed
    queue.waitUntil(at)
  }
}

/**
 * Replays a recording to its end and compares the digest of each checkpoint. Yields the line of the next checkpoint,
 * and undefined before the end. Throws Diverged.
 */
export function* replayRecording(
  { options, entries, checkpoints, end }: Recording,
  more?: { readonly trace?: boolean },
): Generator<number | undefined, Replay> {
  const known: Entry[] = []
  const replay = new Replay(new Session(options, more), known)
  for (const { line, inputs, digest, ...moment } of checkpoints) {
    yield line
    known.push(...entries.slice(known.length, inputs))
    replay.advance(moment)
    if (digestOf(replay.session.cluster) !== digest) throw new Diverged("the digest differs")
  }
  yield undefined
  known.push(...entries.slice(known.length))
  replay.advance(end)
  return replay
}

/**
 * Continues a session with the inputs of a run. Each is applied after the same events and at the same time as in that
 * run, or only at the same time if something else was done to the session meanwhile.
 */
export class Sequel {
  readonly #session: Session
  readonly #entries: ReadonlyArray<Entry>
  #next = 0

  constructor(session: Session, entries: ReadonlyArray<Entry>) {
    this.#session = session
    this.#entries = entries
  }

  /** Lets time pass up to and including `until`. */
  runUntil(until: number): void {
    while (this.runNext(until)) {}
    this.#session.cluster.world.queue.runUntil(until)
  }

  /** Runs the next event, or applies the next input. Returns false if there is none up to `until`. */
  runNext(until = Number.POSITIVE_INFINITY): boolean {
    const { queue } = this.#session.cluster.world
    const { nextAt = Number.POSITIVE_INFINITY, now, processed } = queue
    const entry = this.#entries[this.#next]
    const isDue = entry && (entry.at < nextAt || (entry.at === nextAt && entry.event <= processed))
    if (Math.min(nextAt, isDue ? entry.at : nextAt) > until) return false
    if (!isDue) return queue.runNext()
    this.#next++
    queue.waitUntil(Math.max(entry.at, now))
    try {
      this.#session.apply(entry.input)
    } catch (error) {
      // The input no longer fits what was done to the session meanwhile.
      if (!(error instanceof Diverged)) throw error
    }
    return true
  }
}
