/*
 * Serves `docker start` and `docker restart` for a container on a protected volume or a project's host folder. Such a
 * container stands for its replica: a restart stops whichever container the replica has now, and both commands wait for
 * the next one. If the replica has moved, a manager passes the command on to its new node.
 *
 * This only gives scripts a true response. It is the agent that keeps a second writer out (nodes/agent/succession.ts).
 */

import * as Effect from "effect/Effect"
import type { Scope } from "effect/Scope"
import { type ApiError, apiError } from "../../../core/errors.ts"
import { limits } from "../../../core/limits.ts"
import { isBlank } from "../../../core/model/data/folders.ts"
import type { Network } from "../../../core/model/network.ts"
import { shellWord } from "../../../core/shell-word.ts"
import { isOverlay } from "../../../scheduler/allocator/networks.ts"
import type { Replica } from "../../agent/succession.ts"
import type { ContainerStart, Gateway, LocalView, StopQuery } from "../backend.ts"
import { ask } from "../control-request.ts"
import { objectAt } from "../http/json.ts"

/** A node's agent and engine. */
export interface ReplicaHost {
  readonly follow: LocalView["followReplica"]
  readonly isRunning: (containerId: string) => Effect.Effect<boolean, ApiError>
  readonly start: (containerId: string) => Effect.Effect<unknown, ApiError>
  readonly stop: (containerId: string, query: StopQuery) => Effect.Effect<unknown, ApiError>
  /** Keeps a network on the engine. Absent if the engine does not need that to start a container. */
  readonly holdNetwork?: (network: Network) => Effect.Effect<unknown, ApiError, Scope>
}

const poll_ms = 100

/**
 * Starts or restarts a container's replica. Returns false if the engine should handle the request, because no other
 * container takes over. `takeAttachedClient` reports each attached client only once, because the connection may stay
 * open after the client has exited.
 */
export const startReplica = Effect.fnUntraced(function* (
  gateway: Gateway,
  host: ReplicaHost,
  asked: ContainerStart,
  takeAttachedClient: () => boolean,
): Effect.fn.Return<boolean, ApiError> {
  const look = host.follow?.(asked.containerId)
  if (look === undefined) return false

  const outcome = yield* startHere(host, asked, look, refuseBlankFolders(gateway, look))
  if (outcome === "own") return false
  if (outcome === "moved") yield* startElsewhere(gateway, asked, look())
  // After a success, `docker start --attach` would wait for this container for ever.
  if (asked.stop === undefined && takeAttachedClient()) return yield* Effect.fail(attachError(look()))
  return true
})

/**
 * Fails if a folder for which the container's successor waits is missing or empty, because the old container must not
 * fill it.
 */
const refuseBlankFolders = Effect.fnUntraced(function* (
  gateway: Gateway,
  look: () => Replica,
): Effect.fn.Return<void, ApiError> {
  const { service, neededFolders, now } = look()
  if (now.state !== "due" || gateway.nodes === undefined) return
  for (const path of neededFolders) {
    const { State } = yield* gateway.nodes.folder(gateway.local().nodeId, path)
    if (isBlank(State))
      return yield* Effect.fail(
        apiError(
          409,
          `${service} was not started, because ${path} is ${State}. On a manager, see 'drydock why ${shellWord(service)}'`,
        ),
      )
  }
})

/** The ID of the container that has replaced this one, in which `exec` then runs. Undefined if there is none. */
export function successorOf({ followReplica }: LocalView, containerId: string): string | undefined {
  const replica = followReplica?.(containerId)?.()
  return replica?.isReplaced && "containerId" in replica.now ? replica.now.containerId : undefined
}

/**
 * Serves a start or restart that a manager has forwarded. It acts only on replicas, not on the host's other containers.
 */
export const startMovedReplica = Effect.fnUntraced(function* (
  host: ReplicaHost,
  asked: ContainerStart,
): Effect.fn.Return<null, ApiError> {
  const look = host.follow?.(asked.containerId)
  if (look === undefined)
    return yield* Effect.fail(apiError(409, `container ${asked.containerId} is no replica on a protected volume`))

  const outcome = yield* startHere(host, asked, look)
  if (outcome === "moved") return yield* Effect.fail(replacedError(look()))
  if (outcome === "own") yield* host.start(asked.containerId)
  return null
})

/** The outcome of a start. "own" means that no other container takes over, so this one is to be started. */
type Outcome = "done" | "own" | "moved"

const startHere = Effect.fnUntraced(function* (
  host: ReplicaHost,
  { containerId, stop }: ContainerStart,
  look: () => Replica,
  beforeOwnStart: Effect.Effect<void, ApiError> = Effect.void,
): Effect.fn.Return<Outcome, ApiError, Scope> {
  if (stop === undefined && (yield* host.isRunning(containerId))) return "own"
  const { now, lastContainerId = containerId } = look()
  if (now.state === "moved") return "moved"

  const current = "containerId" in now ? now.containerId : lastContainerId
  const lookAtCurrent = host.follow?.(current) ?? look
  if (now.state === "ended" && lookAtCurrent().isReplaced) return yield* Effect.fail(replacedError(look()))

  if (stop) {
    // The node leaves a network with its last task there, and the container could then not start again.
    if (host.holdNetwork) yield* Effect.forEach(lookAtCurrent().networks.filter(isOverlay), host.holdNetwork)
    yield* host.stop(current, stop)
  }

  const outcome = yield* awaitSuccessor(host, lookAtCurrent)
  if (outcome === "own") yield* beforeOwnStart
  if (outcome !== "own" || (stop === undefined && current === containerId)) return outcome
  yield* host.start(current)
  return "done"
}, Effect.scoped)

const awaitSuccessor = Effect.fnUntraced(function* (
  { isRunning }: ReplicaHost,
  look: () => Replica,
): Effect.fn.Return<Outcome, ApiError> {
  for (let waited_ms = 0; ; waited_ms += poll_ms) {
    const replica = look()
    const { now } = replica
    const isOverdue = waited_ms >= limits.replicaStart_ms
    if (now.state === "moved") return "moved"

    // The agent may not have noticed the stop yet, so the engine must confirm that the container runs.
    const hasStarted = now.state === "running" || (now.state === "starting" && isOverdue)
    if (hasStarted && (yield* isRunning(now.containerId))) return "done"

    if (now.state === "ended" || isOverdue) {
      if (!replica.isReplaced) return "own"
      // A job's next attempt may start and complete between two polls.
      if (now.state === "ended" && now.hasCompleted) return "done"
      return yield* Effect.fail(replacedError(replica))
    }
    yield* Effect.sleep(poll_ms)
  }
})

/**
 * Passes the command on to the replica's new node. That fails on a worker, which can neither see nor reach the tasks of
 * other nodes.
 */
const startElsewhere = Effect.fnUntraced(function* (gateway: Gateway, asked: ContainerStart, replica: Replica) {
  const { manager, nodeId } = gateway.local()
  if (!manager || gateway.nodes === undefined) return yield* Effect.fail(replacedError(replica))

  for (let waited_ms = 0; waited_ms < limits.replicaStart_ms; waited_ms += poll_ms) {
    const tasks = yield* ask(gateway, { op: "task.list", filters: { service: [replica.service] } })
    const newest = newestContainer(Array.isArray(tasks) ? tasks : [], replica.slot)
    if (newest && newest.nodeId !== nodeId)
      return yield* gateway.nodes.startReplica(newest.nodeId, { ...asked, containerId: newest.containerId })
    yield* Effect.sleep(poll_ms)
  }
  return yield* Effect.fail(replacedError(replica))
})

function newestContainer(tasks: ReadonlyArray<unknown>, slot: number | undefined) {
  const containers = tasks.flatMap((task) => {
    const { Slot, NodeID, CreatedAt } = objectAt(task)
    const { ContainerID } = objectAt(task, "Status", "ContainerStatus")
    if (Slot !== slot || !ContainerID) return []
    return { nodeId: String(NodeID), containerId: String(ContainerID), createdAt: Date.parse(String(CreatedAt)) }
  })
  return containers.sort((a, b) => a.createdAt - b.createdAt).at(-1)
}

function replacedError({ service, now }: Replica): ApiError {
  const state = now.state === "moved" ? `has moved to ${now.home} with its data` : "is not running"
  return apiError(
    409,
    `this container was replaced, and its replica of ${service} ${state}. On a manager, ` +
      `'drydock why ${shellWord(service)}' shows its state, and 'drydock service update --force ${shellWord(service)}' restarts it`,
  )
}

const attachError = ({ service }: Replica): ApiError =>
  apiError(
    409,
    `cannot attach to this container: its replica of ${service} has started in another one. ` +
      `On a manager, 'drydock service logs --follow ${shellWord(service)}' shows its output`,
  )
