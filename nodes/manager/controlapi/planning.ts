import * as Result from "effect/Result"
import { type Answer, type ApiError, apiError } from "../../../core/errors.ts"
import type { Reader } from "../../../core/store/reader.ts"
import type { Transaction } from "../../../core/store/transaction.ts"
import { each, type Work } from "../../../core/work.ts"
import { beginSpreadMove, spreadMoves } from "../../../scheduler/drains/spread-moves.ts"
import { type Capacity, capacity, spareCapacityFor } from "../../../scheduler/explain/capacity.ts"
import { type Explanation, explainTask } from "../../../scheduler/explain/explain.ts"
import { type Plan, planOf } from "../../../scheduler/plan/plan.ts"
import { execute, rebalancing } from "../../../scheduler/rebalance.ts"
import { isDesiredRunning, newestOf } from "../../../scheduler/tasks.ts"
import type { ControlContext } from "./context.ts"
import type { ControlRequest, Planned } from "./request.ts"
import { resolve } from "./resolve.ts"

/** Explains the placement of one task. For a service, it explains one pending task and the newest placed one. */
export function* explain(
  context: ControlContext,
  name: string,
): Work<Answer<{ readonly Tasks: ReadonlyArray<Explanation> }>> {
  const { tx, now } = context
  const service = resolve(tx, "services", name)
  if (Result.isFailure(service)) {
    const task = resolve(tx, "tasks", name)
    if (Result.isFailure(task)) return Result.fail(apiError(404, `no such service or task: ${name}`))
    return Result.succeed({ Tasks: [yield* explainTask(tx, now, task.success)] })
  }
  const tasks = tx.find("tasks", "service", service.success.ID).filter(isDesiredRunning)
  // Tasks of one spec are pending for the same reason, so one is enough.
  const waiting = tasks.filter((task) => task.NodeID === undefined || task.Status.State === "pending").slice(0, 1)
  const placed = newestOf(tasks.filter((task) => !waiting.includes(task) && task.NodeID !== undefined))
  const Tasks: Array<Explanation> = []
  for (const task of placed ? [...waiting, placed] : waiting) Tasks.push(yield* explainTask(tx, now, task))
  return Result.succeed({ Tasks })
}

/** Resources and reservations of every node. With a service, also how many more of its tasks would fit. */
export function* showCapacity(context: ControlContext, service: string | undefined): Work<Answer<Capacity>> {
  const Nodes = yield* capacity(context.tx)
  if (service === undefined) return Result.succeed({ Nodes })
  const found = resolve(context.tx, "services", service)
  if (Result.isFailure(found)) return Result.fail(found.failure)
  const spare = yield* spareCapacityFor(context.tx, context.now, found.success)
  return Result.succeed({ Nodes, Service: { Name: found.success.Spec.Name, ...spare } })
}

export interface Rebalanced {
  readonly Moves: ReadonlyArray<{
    readonly TaskID: string
    readonly Service: string
    readonly Slot: number
    readonly From: string
    readonly To: string
  }>
  readonly Plan?: Plan
}

/** Moves tasks to less busy nodes. A dry run only returns the moves and their effects. */
export function* rebalance(context: ControlContext, moves: number, dryRun: boolean): Work<Answer<Rebalanced>> {
  const { tx, now, random, silences } = context
  if (!Number.isInteger(moves) || moves < 1) return Result.fail(apiError(400, "the number of moves must be at least 1"))
  const withData = yield* spreadMoves(tx, moves)
  const found = yield* rebalancing(tx, now, moves - withData.length)
  function* begin(target: Transaction): Work<void> {
    yield* each(withData, (move) => beginSpreadMove(target, random, move))
    yield* each(found, (move) => execute(target, [move]))
  }
  const Moves = [...withData, ...found].map(({ taskId, serviceId, from, to }) => ({
    TaskID: taskId,
    Service: tx.get("services", serviceId)?.Spec.Name ?? serviceId,
    Slot: tx.get("tasks", taskId)?.Slot ?? 0,
    From: tx.get("nodes", from)?.Description.Hostname ?? from,
    To: tx.get("nodes", to)?.Description.Hostname ?? to,
  }))
  if (dryRun) {
    const Plan = yield* planOf(tx, now, random.fork("plan"), begin, silences)
    return Result.succeed({ Moves, Plan })
  }
  yield* begin(tx)
  return Result.succeed({ Moves })
}

/** Executes one request. It is a parameter because importing handle-request.ts here would be a cycle. */
type Execute = (context: ControlContext, request: ControlRequest) => Answer<unknown>

/**
 * Predicts the effects of a sequence of requests on a copy of the cluster. If a request fails, the plan fails with its
 * error. Later requests can refer to objects created by earlier ones as planned-0, planned-1, and so on.
 */
export function* plan(context: ControlContext, requests: ReadonlyArray<Planned>, execute: Execute): Work<Answer<Plan>> {
  let refusal: ApiError | undefined
  const { tx, now, random, silences } = context
  const result = yield* planOf(
    tx,
    now,
    random.fork("plan"),
    (copy) => {
      const ids = new Map<string, string>()
      return each(requests.entries(), ([i, request]) => {
        if (refusal) return
        const planned = withVersionInCopy(withIds(request, ids), tx, copy)
        const done = execute({ ...context, tx: copy, random: random.fork(`planned ${i}`) }, planned)
        if (Result.isFailure(done)) refusal = done.failure
        else ids.set(`planned-${i}`, idOf(done.success))
      })
    },
    silences,
  )
  return refusal ? Result.fail(refusal) : Result.succeed(result)
}

/**
 * Translates the version in a request for the copy of the cluster. The copy first finishes what is under way, such as a
 * rolling update, which gives objects new versions. A request that names the cluster's current version would be
 * accepted, so it gets the copy's.
 */
function withVersionInCopy(request: Planned, real: Reader, copy: Reader): Planned {
  if (request.op !== "service.update" && request.op !== "node.update") return request
  const table = request.op === "node.update" ? "nodes" : "services"
  const current = resolve(real, table, request.name)
  if (Result.isFailure(current) || current.success.Version.Index !== request.version) return request
  return { ...request, version: copy.get(table, current.success.ID)?.Version.Index ?? request.version }
}

const idOf = (value: unknown): string =>
  typeof value === "object" && value !== null && "ID" in value
    ? String(value.ID)
    : typeof value === "object" && value !== null && "Id" in value
      ? String(value.Id)
      : ""

/** The request with the names of planned objects replaced by the IDs that they got. */
function withIds(request: Planned, ids: ReadonlyMap<string, string>): Planned {
  const replaced = (value: unknown): unknown => {
    if (typeof value === "string") return ids.get(value) ?? value
    if (Array.isArray(value)) return value.map(replaced)
    if (typeof value !== "object" || value === null) return value
    return Object.fromEntries(Object.entries(value).map(([key, field]) => [key, replaced(field)]))
  }
  // Only strings are replaced, by strings, so the type stays the same.
  return ids.size === 0 ? request : (replaced(request) as Planned)
}
