import type { Millis } from "../../../core/instant.ts"
import { SafetyViolation } from "../../raft/observation.ts"
import { OrchestrationViolation } from "../cluster/observation.ts"
import { CheckMisuse } from "./check.ts"
import type { Target } from "./target.ts"

/** A check returned a problem. It ends the run wherever time is passing. */
export class CheckFailed extends Error {
  readonly check: string
  constructor(check: string, what: string) {
    super(what)
    this.check = check
  }
}

/** What one check does after an event. */
interface Hook {
  readonly name: string
  readonly look: () => string | undefined
  /** Whether the hook is being called now, and may be letting time pass. */
  isLooking: boolean
}

/** Calls the checks after every event, also while one of them lets time pass, as with `exec`. */
export class Judge {
  hooks: ReadonlyArray<Hook> = []
  /** What ended the run. It is kept, because it may be thrown through a user's code that catches it. */
  first: { readonly error: unknown; readonly at_ms: Millis } | undefined
  readonly #target: Target

  constructor(target: Target) {
    this.#target = target
  }

  /**
   * Calls the checks after every event from now on. Before this, only `runUntil` calls them, so they do not see the
   * inside of a setup.
   */
  watchAllEvents(): void {
    this.#target.queue.afterEvent = () => this.#afterEvent()
  }

  stopWatching(): void {
    this.#target.queue.afterEvent = undefined
  }

  runUntil(condition: () => boolean, within: Millis): boolean {
    const { queue } = this.#target
    const end = queue.now + within
    while (!condition()) {
      const next = queue.nextAt
      if (next === undefined || next > end) {
        queue.runUntil(end)
        return false
      }
      queue.runNext()
      if (queue.afterEvent === undefined) this.#afterEvent()
    }
    return true
  }

  /** Ends the run if this check has found something, or another one has in the meantime. */
  conclude(check: string, what: string | undefined): void {
    if (this.first) throw this.first.error
    if (what !== undefined) throw new CheckFailed(check, what)
  }

  #afterEvent(): void {
    if (this.first) throw this.first.error
    try {
      this.#target.afterEvent()
      for (const hook of this.hooks) if (!hook.isLooking) this.conclude(hook.name, look(hook))
    } catch (error) {
      this.first ??= { error, at_ms: this.#target.now }
      throw error
    }
  }
}

function look(hook: Hook): string | undefined {
  hook.isLooking = true
  try {
    return hook.look()
  } catch (error) {
    if ([CheckMisuse, SafetyViolation, OrchestrationViolation].some((kind) => error instanceof kind)) throw error
    // An assertion in a user's condition fails that check.
    return error instanceof Error ? error.message : String(error)
  } finally {
    hook.isLooking = false
  }
}
