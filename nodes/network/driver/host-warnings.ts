import * as Effect from "effect/Effect"
import type { HostState } from "../host/state.ts"
import { describeCollision, findCollision } from "./underlay.ts"
import { type HostUses, localOverlays } from "./wanted-host.ts"

/** The maximum number of restored settings that are logged. */
const restored_max = 5
/** After this long, a failure counts as lasting. What has failed is tried again every few seconds. */
const lasting_ms = 8_000

/** The driver's warnings. A problem that is found again and again is only logged when it begins. */
export class HostWarnings {
  readonly #warn: (message: string) => void
  /** The current failures, each with its message and its start by `performance.now()`. */
  readonly #failures = new Map<string, { readonly message: string; readonly since: number }>()
  #collisions: ReadonlySet<string> = new Set()

  constructor(warn: (message: string) => void) {
    this.#warn = warn
  }

  /** Whether something failed at its last attempt. */
  get isFailing(): boolean {
    return this.#failures.size > 0
  }

  /** The oldest failure, if it has lasted long enough that a retry should have fixed it. */
  lastingFailure(now: number): string | undefined {
    const [what, failure] = [...this.#failures][0] ?? []
    return failure && now - failure.since >= lasting_ms ? `${what}: ${failure.message}` : undefined
  }

  /**
   * Runs an effect, and logs a new failure. `stillMatters` is asked after a failure, because what the effect was for
   * may be gone by then.
   */
  attempt(
    what: string,
    effect: Effect.Effect<unknown, { readonly message: string }>,
    stillMatters: () => boolean = () => true,
  ): Effect.Effect<void> {
    return Effect.match(effect, {
      onSuccess: () => this.succeeded(what),
      onFailure: ({ message }) => {
        if (!stillMatters()) return
        const known = this.#failures.get(what)
        if (known?.message !== message) this.#warn(`${what}: ${message}`)
        this.#failures.set(what, { message, since: known?.since ?? performance.now() })
      },
    })
  }

  succeeded(what: string): void {
    this.#failures.delete(what)
  }

  restored(changes: ReadonlyArray<string>): void {
    const more = changes.length > restored_max ? `; and ${changes.length - restored_max} more` : ""
    this.#warn(
      `restored network settings that were changed externally: ${changes.slice(0, restored_max).join("; ")}${more}`,
    )
  }

  reportCollisions(uses: HostUses, have: HostState): void {
    const messages = localOverlays(uses, have).flatMap(({ network, subnet }) => {
      const collision = findCollision(subnet, have.hostRoutes, uses.underlay.nodeAddresses)
      if (collision === undefined) return []
      return [
        `the subnet ${subnet} of network ${network.Spec.Name} ${describeCollision(collision)}. Nodes stay reachable, ` +
          "but machines with the address of a container do not: create the network with another --subnet",
      ]
    })
    for (const message of messages) if (!this.#collisions.has(message)) this.#warn(message)
    this.#collisions = new Set(messages)
  }
}
