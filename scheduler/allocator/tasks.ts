import type { Task } from "../../core/model/task.ts"
import type { Transaction } from "../../core/store/transaction.ts"
import { scan, type Work } from "../../core/work.ts"
import { holdReason } from "../dependencies/holds.ts"
import type { ControlLoop, CycleInput } from "../loop.ts"
import { shutDownUnassigned } from "../tasks.ts"
import type { Allocation } from "./allocation.ts"

/**
 * Allocates addresses for new tasks and passes them to the scheduler: NEW -> PENDING. A task stays NEW while its
 * networks or service are not allocated. Standalone containers get their addresses here, too.
 */
export class TaskAllocator implements ControlLoop {
  readonly name = "allocate tasks"
  readonly #allocation: Allocation
  readonly #waiting = new Set<string>()
  #lastGeneration = -1

  constructor(allocation: Allocation) {
    this.#allocation = allocation
  }

  *turn(turn: CycleInput): Work<void> {
    const { tx, first, changes } = turn
    const fresh = new Set<string>()
    if (first) yield* scan(tx.all("tasks"), (task) => isNew(task) && fresh.add(task.ID))
    yield* scan(changes, ({ table, id }) => table === "tasks" && isNew(tx.get("tasks", id)) && fresh.add(id))
    if (first) yield* scan(tx.all("attachments"), ({ ID }) => fresh.add(ID))
    yield* scan(changes, ({ table, id }) => table === "attachments" && fresh.add(id))
    const again = this.#allocation.generation !== this.#lastGeneration
    this.#lastGeneration = this.#allocation.generation
    for (const id of new Set([...(again ? this.#waiting : []), ...fresh])) {
      yield
      if (this.#attach(tx, id) && this.#allocate(turn, tx.get("tasks", id))) this.#waiting.delete(id)
      else this.#waiting.add(id)
    }
  }

  nextWake(): undefined {
    return undefined
  }

  #attach(tx: Transaction, id: string): boolean {
    const attachment = tx.get("attachments", id)
    if (!attachment?.NetworksAttachments.some(({ Addresses }) => Addresses.length === 0)) return true
    const NetworksAttachments = this.#allocation.container(tx, attachment)
    if (NetworksAttachments) tx.update("attachments", { ...attachment, NetworksAttachments })
    return NetworksAttachments !== undefined
  }

  /**
   * Allocates a task's addresses, and returns false if it has to be retried. A task that was told to stop meanwhile, or
   * is deleted, needs nothing.
   */
  #allocate({ tx }: CycleInput, task: Task | undefined): boolean {
    if (!task || !isNew(task) || shutDownUnassigned(tx, task) || task.DesiredState === "remove") return true
    const service = tx.get("services", task.ServiceID)
    if (!service) return true
    const held = holdReason(service)
    const attachments = held ? undefined : this.#allocation.attachments(tx, task, service)
    if (!attachments) {
      const Err = held ?? this.#allocation.pendingReason(tx, task, service)
      if (task.Status.Err !== Err)
        tx.update("tasks", { ...task, Status: { ...task.Status, Timestamp: tx.timestamp, Err } })
      // A held task needs no retry here, because the dependency waiter updates it when the hold is lifted.
      return held !== undefined
    }
    tx.update("tasks", {
      ...task,
      ...(attachments.length > 0 ? { NetworksAttachments: attachments } : {}),
      Status: { Timestamp: tx.timestamp, State: "pending", Message: "pending task scheduling" },
    })
    return true
  }
}

const isNew = (task: Task | undefined): boolean => task?.Status.State === "new"
