import * as Result from "effect/Result"
import type { ApiError } from "../../core/errors.ts"
import { newId } from "../../core/id.ts"
import { type Instant, seconds } from "../../core/instant.ts"
import type { CertificateOutcome, JoinParameters, Platform } from "./platform.ts"

export interface JoinClientOptions extends Omit<JoinParameters, "remote" | "joinId"> {
  readonly remotes: ReadonlyArray<string>
  readonly admitted: (by: Extract<NonNullable<CertificateOutcome>, { readonly _tag: "Success" }>["success"]) => void
  /** Called when the managers refuse, and the client gives up. */
  readonly refused: (error: ApiError) => void
}

/** The delay between two attempts, and how long one may take before the next manager is asked. */
const retry_ms = seconds(1)
const attempt_ms = seconds(5)

/**
 * How long to keep trying after a refusal, which is as long as in Swarm. The manager that was asked may not have the
 * new token yet.
 */
const refusal_ms = seconds(10)

/** Joins a swarm: asks one manager after the other until one admits the host, or refusals have lasted long enough. */
export class JoinClient {
  readonly #platform: Platform
  readonly #options: JoinClientOptions
  readonly #setAlarm: (at: Instant | undefined) => void
  readonly #startedAt: Instant
  readonly #joinId: string
  /** The managers that have not responded yet. */
  readonly #asked = new Set<string>()
  #attempt = 0
  #hasReached = false
  #stopped = false
  #refusal: ApiError | undefined

  constructor(platform: Platform, options: JoinClientOptions) {
    this.#platform = platform
    this.#options = options
    this.#startedAt = platform.now()
    this.#joinId = newId(platform.random)
    this.#setAlarm = platform.alarm(() => this.#onAlarm())
  }

  start(): void {
    this.#ask()
  }

  stop(): void {
    this.#stopped = true
    this.#setAlarm(undefined)
  }

  #onAlarm(): void {
    if (this.#stopped) return
    if (this.#refusal !== undefined && this.#platform.now() - this.#startedAt >= refusal_ms) {
      this.stop()
      this.#options.refused(this.#refusal)
    } else this.#ask()
  }

  #ask(): void {
    const attempt = ++this.#attempt
    const { remotes, token, availability } = this.#options
    const remote = remotes[(attempt - 1) % remotes.length] ?? ""
    this.#setAlarm(this.#platform.now() + attempt_ms)
    // A second request would only add to the load of a slow manager. The first one ends by itself.
    if (this.#asked.has(remote)) return
    this.#asked.add(remote)
    this.#platform.authority.obtain(
      { remote, token, availability, joinId: this.#joinId, reached: this.#reached },
      (outcome) => {
        this.#asked.delete(remote)
        if (this.#stopped) return
        if (outcome !== undefined && Result.isSuccess(outcome)) {
          this.stop()
          this.#options.admitted(outcome.success)
        } else if (attempt === this.#attempt || outcome !== undefined) this.#failed(outcome?.failure)
      },
    )
  }

  /**
   * Reports the first contact with a manager. Only that is progress, because a manager without a quorum is reached
   * again and again.
   */
  readonly #reached = (): void => {
    if (!this.#hasReached) this.#options.reached?.()
    this.#hasReached = true
  }

  #failed(error: ApiError | undefined): void {
    const now = this.#platform.now()
    if (error !== undefined) this.#refusal = error
    const next = now + retry_ms
    this.#setAlarm(this.#refusal === undefined ? next : Math.max(now, Math.min(next, this.#startedAt + refusal_ms)))
  }
}
