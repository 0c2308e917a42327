// How a command waits for the cluster.

import { shownLine } from "../core/shown-text.ts"
import { type Caller, type Clock, overlay } from "./caller.ts"
import type { Engine, RequestOptions } from "./engine-client.ts"
import { type CliError, ConnectionError, isManagerLost, isNotFound, isUncertain, reasonOf } from "./errors.ts"

/** How long a command asks again while no manager answers. An election or the restart of a daemon takes less. */
export const silence_ms_max = 60_000

/** How long a read may take before the link counts as dead and the read is sent again. */
export const read_ms_max: number = silence_ms_max / 3

export interface Limit {
  readonly isOver: boolean
}

export function limitAfter(clock: Pick<Clock, "now">, timeout_ms: number): Limit {
  const end = clock.now() + timeout_ms
  return {
    get isOver(): boolean {
      return clock.now() >= end
    },
  }
}

export interface Polling {
  /** The pause between two polls. Default: 200 ms. */
  readonly every_ms?: number
  /** Which errors mean that no manager has answered. Others end the wait. Default: `isUncertain`. */
  readonly isLost?: (error: unknown) => error is CliError
  /** How long the errors that `isLost` selects may last. Default: a minute. */
  readonly silence_ms?: number
  /** Called with the first error of a series that `isLost` selects. */
  readonly onLost?: ((error: CliError) => void) | undefined
}

/**
 * Calls `look` until it returns a value, and continues through a restart or an election. With a `limit`, it returns
 * undefined once that is over. It throws the last error if no manager answers in time.
 */
export function poll<A>(clock: Clock, look: () => Promise<A | undefined>, options?: Polling): Promise<A>
export function poll<A>(
  clock: Clock,
  look: () => Promise<A | undefined>,
  options: Polling & { readonly limit: Limit },
): Promise<A | undefined>
export async function poll<A>(
  clock: Clock,
  look: () => Promise<A | undefined>,
  options: Polling & { readonly limit?: Limit } = {},
): Promise<A | undefined> {
  const { every_ms = 200, isLost = isUncertain, silence_ms = silence_ms_max, onLost, limit } = options
  for (let lostAt: number | undefined; ; await clock.sleep(every_ms)) {
    const askedAt = clock.now()
    try {
      const answer = await look()
      if (answer !== undefined || limit?.isOver) return answer
      lostAt = undefined
    } catch (error) {
      if (!isLost(error) || limit?.isOver || clock.now() - (lostAt ?? askedAt) >= silence_ms) throw error
      if (lostAt === undefined) onLost?.(error)
      lostAt ??= askedAt
    }
  }
}

export type Waiter = Pick<Caller, "engine" | "err" | "now" | "sleep">

/** Prints that the command is waiting for a manager. Most commands use it as `onLost`. */
export const reportLoss =
  (caller: Pick<Caller, "err">) =>
  (error: CliError): void =>
    caller.err(`Waiting for a manager: ${shownLine(error instanceof ConnectionError ? error.fact : reasonOf(error))}\n`)

const withEngine = <C extends Waiter>(caller: C, requests: Partial<Engine>): C =>
  overlay(caller, { engine: overlay(caller.engine, requests) })

/**
 * The engines that `outlastingElections` has created. `withQuickReads` skips them, because its timeout would cut their
 * minute of waiting short.
 */
const patient = new WeakSet<Engine>()

/** A caller whose reads time out, for polling: a manager that hangs counts as lost. */
export function withQuickReads<C extends Waiter>(caller: C): C {
  const { engine } = caller
  if (patient.has(engine)) return caller
  return withEngine(caller, {
    async get<A>(path: string, options: RequestOptions = {}): Promise<A> {
      const late = new AbortController()
      const timer = setTimeout(() => late.abort(new ConnectionError("the manager did not answer in time")), read_ms_max)
      const aborted = new Promise<never>((_, reject) =>
        late.signal.addEventListener("abort", () => reject(late.signal.reason)),
      )
      try {
        return await Promise.race([aborted, engine.get<A>(path, { signal: late.signal, ...options })])
      } finally {
        clearTimeout(timer)
      }
    },
  })
}

/**
 * A caller whose reads and removals wait for a lost manager, since those are safe to repeat. Other writes are sent
 * once. It is for the steps between the waits of a command that has begun to change the cluster.
 */
export function outlastingElections<C extends Waiter>(caller: C): C {
  if (patient.has(caller.engine)) return caller
  const { engine } = withQuickReads(caller)
  let hasGivenUp = false

  async function repeated<A>(send: (isRepeat: boolean) => Promise<A>): Promise<A> {
    let attempts = 0
    const look = async () => ({ answer: await send(attempts++ > 0) })
    // The command waits for a minute only once, however many requests follow.
    const silence_ms = hasGivenUp ? 0 : silence_ms_max
    try {
      const { answer } = await poll(caller, look, { isLost: isManagerLost, silence_ms, onLost: reportLoss(caller) })
      hasGivenUp = false
      return answer
    } catch (error) {
      hasGivenUp = isManagerLost(error)
      throw error
    }
  }

  const waiter = withEngine(caller, {
    get: (path, options) => repeated(() => engine.get(path, options)),
    delete: <A>(path: string, options?: RequestOptions) =>
      repeated((isRepeat) =>
        engine.delete<A>(path, options).catch((error: unknown) => {
          // A 404 on a repeat means that the earlier attempt, whose response was lost, has removed the object.
          if (isRepeat && isNotFound(error)) return undefined as A
          throw error
        }),
      ),
  })
  patient.add(waiter.engine)
  return waiter
}
