import type { Instant } from "../../core/instant.ts"
import { limits } from "../../core/limits.ts"
import { modeOf, replicasOf } from "../../core/model/defaults.ts"
import type { Service } from "../../core/model/service.ts"
import { isTerminal, type Task } from "../../core/model/task.ts"
import type { VolumeRecord } from "../../core/model/volume.ts"
import type { Applied, AppliedTo } from "../../core/store/change.ts"
import { policyOf } from "../../core/store/policy.ts"
import type { Reader } from "../../core/store/reader.ts"
import { withFields } from "../../core/with-fields.ts"
import { each, scan, type Work } from "../../core/work.ts"
import { serviceRemoved } from "../causes.ts"
import type { ControlLoop, CycleInput } from "../loop.ts"
import { isEqualSpec } from "../spec-equality.ts"
import { isDesiredRunning, type ReconcileContext, stopTask, TaskBudget } from "../tasks.ts"
import { hasPlainVolume } from "../volumes/claims.ts"
import { reconcileReplicatedJob } from "./jobs.ts"
import { reconcileGlobal, reconcileOnNode, reconcileReplicated } from "./modes.ts"
import { isOtherNode } from "./nodes.ts"

/** The services that a turn has to reconcile or clean up, each listed once. */
interface Agenda {
  readonly services: Set<string>
  readonly removed: Set<string>
  /** The nodes on which to reconcile each global service, by service ID. */
  readonly onNodes: Map<string, Set<string>>
}

/** Keeps the number of tasks of every service at what its spec says, and removes the tasks of removed services. */
export class Orchestrator implements ControlLoop {
  readonly name = "orchestrate"
  /** IDs of the global services and global jobs, which are reconciled on every change of a node. */
  readonly #global = new Set<string>()
  /** IDs of the jobs that may need new tasks when others finish. */
  readonly #jobs = new Set<string>()

  /** IDs of the services that exceeded the last cycle's task budget. */
  #unfinished = new Set<string>()
  #retryAt: Instant | undefined

  /** Returns a time only if the last cycle ran out of its task budget. The loop is then due at once. */
  nextWake(): Instant | undefined {
    return this.#retryAt
  }

  *turn(turn: CycleInput): Work<void> {
    const agenda: Agenda = { services: this.#unfinished, removed: new Set(), onNodes: new Map() }
    if (turn.first) yield* this.#scanAll(turn, agenda)
    yield* scan(turn.changes, (change) => this.#observe(turn.tx, change, agenda))
    this.#unfinished = new Set()
    if (agenda.services.size + agenda.removed.size + agenda.onNodes.size > 0)
      yield* this.#execute(withFields(turn, { budget: new TaskBudget(limits.tasksMadePerCycle) }), agenda)
    this.#retryAt = this.#unfinished.size > 0 ? turn.now : undefined
  }

  *#scanAll({ tx }: CycleInput, agenda: Agenda): Work<void> {
    for (const service of tx.all("services")) {
      yield
      agenda.services.add(service.ID)
      this.#index(tx, service)
    }
    yield* scan(tx.all("tasks"), ({ ServiceID }) => agenda.services.has(ServiceID) || agenda.removed.add(ServiceID))
  }

  #observe(reader: Reader, change: Applied, agenda: Agenda): void {
    if (change.table === "services") this.#observeService(reader, change.before, change.after, agenda)
    else if (change.table === "nodes") {
      for (const service of this.#global) addNode(agenda, service, change.id)
      const isHome = ({ Fixed, Home }: VolumeRecord) => Fixed && Home === change.id
      if (
        this.#global.size > 0 &&
        isOtherNode(change.before, change.after) &&
        reader.find("volumes", "node", change.id).some(isHome)
      )
        this.#addGlobalWithVolumes(reader, agenda)
    } else if (change.table === "tasks") this.#observeTask(reader, change.before, change.after, agenda)
    else if (change.table === "volumes" && this.#global.size > 0) this.#observeVolume(reader, change, agenda)
  }

  /**
   * Reconciles the global services that have volumes when a volume's home changes, because one that mounts a protected
   * volume runs only at that home.
   */
  #observeVolume(reader: Reader, { before, after }: AppliedTo<"volumes">, agenda: Agenda): void {
    if ((before?.Fixed && before.Home) !== (after?.Fixed && after.Home)) this.#addGlobalWithVolumes(reader, agenda)
  }

  #addGlobalWithVolumes(reader: Reader, agenda: Agenda): void {
    for (const id of this.#global)
      if (hasPlainVolume(reader.get("services", id)?.Spec.TaskTemplate)) agenda.services.add(id)
  }

  #observeTask(reader: Reader, before: Task | undefined, after: Task | undefined, agenda: Agenda): void {
    if (!before) return
    const { ServiceID, NodeID } = before
    const isRemoved = !after && isDesiredRunning(before)
    const hasEnded = after !== undefined && isTerminal(after.Status.State) && !isTerminal(before.Status.State)
    // As in Swarm, giving up a job's task triggers a reconcile, which refills the slots of tasks that failed together.
    const isGivenUp = after?.DesiredState === "shutdown" && isDesiredRunning(before) && !policyOf(reader).givesUpJobs
    if (isRemoved && this.#global.has(ServiceID) && NodeID) addNode(agenda, ServiceID, NodeID)
    else if (isRemoved || ((hasEnded || isGivenUp) && this.#jobs.has(ServiceID))) agenda.services.add(ServiceID)
  }

  #index(reader: Reader, service: Service): void {
    const mode = modeOf(service.Spec)
    if (mode === "global" || mode === "global-job") this.#global.add(service.ID)
    if (mode === "replicated-job" || (mode === "global-job" && !policyOf(reader).givesUpJobs))
      this.#jobs.add(service.ID)
  }

  #observeService(reader: Reader, before: Service | undefined, after: Service | undefined, agenda: Agenda): void {
    if (after === undefined) {
      if (before) agenda.removed.add(before.ID)
      if (before) this.#global.delete(before.ID)
      if (before) this.#jobs.delete(before.ID)
      return
    }
    this.#index(reader, after)
    const relevant =
      before === undefined ||
      before.JobStatus?.JobIteration.Index !== after.JobStatus?.JobIteration.Index ||
      // A new spec may fill slots that the previous one left empty.
      before.SpecVersion.Index !== after.SpecVersion.Index ||
      (this.#global.has(after.ID)
        ? !isEqualSpec(before.Spec.TaskTemplate.Placement, after.Spec.TaskTemplate.Placement) ||
          !isEqualSpec(before.Spec.Labels, after.Spec.Labels)
        : replicasOf(before.Spec) !== replicasOf(after.Spec))
    if (relevant || after.UpdateStatus?.State === "rollback_started") agenda.services.add(after.ID)
  }

  *#execute(turn: CycleInput & ReconcileContext, agenda: Agenda): Work<void> {
    const { tx, budget } = turn
    for (const id of agenda.removed) {
      if (tx.get("services", id)) continue
      yield* each(tx.find("tasks", "service", id), (task) => stopTask(tx, task.ID, "remove", serviceRemoved))
    }
    for (const id of agenda.services) {
      yield
      const service = tx.get("services", id)
      if (service) yield* reconcile(turn, service)
      if (service && budget.isExhausted) this.#unfinished.add(id)
    }
    for (const [id, nodes] of agenda.onNodes) {
      const service = tx.get("services", id)
      if (!service || agenda.services.has(id)) continue
      yield* each(nodes, (nodeId) => reconcileOnNode(turn, service, nodeId, undefined))
      if (budget.isExhausted) this.#unfinished.add(id)
    }
  }
}

function addNode(agenda: Agenda, service: string, node: string): void {
  const nodes = agenda.onNodes.get(service)
  if (nodes) nodes.add(node)
  else agenda.onNodes.set(service, new Set([node]))
}

function* reconcile(turn: CycleInput & ReconcileContext, service: Service): Work<void> {
  const mode = modeOf(service.Spec)
  if (mode === "replicated") yield* reconcileReplicated(turn, service)
  else if (mode === "replicated-job") yield* reconcileReplicatedJob(turn, service)
  else {
    // A new leader reconciles every service. Unless the service has just changed, any new work was caused by a node.
    const isChanged = !turn.first || service.UpdatedAt === turn.tx.timestamp
    yield* reconcileGlobal(turn, service, isChanged ? service.Deploy?.Revision : undefined)
  }
}
