import * as Effect from "effect/Effect"
import * as Latch from "effect/Latch"
import type { EngineEvent } from "../engine.ts"
import type { DockerClient } from "./client.ts"

/** The interval of pings. */
const pause = "3 seconds"

/** How long a ping may go without a response before it counts as late. */
const late_ms = 5_000

/**
 * An engine hangs if a ping is late and it has responded to nothing else for this long. A busy engine takes several
 * seconds.
 */
const silence_ms = 20_000

/**
 * Reports when the engine stops responding, and when it is back. The event stream shows an exit, and pings show a hang.
 */
export class Availability {
  readonly #emit: (event: EngineEvent) => void
  /** The present errors of the event stream and of pings. */
  readonly #errors = new Map<"events" | "ping", string>()
  #isAway = false
  /**
   * A latch that is open while the engine is unreachable or a ping is late. The engine's events may be missing then.
   */
  readonly inDoubt = Latch.makeUnsafe(false)

  constructor(emit: (event: EngineEvent) => void) {
    this.#emit = emit
  }

  set(part: "events" | "ping", error: string | undefined): void {
    if (error === undefined) this.#errors.delete(part)
    else this.#errors.set(part, error)
    const [reason] = this.#errors.values()
    if (reason === undefined) this.inDoubt.closeUnsafe()
    else this.inDoubt.openUnsafe()
    if (this.#isAway === (reason !== undefined)) return
    this.#isAway = reason !== undefined
    this.#emit(reason === undefined ? { type: "back" } : { type: "away", reason })
  }

  /** Pings the engine until it is interrupted. A ping is never given up, so a late response counts. */
  watch(docker: Pick<DockerClient, "callOnce" | "answers">): Effect.Effect<never> {
    const answered = (): void => this.set("ping", undefined)
    return Effect.raceFirst(docker.callOnce({ path: "/_ping" }), this.#judgeSilence(docker)).pipe(
      // A failed ping is no hang. The event stream reports a refused connection, and does so sooner.
      Effect.match({ onFailure: answered, onSuccess: answered }),
      Effect.andThen(Effect.sleep(pause)),
      Effect.forever,
    )
  }

  /** Reports a hang if the engine stays silent. Runs for as long as a ping has no response. */
  #judgeSilence(docker: Pick<DockerClient, "answers">): Effect.Effect<never> {
    return Effect.gen({ self: this }, function* () {
      let silent_ms = 0
      for (;;) {
        const { answers } = docker
        yield* Effect.sleep(late_ms)
        silent_ms = docker.answers === answers ? silent_ms + late_ms : 0
        const hangs = silent_ms >= silence_ms
        this.set("ping", hangs ? `no response for more than ${silence_ms / 1_000} seconds` : undefined)
        this.inDoubt.openUnsafe()
      }
    })
  }
}
