import { type Caller, overlay } from "../caller.ts"
import type { Engine, RequestOptions } from "../engine-client.ts"
import { CliError, ConnectionError, interrupted } from "../errors.ts"
import { read_ms_max } from "../poll.ts"

/** The parts of a caller that are needed to send a release and to wait for it. */
export type ReleaseCaller = Pick<Caller, "engine" | "env" | "err" | "now" | "sleep" | "onInterrupt">

export const timeout_ms_default: number = 10 * 60_000

/** The least time that a request gets, so that a deploy which has timed out can still ask why. */
const request_ms_min = 5_000
/** The longest delay that a timer supports. */
const timer_ms_max = 2 ** 31 - 1

/** The end of a command that waits: its `--timeout`, or ctrl-C. Both also end requests that get no answer. */
export class Deadline<C extends ReleaseCaller = ReleaseCaller> {
  /** The caller, with an engine that observes the deadline. */
  readonly caller: C
  readonly #outer: C
  readonly #timeout_ms: number
  #end: number
  #request_ms_max = Number.POSITIVE_INFINITY
  readonly #requests = new Set<AbortController>()
  #isInterrupted = false
  /** Whether a request has gone unanswered until the deadline. Later ones then fail at once. */
  #isSilent = false

  private constructor(caller: C, timeout_ms: number) {
    this.#outer = caller
    this.#timeout_ms = timeout_ms
    this.#end = timeout_ms > 0 ? caller.now() + timeout_ms : Number.POSITIVE_INFINITY
    const { engine } = caller
    const get = (_: Engine, key: keyof Engine): unknown => {
      if (key !== "get" && key !== "post" && key !== "delete") return engine[key]
      return (path: string, options?: RequestOptions) => this.#request(options, (all) => engine[key](path, all))
    }
    this.caller = overlay(caller, { engine: new Proxy(engine, { get }) })
  }

  /** Runs `act` with a deadline. A `timeout_ms` of 0 means no limit. */
  static async within<C extends ReleaseCaller, A>(
    caller: C,
    timeout_ms: number,
    act: (deadline: Deadline<C>) => Promise<A>,
  ): Promise<A> {
    const deadline = new Deadline(caller, timeout_ms)
    const forget = caller.onInterrupt(() => {
      deadline.#isInterrupted = true
      for (const request of deadline.#requests) request.abort(new ConnectionError("interrupted"))
    })
    try {
      return await act(deadline)
    } catch (error) {
      throw deadline.isInterrupted && error instanceof CliError ? new CliError(error.message, interrupted) : error
    } finally {
      forget()
    }
  }

  get isInterrupted(): boolean {
    return this.#isInterrupted
  }

  get isOver(): boolean {
    return this.#isInterrupted || this.#isSilent || this.caller.now() >= this.#end
  }

  /** The time left in whole milliseconds, at least 1. It is 0 if there is no limit. */
  get left_ms(): number {
    return this.#timeout_ms > 0 ? Math.max(1, Math.ceil(this.#end - this.caller.now())) : 0
  }

  /** Gives the command its whole timeout again. */
  renew(): void {
    if (this.#timeout_ms > 0) this.#end = this.caller.now() + this.#timeout_ms
  }

  /** Runs a wait that has a timeout of its own, and does not count towards this deadline. */
  async aside<A>(timeout_ms: number, act: (deadline: Deadline<C>) => Promise<A>): Promise<A> {
    this.checkInterrupt()
    const start = this.caller.now()
    try {
      return await Deadline.within(this.#outer, timeout_ms, act)
    } finally {
      this.#end += this.caller.now() - start
    }
  }

  /**
   * Shortens the timeout of requests, for when the command only polls: a slow request then means a dead link, and may
   * be sent again.
   */
  expectQuickAnswers(): void {
    this.#request_ms_max = read_ms_max
  }

  /** Throws if the user has interrupted. Call it before a request that changes something. */
  checkInterrupt(): void {
    if (this.#isInterrupted) throw new CliError("interrupted")
  }

  async #request<A>(options: RequestOptions | undefined, send: (options: RequestOptions) => Promise<A>): Promise<A> {
    const silent = (): CliError => new ConnectionError("the manager did not answer in time")
    if (this.#isSilent) throw silent()
    const request = new AbortController()
    const { signal } = request
    const left_ms = this.#isInterrupted ? 0 : Math.min(this.#end - this.caller.now(), timer_ms_max)
    const giveUp = (): void => {
      this.#isSilent ||= left_ms <= this.#request_ms_max
      request.abort(silent())
    }
    const timer = setTimeout(giveUp, Math.max(Math.min(left_ms, this.#request_ms_max), request_ms_min))
    this.#requests.add(request)
    try {
      // The signal closes the connection. The race also covers a transport that is still connecting.
      const aborted = new Promise<never>((_, reject) => signal.addEventListener("abort", () => reject(signal.reason)))
      return await Promise.race([aborted, send({ ...options, signal })])
    } finally {
      clearTimeout(timer)
      this.#requests.delete(request)
    }
  }
}
