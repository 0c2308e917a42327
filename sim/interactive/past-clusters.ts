import * as Effect from "effect/Effect"
import * as Semaphore from "effect/Semaphore"
import { type ApiError, apiError } from "../../core/errors.ts"
import { type Millis, toRfc3339 } from "../../core/instant.ts"
import type { PastMoment, SimulatedPast } from "../../nodes/api/backend.ts"
import { History, type PastCluster } from "../session/history.ts"
import type { Target } from "../session/replay.ts"
import { Diverged } from "../session/session.ts"
import type { Host } from "../world/host.ts"
import type { PacedCluster } from "./paced-cluster.ts"

/** How long an unused replay is kept. */
const forgotten_ms: Millis = 5 * 60_000

/** Past states of an interactive cluster. Lookups run one at a time. */
export class PastClusters {
  readonly #paced: PacedCluster
  readonly #history: History
  readonly #turn = Semaphore.makeUnsafe(1)
  #idle: NodeJS.Timeout | undefined

  constructor(paced: PacedCluster, hostOf: (host: Host) => string | undefined) {
    const { session } = paced
    this.#paced = paced
    const addressOf = (host: Host) => {
      const living = session.cluster.world.host(host.name)
      return living && hostOf(living)
    }
    this.#history = new History({
      options: session.options,
      entries: session.log.entries,
      status: () => ({ speed: paced.speed, hostOf: addressOf }),
    })
  }

  clusterAt(moment: PastMoment): Effect.Effect<SimulatedPast, ApiError> {
    return Effect.gen({ self: this }, function* () {
      yield* this.#paced.catchUp
      const refusal = this.#refusal(moment)
      if (refusal) return yield* Effect.fail(refusal)
      const now = this.#paced.session.moment
      // Some events of the current instant may still be due.
      const target = "at" in moment && moment.at === now.at ? now : moment
      const look = yield* this.#turn.withPermits(1)(this.#reach(target))
      this.#forgetLater()
      const { event, at } = this.#paced.session.moment
      return { Event: look.moment.event, At: look.moment.at, End: { Event: event, At: at }, Status: look.status }
    })
  }

  #reach(target: Target): Effect.Effect<PastCluster, ApiError> {
    return slices(this.#history.clusterAt(target)).pipe(
      Effect.catch((error) => {
        // The replay diverged: the next lookup starts at the beginning.
        this.#history.clear()
        return Effect.fail(error)
      }),
    )
  }

  #refusal(moment: PastMoment): ApiError | undefined {
    const { session } = this.#paced
    const { start } = session.options
    const now = session.moment
    const { fullAt } = session.log
    if ("at" in moment) {
      if (moment.at < start) return apiError(400, `the session began at ${toRfc3339(start)}`)
      if (moment.at > now.at) return apiError(400, `that is in the future: the clock shows ${toRfc3339(now.at)}`)
      return fullAt && moment.at >= fullAt.at ? full(fullAt.at) : undefined
    }
    if (moment.event > now.event) return apiError(400, `that is in the future: ${now.event} events have happened`)
    return fullAt && moment.event > fullAt.event ? full(fullAt.at) : undefined
  }

  #forgetLater(): void {
    clearTimeout(this.#idle)
    this.#idle = setTimeout(() => this.#history.clear(), forgotten_ms)
    // In a browser, a timer is a number.
    if (typeof this.#idle === "object") this.#idle.unref()
  }
}

const full = (at: number): ApiError =>
  apiError(410, `the session's log has been full since ${toRfc3339(at)}: only earlier moments can be shown`)

/** Runs a lookup in slices, so that other requests get their turn. */
function slices(way: Generator<void, PastCluster>): Effect.Effect<PastCluster, ApiError> {
  return Effect.gen(function* () {
    while (true) {
      const next = yield* Effect.try({ try: () => way.next(), catch: (error) => error }).pipe(
        Effect.catch((error) =>
          error instanceof Diverged
            ? Effect.fail(apiError(500, `the past cannot be replayed: ${error.message}`))
            : Effect.die(error),
        ),
      )
      if (next.done === true) return next.value
      yield* Effect.sleep(1)
    }
  })
}
