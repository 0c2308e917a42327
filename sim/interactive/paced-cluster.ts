import * as Clock from "effect/Clock"
import * as Effect from "effect/Effect"
import type * as Stream from "effect/Stream"
import { type Answer, type ApiError, apiError } from "../../core/errors.ts"
import type { Millis } from "../../core/instant.ts"
import type { EngineRequest } from "../../machine/engine/engine-request.ts"
import { logStream } from "../../nodes/api/log-stream.ts"
import { fromAnswer } from "../../nodes/api/route.ts"
import type { SwarmBackend } from "../../nodes/api/swarm-backend.ts"
import type { ControlRequest } from "../../nodes/manager/controlapi/request.ts"
import type { LogLines } from "../../nodes/manager/log-broker/chunk.ts"
import type { LogOptions, LogSelector } from "../../nodes/protocol/log-broker.ts"
import type { Cluster } from "../cluster/cluster.ts"
import type { Host } from "../cluster/host.ts"
import type { Input } from "../cluster/input.ts"
import type { LiveSession } from "../session/live-session.ts"
import { Sequel } from "../session/replay.ts"
import type { Entry } from "../session/session.ts"

/** Longest sleep between events: the longest that a request waits for its first event. */
const maxSleep_ms = 10

/** Longest wall-clock time to catch up with. After a suspended laptop or a debugger, missed time is skipped. */
const maxCatchUp_ms = 2_000

/** Longest wall-clock time for events before requests get their turn. */
const maxTurn_ms = 8

/** A real engine answers a start when the program has run for a moment, and clients count on its first lines being in the log. */
const afterStart_ms = 20

/** Runs a session in real time: its virtual clock follows the wall clock, `speed` times as fast. */
export class PacedCluster {
  readonly session: LiveSession
  readonly cluster: Cluster
  readonly #sequel: Sequel
  #speed: number
  #paused = false
  #wall: number | undefined
  /** Virtual time that is still to pass. */
  #remainder_ms = 0
  /** The pump's last turn has left events that were due. */
  #isBehind = false
  readonly #mustWait: () => boolean

  /** `coming`: what is still to be done to it by itself. `mustWait`: the next event needs something that is being loaded. */
  constructor(session: LiveSession, speed: number, coming: ReadonlyArray<Entry> = [], mustWait = (): boolean => false) {
    this.#mustWait = mustWait
    this.session = session
    this.#sequel = new Sequel(session, coming)
    this.cluster = session.cluster
    this.#speed = speed
  }

  /** Virtual time per wall-clock time; 0 while paused. */
  get speed(): number {
    return this.#paused ? 0 : this.#speed
  }

  /** Sets the speed, and resumes if paused. */
  run(speed = this.#speed): Effect.Effect<void> {
    return Effect.map(this.catchUp, () => {
      this.#speed = speed
      this.#paused = false
    })
  }

  /** Stops the virtual clock. Requests wait until it resumes. */
  readonly pause: Effect.Effect<void> = Effect.suspend(() =>
    Effect.map(this.catchUp, () => {
      this.#paused = true
    }),
  )

  /** While paused: runs the next event, or advances by a time span. */
  step(span: Millis | "event"): void {
    if (span === "event") this.#sequel.runNext()
    else this.#sequel.runUntil(this.cluster.now + span)
  }

  /** Runs events as they become due, until interrupted. */
  readonly pump: Effect.Effect<never> = Effect.gen({ self: this }, function* () {
    while (true) {
      this.#isBehind = !(yield* this.#turn)
      yield* Effect.sleep(this.#untilNext())
    }
  })

  /** Brings the clock up to date for a request. One that is behind stays so: a turn for each request would keep the others waiting. */
  readonly catchUp: Effect.Effect<void> = Effect.suspend(() =>
    this.#isBehind ? Effect.void : Effect.asVoid(this.#turn),
  )

  /** Runs the events that are due by now, and says whether it got to all: a simulation that has too much to do falls behind, and its APIs still answer. */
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
      while (hasTime && this.#sequel.runNext(until))
        hasTime = !this.#mustWait() && clock.currentTimeMillisUnsafe() < wall + maxTurn_ms
      if (hasTime) this.#sequel.runUntil(until)
      this.#remainder_ms -= this.cluster.now - from
      return hasTime
    }),
  )

  /** Sends a request to a host's manager, as a client of its API does. */
  request(host: Host, request: ControlRequest): Effect.Effect<unknown, ApiError> {
    return this.#ask(host, { type: "request", host: host.name, request })
  }

  /** `docker swarm init`, `join`, `leave`, `unlock` and `update` on a host. */
  swarm(host: Host): SwarmBackend {
    const { name } = host
    return {
      init: (request) => Effect.map(this.#ask(host, { type: "init", host: name, request }), String),
      join: (request) => Effect.as(this.#ask(host, { type: "join", host: name, request }), null),
      leave: (force) => Effect.as(this.#ask(host, { type: "leave", host: name, force }), null),
      unlock: (key) => Effect.as(this.#ask(host, { type: "unlock", host: name, key }), null),
      update: (update) => this.#ask(host, { type: "update", host: name, update }),
    }
  }

  /** Operates a host's engine, as `docker` on that host does. */
  engineRequest(host: Host, request: EngineRequest): Effect.Effect<Answer<unknown>> {
    // JSON has no Infinity.
    const finite =
      request.op === "stop" ? { ...request, grace_ms: Math.min(request.grace_ms, longestGrace_ms) } : request
    const answer = this.#ask(host, { type: "engine", host: host.name, request: finite })
    return Effect.result(request.op === "start" ? Effect.tap(answer, () => this.#pass(afterStart_ms)) : answer)
  }

  /** Applies an input now. */
  apply(input: Input): Effect.Effect<void> {
    // If it cannot be recorded there is no response: the simulation is ending.
    return Effect.flatMap(this.catchUp, () => (this.session.apply(input) ? Effect.void : Effect.never))
  }

  /** Streams logs to a client of a host's API, no faster than the client reads. */
  logs(host: Host, selector: LogSelector, options: LogOptions): Stream.Stream<LogLines, ApiError> {
    const { session } = this
    return logStream((tell) =>
      Effect.andThen(this.catchUp, () => {
        if (!host.running) return Effect.fail(apiError(503, `${host.name} is down`))
        return Effect.sync(() => {
          const reader = session.newReader()
          const chunk = deferred(tell)
          session.apply({ type: "logs", host: host.name, reader, selector, options }, { chunk })
          return {
            taken: (ticket: string) => void session.apply({ type: "logs-taken", reader, ticket }),
            stop: () => void session.apply({ type: "logs-stop", reader }),
          }
        })
      }),
    )
  }

  #ask(host: Host, input: Input): Effect.Effect<unknown, ApiError> {
    return Effect.andThen(
      this.catchUp,
      Effect.callback<unknown, ApiError>((resume) => {
        if (!host.running) return resume(Effect.fail(apiError(503, `${host.name} is down`)))
        const answer = deferred((given: Answer<unknown>) => {
          if (this.session.recordMoment()) resume(fromAnswer(given))
        })
        this.session.apply(input, { answer })
      }),
    )
  }

  /** Waits until so much virtual time has passed, or the clock stands. */
  #pass(span: Millis): Effect.Effect<void> {
    return Effect.gen({ self: this }, function* () {
      const until = this.cluster.now + span
      while (this.speed > 0 && this.cluster.now < until) {
        yield* Effect.sleep(this.#untilNext())
        yield* this.catchUp
      }
    })
  }

  #untilNext(): Millis {
    const { nextAt, now } = this.cluster.world.queue
    if (nextAt === undefined || this.#paused) return maxSleep_ms
    return Math.min(maxSleep_ms, Math.max(1, (nextAt - now - this.#remainder_ms) / this.#speed))
  }
}

/** About thirty years. */
const longestGrace_ms = 1e12

/** Calls back after the current event, since inputs are only applied between events, where a replay can repeat them. */
const deferred =
  <A>(act: (value: A) => void) =>
  (value: A): void =>
    queueMicrotask(() => act(value))
