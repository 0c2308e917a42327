import { type ApiError, rpcError } from "../../core/errors.ts"
import { limits } from "../../core/limits.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import type { Applied } from "../../core/store/change.ts"
import { growthOf } from "../../core/store/size.ts"
import type { Transaction } from "../../core/store/transaction.ts"

/**
 * Limits how much the requests of a control cycle may add to the store, like etcd's --quota-backend-bytes. Requests
 * that shrink the store are always allowed. Small updates have a reserve, so that a full cluster can still drain nodes,
 * update images and scale. Agents and control loops are exempt, because tasks must be replaced and nodes must
 * reconnect.
 */
export class StoreQuota {
  readonly #tx: Transaction
  readonly #max: number
  /** Bytes of the store with all requests so far. */
  #bytes: number

  /** `bytes` is the size of the store before the transaction. */
  constructor(tx: Transaction, bytes: number, max: number = limits.storeBytes) {
    this.#tx = tx
    this.#bytes = bytes
    this.#max = max
  }

  /**
   * Checks the writes of one request: the transaction's steps from `from` on. Counts them unless it returns an error.
   */
  refusal(from: number): ApiError | undefined {
    const { steps } = this.#tx
    let [growth, newTasks, creates] = [0, 0, false]
    for (let i = from; i < steps.length; i++) {
      const step = steps[i]
      if (step === undefined) break
      growth += growthOf(step.before, step.after)
      newTasks += newTasksOf(step)
      creates ||=
        step.before === undefined && !["requests", "revisions", "releases", "tasks", "specs"].includes(step.table)
    }
    // Tasks are created in later cycles, so reserve their space now. A large request also counts other services'
    // missing tasks.
    const promised = newTasks > manyTasks ? this.#missingTasks() * task_bytes : newTasks * task_bytes
    const isSmall = !creates && growth + promised <= smallUpdate_bytes
    const max = this.#max + (isSmall ? limits.storeReserveBytes : 0)
    if (growth + promised > 0 && this.#bytes + growth + promised > max) return storeFull(this.#bytes, this.#max)
    this.#bytes += growth
    return undefined
  }

  /** How many tasks the services ask for and do not have. */
  #missingTasks(): number {
    let wanted = 0
    for (const { Spec } of this.#tx.all("services")) wanted += tasksWanted(Spec)
    return Math.max(0, wanted - this.#tx.count("tasks"))
  }
}

/** Warnings for users, once the store is 80 % full. */
export function storeWarnings(bytes: number, max: number = limits.storeBytes): ReadonlyArray<string> {
  if (bytes < 0.8 * max) return []
  const then = bytes < max ? "When it is full, nothing can be created" : "Nothing can be created"
  return [`the swarm's store has ${sizes(bytes, max)}. ${then} until configs, secrets or services are removed`]
}

const storeFull = (bytes: number, max: number): ApiError =>
  rpcError(
    "ResourceExhausted",
    `the swarm's store is full: it has ${sizes(bytes, max)}, and this would not fit. Remove configs, secrets or services that are not needed`,
  )

const sizes = (bytes: number, max: number): string => `${mebibytes(bytes)} of ${mebibytes(max)} MiB`

const mebibytes = (bytes: number): string => (bytes / 1024 / 1024).toFixed(bytes < 10 * 1024 * 1024 ? 1 : 0)

const smallUpdate_bytes = 128 * 1024

/** The size of a task with two networks, as sizeOf() counts it. */
const task_bytes = 700

/** A request with more new tasks than this also counts the missing tasks of other services. */
const manyTasks = 10_000

const newTasksOf = ({ table, before, after }: Applied): number =>
  table === "services" ? (after ? tasksWanted(after.Spec) : 0) - (before ? tasksWanted(before.Spec) : 0) : 0

const tasksWanted = ({ Mode }: ServiceSpec): number =>
  Mode?.Replicated?.Replicas ?? Mode?.ReplicatedJob?.TotalCompletions ?? 0
