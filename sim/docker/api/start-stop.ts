import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import { apiError } from "../../../core/errors.ts"
import { nanosToMillis } from "../../../core/instant.ts"
import { defaultStopGracePeriod } from "../../../core/model/defaults.ts"
import type { Gateway, StopQuery } from "../../../nodes/api/backend.ts"
import type { ReplicaHost } from "../../../nodes/api/guards/replica-starts.ts"
import { nothing } from "../../../nodes/api/http/reply.ts"
import { isUp, type SimulatedContainer } from "../engine/containers/container.ts"
import { signalNumber } from "../kernel/signals.ts"
import { findContainer } from "./find.ts"
import type { LocalEngine } from "./local-engine.ts"

/* Starts, stops and kills a simulated container, for the engine's routes and for a manager's requests to a node. */

export const isRunning = ({ State }: SimulatedContainer): boolean => isUp(State)

export const isActive = (container: SimulatedContainer): boolean =>
  isRunning(container) || container.State.Status === "restarting"

const isSignal = (text: string): boolean => (signalNumber(text) ?? 0) > 0

export const kill = Effect.fnUntraced(function* (engine: LocalEngine, name: string, signal: string) {
  const container = yield* findContainer(engine, name, `cannot kill container: ${name}: `)
  if (!isActive(container)) {
    const text = `cannot kill container: ${name}: container ${container.Id} is not running`
    return yield* Effect.fail(apiError(409, text))
  }
  if (!isSignal(signal))
    return yield* Effect.fail(apiError(400, `cannot kill container: ${name}: invalid signal: ${signal}`))
  yield* engine.request({ op: "kill", containerId: container.Id, signal })
  if (/^(SIG)?KILL$|^9$/i.test(signal)) yield* engine.ended(container.Id)
  return nothing(204)
})

export const stop = Effect.fnUntraced(function* (engine: LocalEngine, name: string, { t, signal }: StopQuery) {
  const container = yield* findContainer(engine, name)
  if (!isActive(container)) return nothing(304)
  const given = Number(t ?? Number.NaN)
  const spec = container.Request.spec.ContainerSpec ?? {}
  const own = nanosToMillis(spec.StopGracePeriod ?? defaultStopGracePeriod)
  const grace_ms = Number.isInteger(given) ? (given < 0 ? Number.POSITIVE_INFINITY : given * 1_000) : own
  if (signal && !isSignal(signal)) {
    const text = `cannot stop container: ${name}: invalid signal: ${signal}`
    return yield* Effect.fail(apiError(400, text))
  }
  yield* engine.request({ op: "stop", containerId: container.Id, grace_ms, ...(signal && { signal }) })
  return nothing(204)
})

export const begin = Effect.fnUntraced(function* (engine: LocalEngine, { Id }: SimulatedContainer) {
  const started = yield* engine.request({ op: "start", containerId: Id })
  if (Result.isSuccess(started)) return nothing(204)
  const error = started.failure.message
  return yield* Effect.fail(apiError(/^failed to create task|^unable to find user/.test(error) ? 400 : 500, error))
})

export const replicaHost = (gateway: Gateway, engine: LocalEngine): ReplicaHost => ({
  follow: gateway.local().followReplica,
  isRunning: (id) => Effect.sync(() => engine.containers().some((other) => other.Id === id && isRunning(other))),
  start: (id) => Effect.flatMap(findContainer(engine, id), (found) => begin(engine, found)),
  stop: (id, query) => stop(engine, id, query),
})
