import { earliest, type Instant } from "../../core/instant.ts"
import type { Task, TaskStatus } from "../../core/model/task.ts"
import { policyOf } from "../../core/store/policy.ts"
import type { Transaction } from "../../core/store/transaction.ts"
import { withFields } from "../../core/with-fields.ts"
import { each, scan, type Work } from "../../core/work.ts"
import { conflictsByNode } from "../data/local-servers.ts"
import { localFoldersOf } from "../folders/local-folders.ts"
import { holderAgainst, noteServedData } from "../folders/network-storage.ts"
import { Together } from "../groups/together.ts"
import type { ControlLoop, CycleInput } from "../loop.ts"
import { shutDownUnassigned } from "../tasks.ts"
import { startsOnItsCopy } from "../volumes/own-copies.ts"
import { withHome } from "../volumes/waiting.ts"
import type { Arrivals } from "./arrivals.ts"
import type { IsOverdue } from "./penalties.ts"
import { type Decisions, type Placed, Placer } from "./placer.ts"

/**
 * Assigns pending tasks to nodes and confirms the nodes of preassigned ones, such as those of global services. Tasks
 * that fit nowhere stay pending, with an explanation.
 */
export class Scheduler implements ControlLoop {
  readonly name = "schedule"
  readonly #placer: Placer
  readonly #together: Together
  /** Whether a placement was taken back, so that another round has to follow at once. */
  #isDue = false

  constructor(arrivals: Arrivals, isOverdue?: IsOverdue) {
    this.#placer = new Placer(arrivals, isOverdue)
    this.#together = new Together(arrivals, isOverdue)
  }

  nextWake(): Instant | undefined {
    return this.#isDue ? 0 : earliest(this.#placer.nextWake(), this.#together.nextWake())
  }

  *turn(turn: CycleInput): Work<void> {
    this.#isDue = false
    yield* this.observe(turn)

    const written = turn.tx.steps.length
    yield* this.#together.gather(turn, this.#placer.nodes)
    for (const change of turn.tx.steps.slice(written)) this.#placer.note(turn.tx, turn.now, change)
    this.#placer.holdUndecided(this.#together.undecided(turn.tx))

    const ties = policyOf(turn.tx).breaksTiesInTurn ? undefined : turn.random
    const decisions = yield* this.#placer.decide(turn.tx, turn.now, ties)
    recordCapacityDecisions(turn.tx, decisions)
    if (decisions.placed.length + decisions.unplaced.length > 0) yield* this.#write(turn, decisions)
  }

  /** Updates the placer with what has changed. */
  *observe({ tx, now, first, changes }: CycleInput): Work<void> {
    if (first) {
      const pending: Array<Task> = []
      yield* scan(tx.all("tasks"), (task) => task.Status.State === "pending" && pending.push(task))
      yield* each(pending, (task) => shutDownUnassigned(tx, task))
      yield* this.#placer.scanAll(tx)
    }
    yield* scan(changes, (change) => {
      if (change.table === "tasks" && change.after?.Status.State === "pending") {
        const task = tx.get("tasks", change.id)
        if (task?.Status.State === "pending") shutDownUnassigned(tx, task)
      }
      this.#placer.note(tx, now, change)
    })
  }

  /** Decides without writing. */
  decide({ tx, now }: Pick<CycleInput, "tx" | "now">): Work<Decisions> {
    return this.#placer.decide(tx, now)
  }

  *#write({ tx }: CycleInput, { placed, unplaced }: Decisions): Work<void> {
    const [chosen, confirmed] = [
      assigned(tx, "scheduler assigned task to node"),
      assigned(tx, "scheduler confirmed task can run on preassigned node"),
    ]
    for (const one of placed) {
      yield
      const task = tx.get("tasks", one.taskId)
      if (task === undefined) continue
      if (isOvertaken(tx, task, one.nodeId)) this.#takeBack(tx, task)
      else this.#assign(tx, task, one, one.preassigned ? confirmed : chosen)
    }
    for (const { taskId, reason, isProvisional } of unplaced) {
      yield
      const task = tx.get("tasks", taskId)
      if (task && !(isProvisional && task.Status.Err)) explain(tx, task, withHome(tx, task, reason))
    }
  }

  /**
   * Gives a task its node. If that would start a writer without its data, an assertion fails, and a real manager leaves
   * only this task pending. The task is tried again in the next round. The failure does not start a round itself, or
   * the leader would loop.
   */
  #assign(tx: Transaction, task: Task, placed: Placed, status: TaskStatus): void {
    if (startsOnItsCopy(tx, task, placed.nodeId)) noteServedData(tx, tx.update("tasks", withNode(task, placed, status)))
    else this.#placer.take(tx, task.ID, task)
  }

  #takeBack(tx: Transaction, task: Task): void {
    this.#placer.take(tx, task.ID, task)
    this.#isDue = true
  }
}

/** Writes the result of each claim to its task, and starts the evictions. */
function recordCapacityDecisions(tx: Transaction, { answers, evictions }: Decisions): void {
  for (const { taskId, answer: Answer } of answers) {
    const task = tx.get("tasks", taskId)
    const For = task?.Room?.For
    if (task) tx.update("tasks", { ...task, Room: (For ?? Answer) === undefined ? undefined : { For, Answer } })
  }
  for (const { task, to, forServiceId } of evictions) {
    const MakesWay = { To: to.id, For: tx.get("services", forServiceId)?.Spec.Name ?? "" }
    tx.update("tasks", { ...task, Moving: true, MakesWay })
  }
}

/**
 * Whether an earlier placement of the same round rules out this node. It may have put another server on the task's
 * directory, or a writer of the task's folder on another node.
 */
const isOvertaken = (tx: Transaction, task: Task, nodeId: string): boolean =>
  holderAgainst(tx, task, nodeId) !== undefined ||
  conflictsByNode(tx, task).has(nodeId) ||
  localFoldersOf(tx, task).some(({ admits }) => !admits(nodeId))

const assigned = (tx: Transaction, Message: string): TaskStatus => ({
  Timestamp: tx.timestamp,
  State: "assigned",
  Message,
})

const withNode = (task: Task, { nodeId: NodeID, generic }: Placed, Status: TaskStatus): Task =>
  withFields(task, generic ? { NodeID, Status, GenericResources: generic } : { NodeID, Status })

function explain(tx: Transaction, task: Task, reason: string): void {
  if (task.Status.Err === reason) return
  tx.update("tasks", { ...task, Status: { ...task.Status, Timestamp: tx.timestamp, Err: reason } })
}
