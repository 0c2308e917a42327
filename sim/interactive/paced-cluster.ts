import * as Clock from "effect/Clock"
import * as Effect from "effect/Effect"
import type { Millis } from "../../core/instant.ts"
import type { Simulation } from "../cluster/simulation.ts"
import type { LiveSession } from "../session/live-session.ts"
import { Sequel } from "../session/replay.ts"
import type { Entry } from "../session/session.ts"
import type { Input } from "../world/input.ts"
import { ClusterRequests } from "./cluster-requests.ts"

/** The longest sleep between events. It bounds how long a new request waits for its first event. */
const maxSleep_ms = 10

/** Longest wall-clock time to catch up with. More than that is skipped, as after a laptop's sleep or a debugger. */
const maxCatchUp_ms = 2_000

/** Longest wall-clock time for events before requests get their turn. */
const maxTurn_ms = 8

/** Runs a session in real time: its virtual clock follows the wall clock, `speed` times as fast. */
export class PacedCluster extends ClusterRequests {
  readonly session: LiveSession
  readonly cluster: Simulation
  readonly #sequel: Sequel
  #speed: number
  #paused = false
  #wall: number | undefined
  /** Virtual time that is still to pass. */
  #remainder_ms = 0
  /** Whether the pump's last turn has left events that were due. */
  #isBehind = false
  readonly #mustWait: () => boolean
  #failure: { readonly error: unknown } | undefined

  /**
   * `coming` are recorded entries that are still to be applied. `mustWait` says whether the next event needs something
   * that is still loading.
   */
  constructor(session: LiveSession, speed: number, coming: ReadonlyArray<Entry> = [], mustWait = (): boolean => false) {
    super()
    this.#mustWait = mustWait
    this.session = session
    this.#sequel = new Sequel(session, coming)
    this.cluster = session.cluster
    this.#speed = speed
  }

  /**
   * The error that an event or an input has thrown. It left the world half changed, so no further event runs, and the
   * pump and all requests die with it.
   */
  get failure(): { readonly error: unknown } | undefined {
    return this.#failure ?? this.session.failure
  }

  /** Virtual time per wall-clock time; 0 while paused. */
  get speed(): number {
    return this.#paused ? 0 : this.#speed
  }

  /** Sets the speed, and resumes if paused. */
  run(speed = this.#speed): Effect.Effect<void> {
    return Effect.map(this.#turnUnlessBehind, () => {
      this.#speed = speed
      this.#paused = false
    })
  }

  /**
   * Runs something that moves the virtual clock itself. Until it ends, the clock does not follow the wall clock.
   * Afterwards it does, even if it was paused before.
   */
  exclusively<A>(act: Effect.Effect<A>): Effect.Effect<A> {
    const hold = (isHeld: boolean) =>
      Effect.sync(() => {
        this.#paused = isHeld
      })
    return Effect.ensuring(Effect.andThen(hold(true), act), hold(false))
  }

  /** Stops the virtual clock. Requests wait until it resumes. */
  readonly pause: Effect.Effect<void> = Effect.suspend(() =>
    Effect.map(this.#turnUnlessBehind, () => {
      this.#paused = true
    }),
  )

  /** While paused: runs the next event, or advances by a time span. If an event throws, `failure` has the error. */
  step(span: Millis | "event"): void {
    this.#runEvents(() => {
      if (span === "event") this.#sequel.runNext()
      else this.#sequel.runUntil(this.cluster.now + span)
    })
  }

  /** Runs events as they become due, until interrupted. Dies when an event has thrown, whoever ran it. */
  readonly pump: Effect.Effect<never> = Effect.gen({ self: this }, function* () {
    while (true) {
      this.#isBehind = !(yield* this.#turn)
      yield* this.#dieIfFailed
      yield* Effect.sleep(this.#untilNext())
    }
  })

  /** Brings the clock up to date for a request. */
  readonly catchUp: Effect.Effect<void> = Effect.suspend(() =>
    Effect.andThen(this.#turnUnlessBehind, this.#dieIfFailed),
  )

  /** Runs the due events, unless the clock is behind: a turn for each request would then keep the others waiting. */
  readonly #turnUnlessBehind: Effect.Effect<void> = Effect.suspend(() =>
    this.#isBehind ? Effect.void : Effect.asVoid(this.#turn),
  )

  readonly #dieIfFailed: Effect.Effect<void> = Effect.suspend(() =>
    this.failure ? Effect.die(this.failure.error) : Effect.void,
  )

  /**
   * Runs the events that are due by now, and returns whether it ran them all. A simulation that has too much to do
   * falls behind, and its APIs still answer.
   */
  readonly #turn: Effect.Effect<boolean> = Clock.clockWith((clock) =>
    Effect.sync(() => {
      const wall = clock.currentTimeMillisUnsafe()
      const passed = Math.max(0, wall - (this.#wall ?? wall))
      this.#wall = wall
      this.#remainder_ms = Math.min(
        this.#remainder_ms + passed * this.speed,
        maxCatchUp_ms * this.speed + (this.#remainder_ms % 1),
      )
      const from = this.cluster.now
      const until = from + Math.floor(this.#remainder_ms)
      if (until === from) return true
      let hasTime = !this.#mustWait()
      this.#runEvents(() => {
        while (hasTime && this.#sequel.runNext(until))
          hasTime = !this.#mustWait() && clock.currentTimeMillisUnsafe() < wall + maxTurn_ms
        if (hasTime) this.#sequel.runUntil(until)
      })
      this.#remainder_ms -= this.cluster.now - from
      return hasTime
    }),
  )

  /** Applies an input now. */
  apply(input: Input): Effect.Effect<void> {
    // If the input cannot be recorded, there is no response, because the simulation is ending.
    return Effect.flatMap(this.catchUp, () => (this.session.apply(input) ? Effect.void : Effect.never))
  }

  /** Runs `act` after the current event. A microtask is enough, because events run synchronously. */
  defer(act: () => void): void {
    queueMicrotask(act)
  }

  /** Waits until this much virtual time has passed, or the clock is paused. */
  protected pass(span: Millis): Effect.Effect<void> {
    return Effect.gen({ self: this }, function* () {
      const until = this.cluster.now + span
      while (this.speed > 0 && this.cluster.now < until) {
        yield* Effect.sleep(this.#untilNext())
        yield* this.catchUp
      }
    })
  }

  /**
   * Runs events, and stores any error in `failure` instead of throwing it, because requests and steps run events too.
   */
  #runEvents(run: () => void): void {
    if (this.failure) return
    try {
      run()
    } catch (error) {
      this.#failure = { error }
    }
  }

  #untilNext(): Millis {
    const { nextAt, now } = this.cluster.world.queue
    if (nextAt === undefined || this.#paused) return maxSleep_ms
    return Math.min(maxSleep_ms, Math.max(1, (nextAt - now - this.#remainder_ms) / this.#speed))
  }
}
