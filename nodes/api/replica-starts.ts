import * as Effect from "effect/Effect"
import { type ApiError, apiError } from "../../core/errors.ts"
import { limits } from "../../core/limits.ts"
import type { Replica } from "../agent/succession.ts"
import type { Gateway } from "./backend.ts"
import { ask } from "./control-request.ts"
import { objectAt } from "./json.ts"

/** A `docker start` or `docker restart`, and the engine that it is for. */
export interface ContainerStart {
  readonly containerId: string
  readonly isRunning: (containerId: string) => Effect.Effect<boolean, ApiError>
  readonly start: (containerId: string) => Effect.Effect<unknown, ApiError>
  /** Only for a restart. It uses the client's signal and timeout. */
  readonly stop?: (containerId: string) => Effect.Effect<unknown, ApiError>
}

const poll_ms = 100

/**
 * On a protected volume, a container stands for its replica: a restart stops whichever container that has now, and both
 * commands wait for the next. Returns false if the request is the engine's, because no other container takes over.
 *
 * This only gives scripts a true answer. The agent keeps a second writer out (nodes/agent/succession.ts).
 */
export const startReplica = Effect.fnUntraced(function* (
  gateway: Gateway,
  asked: ContainerStart,
): Effect.fn.Return<boolean, ApiError> {
  const { containerId, isRunning, stop, start } = asked
  const look = gateway.local().followReplica?.(containerId)
  if (look === undefined) return false
  if (stop === undefined) return !(yield* isRunning(containerId)) && (yield* awaitSuccessor(gateway, asked, look))

  const { now } = look()
  if (now.state === "moved") return yield* Effect.fail(replacedError(look()))
  const current = "containerId" in now ? now.containerId : containerId
  const lookAtCurrent = gateway.local().followReplica?.(current) ?? look
  yield* stop(current)
  if (yield* awaitSuccessor(gateway, asked, lookAtCurrent)) return true
  if (current === containerId) return false
  yield* start(current)
  return true
})

/** Returns false if none comes, and the container itself can still start. */
const awaitSuccessor = Effect.fnUntraced(function* (
  gateway: Gateway,
  { isRunning }: ContainerStart,
  look: () => Replica,
): Effect.fn.Return<boolean, ApiError> {
  let wasDue = false
  for (let waited_ms = 0; ; waited_ms += poll_ms) {
    const replica = look()
    const { now } = replica
    const isOverdue = waited_ms >= limits.replicaStart_ms

    // The agent may not have noticed the stop yet, so the engine has the last word.
    const hasStarted = now.state === "running" || (now.state === "starting" && isOverdue)
    if (hasStarted && (yield* isRunning(now.containerId))) return true
    if (now.state === "moved" && (yield* runsElsewhere(gateway, replica))) return true

    if (now.state === "ended" || isOverdue) {
      if (!replica.isReplaced) return false
      // A job's next attempt may start and complete between two looks.
      if (now.state === "ended" && now.hasCompleted && wasDue) return true
      return yield* Effect.fail(replacedError(replica))
    }
    wasDue ||= now.state === "due"
    yield* Effect.sleep(poll_ms)
  }
})

/** Only a manager can tell. */
const runsElsewhere = Effect.fnUntraced(function* (gateway: Gateway, replica: Replica) {
  if (!gateway.local().manager) return yield* Effect.fail(replacedError(replica))
  const filters = { service: [replica.service], "desired-state": ["running"] }
  const tasks = yield* ask(gateway, { op: "task.list", filters })
  const runs = (task: unknown) => objectAt(task).Slot === replica.slot && objectAt(task, "Status").State === "running"
  return Array.isArray(tasks) && tasks.some(runs)
})

function replacedError({ service, now }: Replica): ApiError {
  const state = now.state === "moved" ? `has moved to ${now.home} with its data` : "is not running"
  return apiError(
    409,
    `this container was replaced, and its replica of ${service} ${state}. On a manager, ` +
      `'drydock why ${service}' shows its state, and 'drydock service update --force ${service}' restarts it`,
  )
}
