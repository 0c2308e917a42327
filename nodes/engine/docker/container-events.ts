import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import { orReport } from "../../../core/or-report.ts"
import type { Health } from "../engine.ts"
import type { DockerClient } from "./client.ts"
import type { EngineError } from "./error.ts"
import { healthOf } from "./summary.ts"

/** A container event from the engine. */
export type ContainerEvent =
  | { readonly type: "died"; readonly containerId: string; readonly exitCode: number }
  | { readonly type: "oom"; readonly containerId: string }
  | { readonly type: "started"; readonly containerId: string }
  | { readonly type: "signalled"; readonly containerId: string; readonly signal: number }
  | { readonly type: "health"; readonly containerId: string; readonly health: Health }

export interface EventHandlers {
  readonly happened: (happening: ContainerEvent) => void
  /** Catches up with what may have been missed. Called each time that events begin to flow. */
  readonly catchUp: Effect.Effect<void, EngineError>
  /**
   * Called with undefined when events flow and nothing is left to catch up with, or with the reason why there are none.
   */
  readonly flowing: (error: string | undefined) => void
}

const pause = "200 millis"

/**
 * How long a reopened stream may take before the engine is reported as restarting. An engine that restarts accepts
 * connections long before it responds.
 */
const reopening = "1 second"

/** Follows the events of a node's containers for ever; a stream that breaks is opened again. */
export const watchEvents = (docker: DockerClient, label: string, watcher: EventHandlers): Effect.Effect<never> => {
  const filters = { type: ["container"], event: ["start", "die", "kill", "oom", "health_status"], label: [label] }
  const happened = (line: string): void => {
    const event = parseContainerEvent(line)
    if (event !== undefined) watcher.happened(event)
  }
  const reportRestart = Effect.sync(() => watcher.flowing("it has restarted, and does not answer yet"))
  let hasFlowed = false
  return Effect.gen(function* () {
    const begun = yield* Deferred.make<void>()
    const events = docker
      .lines({ path: "/events", query: { filters } }, happened, () => Deferred.doneUnsafe(begun, Effect.void))
      .pipe(
        // Only a failure to open the stream is reported. If an open one breaks, the next attempt's error is more
        // useful.
        Effect.tapError(({ message }) =>
          Effect.sync(() => {
            if (!Deferred.isDoneUnsafe(begun)) watcher.flowing(message)
          }),
        ),
      )
    const caughtUp = Effect.andThen(
      watcher.catchUp,
      Effect.sync(() => watcher.flowing(undefined)),
    )
    const follow = Effect.gen(function* () {
      // A slow first stream only shows a busy engine. After a stream has broken, a slow one shows that the engine has
      // restarted.
      if (hasFlowed) yield* Effect.raceFirst(Deferred.await(begun), Effect.delay(reportRestart, reopening))
      yield* Deferred.await(begun)
      hasFlowed = true
      yield* caughtUp
      return yield* Effect.never
    })
    yield* Effect.raceFirst(events, follow)
  }).pipe(orReport("cannot follow the events of containers"), Effect.andThen(Effect.sleep(pause)), Effect.forever)
}

/**
 * Parses an event such as {"Type":"container","Action":"die","Actor":{"ID":..,"Attributes":{"exitCode":"3"}}}, or one
 * with the Action "health_status: healthy".
 */
function parseContainerEvent(line: string): ContainerEvent | undefined {
  const event: EngineMessage = JSON.parse(line)
  const containerId = event.Actor?.ID
  if (containerId === undefined) return undefined
  if (event.Action === "oom") return { type: "oom", containerId }
  if (event.Action === "start") return { type: "started", containerId }
  if (event.Action === "kill")
    return { type: "signalled", containerId, signal: Number(event.Actor?.Attributes?.signal) }
  if (event.Action === "die")
    return { type: "died", containerId, exitCode: Number(event.Actor?.Attributes?.exitCode ?? 0) }
  const health = healthOf(event.Action?.match(/^health_status: (\w+)$/)?.[1])
  return health === undefined ? undefined : { type: "health", containerId, health }
}

interface EngineMessage {
  readonly Action?: string
  readonly Actor?: {
    readonly ID?: string
    readonly Attributes?: { readonly exitCode?: string; readonly signal?: string }
  }
}
