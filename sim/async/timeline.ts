import type { Instant, Millis } from "../../core/instant.ts"
import { offset } from "../chaos/property/target.ts"
import { EventQueue } from "../time/event-queue.ts"
import type { World } from "../world/world.ts"
import { NotRepeatableError, ToolError, type Unrepeatable } from "./errors.ts"
import { currentZone, type Job, outside, real, type ZoneClock } from "./zone.ts"

/** The number of turns at one instant after which a tool is assumed to loop forever. */
const turns_max = 20_000

/** The longest wall-clock time for which virtual time may stand still. */
const standstill_ms: Millis = 60_000

export const allowAdvice = (kind: Unrepeatable): string =>
  `the run may not repeat; allow: ["${kind}"] accepts that, but one seed can then pass now and fail next time`

type TimedWorld = Pick<World, "queue" | "now" | "start" | "seed">

/** How far time is to pass. */
export interface Goal {
  readonly end: Instant
  /** Called after every event. True ends the wait early. */
  readonly isMet: () => boolean
  /** How far time may go at this moment of the wall clock. Default: to the end. */
  readonly limit?: () => Instant
  /** What is being waited for while the limit does not move, for the error message. */
  readonly waitsFor?: string
  /** How many events may run before Node polls for real I/O and timers. Default: 1. */
  readonly turnsPerLoop?: number
}

/**
 * The events of tools and API servers, and the loop that interleaves them with the world's. They have their own queue
 * because a recording counts the world's events, and must replay without the tools.
 */
export class Timeline implements ZoneClock {
  readonly jobs = new Map<number, Job>()
  readonly doubts = new Set<string>()
  /** Whether a module loader is at work in a zone. Its files and promises are not the tool's. */
  isLoading = false
  readonly #world: TimedWorld
  readonly #queue: EventQueue
  readonly #allow: ReadonlyArray<Unrepeatable>
  readonly #explain: (what: string) => string
  /**
   * The first failure since the last `throwFailure`. It is a function, so that the error is created between events,
   * where a recording can be saved.
   */
  #failure: (() => Error) | undefined
  /** True between two turns, when all microtasks and jobs have ended. Only the real world can wake a tool then. */
  #isAtRest = false
  #isStopped = false
  #spin = { at: 0, turns: 0 }

  constructor(world: TimedWorld, allow: ReadonlyArray<Unrepeatable>, explain: (what: string) => string) {
    this.#world = world
    this.#queue = new EventQueue(world.now)
    this.#allow = allow
    this.#explain = explain
  }

  get now(): Instant {
    return this.#world.now
  }

  get start(): Instant {
    return this.#world.start
  }

  /** For how long the next event has been due. */
  get overdue(): Millis {
    return this.now - (this.#queue.nextAt ?? this.now)
  }

  /** The time and seed for a message, such as "at +1.000s; seed 1". */
  get moment(): string {
    return `at ${offset(this.now - this.start)}; seed ${this.#world.seed}`
  }

  after(span: Millis, act: () => void): () => void {
    // A zone may have a clock of its own on top of this one. The two then share their jobs.
    if (this.#isAtRest && currentZone()?.clock.jobs === this.jobs) {
      this.report("outside", "was woken by something outside the simulation, such as a promise of the test")
    }
    const event = this.#queue.at(this.now + span, act)
    return () => this.#queue.cancel(event)
  }

  allows(kind: Unrepeatable): boolean {
    return this.#allow.includes(kind)
  }

  report(kind: Unrepeatable, what: string): void {
    if (this.allows(kind)) {
      this.doubts.add(`a tool ${what}`)
      return
    }
    const message = `a tool ${what}\n(${allowAdvice(kind)}; ${this.moment})`
    // The tool's own frames come after many of Node's.
    const { stackTraceLimit } = Error
    Error.stackTraceLimit = 30
    const cause = new Error("it happened here")
    Error.stackTraceLimit = stackTraceLimit
    this.#failure ??= () => new NotRepeatableError(kind, this.#explain(message), { cause })
  }

  /** Makes the wait fail with an error that a tool did not catch. */
  fail(cause: unknown): void {
    const message = `a tool failed: ${String(cause)}\n(${this.moment})`
    this.#failure ??= () => new ToolError(this.#explain(message), { cause })
  }

  /** Throws the first failure that was reported since the last call, if any. */
  throwFailure(): void {
    const failure = this.#failure
    this.#failure = undefined
    if (failure) throw failure()
  }

  /** Stops all events for good. A wait that is under way never ends. */
  stop(): void {
    this.#isStopped = true
  }

  /**
   * Lets time pass. Each event of this queue gets one turn of Node's event loop, so that its microtasks and ticks have
   * run before the next. The world's events in between run in one go.
   */
  advance(goal: Goal): Promise<void> {
    const { turnsPerLoop = 1 } = goal
    return new Promise((resolve, reject) => {
      let isOver = false
      let turnsLeft = 0
      let moved = { at: this.now, wall: real.now() }
      const turn = (): void => {
        if (this.#isStopped || turnsLeft === 0) return
        // A job can only end when Node's event loop polls.
        if (turnsLeft < turnsPerLoop && this.jobs.size > 0) {
          turnsLeft = 0
          schedule()
          return
        }
        this.#isAtRest = false
        try {
          const outcome = this.#turn(goal)
          if (outcome === "ran" || this.now !== moved.at) moved = { at: this.now, wall: real.now() }
          isOver = outcome === "done"
          turnsLeft = outcome === "ran" ? turnsLeft - 1 : 0
          if (turnsLeft > 0) return
          if (isOver) resolve()
          else if (outcome === "ran") schedule()
          else if (real.now() - moved.wall < standstill_ms) real.setTimeout(schedule, 1)
          else throw this.#standstillError(goal)
        } catch (error) {
          isOver = true
          turnsLeft = 0
          reject(error)
        }
      }
      const schedule = (): void => {
        real.setImmediate(() => {
          turnsLeft = turnsPerLoop
          turn()
        })
        for (let i = 1; i < turnsPerLoop; i++) real.setImmediate(turn)
        // Only microtasks and ticks run between two immediates that are set together.
        real.setImmediate(() => {
          this.#isAtRest = !isOver && this.jobs.size === 0 && !this.isLoading
        })
      }
      outside(schedule)
    })
  }

  #turn({ end, isMet, limit }: Goal): "ran" | "waiting" | "done" {
    const isBusy = this.#hasJobs()
    this.throwFailure()
    if (isBusy) return "waiting"
    const world = this.#world.queue
    const until = Math.min(end, limit?.() ?? end)
    while (!isMet()) {
      const worldAt = world.nextAt ?? Number.POSITIVE_INFINITY
      const ownAt = this.#queue.nextAt ?? Number.POSITIVE_INFINITY
      if (Math.min(worldAt, ownAt) > until) {
        world.runUntil(until)
        return until === end ? "done" : "waiting"
      }
      if (worldAt >= ownAt) {
        if (ownAt > world.now) world.waitUntil(ownAt)
        this.#runNext()
        return "ran"
      }
      world.runNext()
    }
    return "done"
  }

  #runNext(): void {
    if (this.#spin.at !== this.now) this.#spin = { at: this.now, turns: 0 }
    if (++this.#spin.turns > turns_max) {
      const what = `a tool loops without letting time pass: ${turns_max} turns with no timer longer than 0 ms`
      throw new ToolError(this.#explain(`${what}\n(${this.moment})`))
    }
    try {
      this.#queue.runNext()
    } catch (error) {
      this.fail(error)
    }
  }

  #hasJobs(): boolean {
    for (const [id, job] of this.jobs) if (job.isOver()) this.jobs.delete(id)
    if (!this.isLoading && this.jobs.size > 1) {
      const types = [...this.jobs.values()].map(({ type }) => type).join(", ")
      this.report("race", `started jobs that can end in any order (${types})`)
    }
    return this.jobs.size > 0
  }

  #standstillError({ waitsFor }: Goal): Error {
    const what = this.jobs.size > 0 ? "a tool's job in the thread pool" : waitsFor
    return new ToolError(this.#explain(`virtual time has waited a real minute for ${what}\n(${this.moment})`))
  }
}
