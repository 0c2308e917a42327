import { sourcesLabel } from "../../core/model/in-place.ts"
import { dependenciesOf } from "../../core/model/labels/values/dependencies.ts"
import { hasTriggers } from "../../core/model/labels/values/triggers.ts"
import { isStopped } from "../../core/model/lifecycle.ts"
import type { Service } from "../../core/model/service.ts"
import type { Applied } from "../../core/store/change.ts"
import { policyOf } from "../../core/store/policy.ts"
import type { Reader } from "../../core/store/reader.ts"
import type { Transaction } from "../../core/store/transaction.ts"
import { each, type Work } from "../../core/work.ts"
import type { ControlLoop, CycleInput } from "../loop.ts"
import { withRevision } from "../orchestrator/revisions.ts"
import { withNewSpec } from "../orchestrator/spec-versions.ts"
import { isSameTemplate } from "../orchestrator/update/dirty.ts"
import { waitsOf } from "./conditions.ts"
import { hold, isServing, keepWaiting, liftHold } from "./holds.ts"
import { changesOnlyLabels } from "./run-once.ts"

/** Services with a new spec or run, by ID, each as it was before; undefined if it is new. */
type Rollouts = Map<string, Service | undefined>

/** What has happened since the last turn. */
interface News {
  readonly rollouts: Rollouts
  /** The IDs of the services with a task that has changed, or whose node's state has changed. */
  readonly withChangedTasks: ReadonlySet<string>
}

/**
 * Enforces `depends_on`: holds back a service's first start and each new spec until its dependencies meet their
 * conditions. It runs before the orchestrator and the update supervisor, so a hold is committed in the same entry as
 * the request. All its state is in the services, where the next leader finds it.
 */
export class DependencyWaiter implements ControlLoop {
  readonly name = "dependencies"
  /** The IDs of the held services. Usually there are none, and changes of tasks then cost nothing. */
  readonly #held = new Set<string>()

  nextWake(): undefined {
    return undefined
  }

  *turn({ tx, first, changes }: CycleInput): Work<void> {
    const isIdle = !first && this.#held.size === 0 && !changes.some(({ table }) => table === "services")
    if (isIdle || !policyOf(tx).honoursComposeKeys) return

    // A new leader finds the holds of the last one, and checks them all.
    if (first) yield* each(tx.all("services"), ({ ID, Hold }) => Hold && this.#held.add(ID))
    const due = new Set(first ? this.#held : [])

    const { rollouts, withChangedTasks } = yield* this.#readChanges(tx, first ? [...tx.steps] : changes, due)
    yield* holdRollouts(tx, rollouts, due)
    yield* this.#addThoseWaitingFor(tx, withChangedTasks, due)

    // Iterating over a Set visits entries added meanwhile, so a change passes along a chain of dependencies in one
    // turn.
    for (const id of due) {
      yield
      due.delete(id)
      yield* this.#check(tx, id, due)
    }
  }

  /**
   * Finds the rollouts and changed tasks. Also adds to `due` the held services that have changed, or whose dependencies
   * have.
   */
  *#readChanges(reader: Reader, changes: ReadonlyArray<Applied>, due: Set<string>): Work<News> {
    const rollouts: Rollouts = new Map()
    const withChangedTasks = new Set<string>()
    for (const change of changes) {
      yield
      if (change.table === "services") {
        const { id, before, after } = change
        if (after && isRollout(before, after) && !rollouts.has(id)) rollouts.set(id, before)
      }

      // The remaining checks matter only while some service is held.
      if (this.#held.size === 0) continue
      if (change.table === "services") addWithDependants(reader, change.after ?? change.before, due)
      if (change.table === "tasks") withChangedTasks.add((change.after ?? change.before)?.ServiceID ?? "")
      if (change.table === "nodes" && change.after?.Status.State !== change.before?.Status.State)
        for (const { ServiceID } of reader.find("tasks", "node", change.id)) withChangedTasks.add(ServiceID)
    }
    return { rollouts, withChangedTasks }
  }

  *#addThoseWaitingFor(reader: Reader, services: ReadonlySet<string>, due: Set<string>): Work<void> {
    if (services.size === 0) return
    yield* each(services, (id) => addWithDependants(reader, reader.get("services", id), due))

    // Waits through `After` and `Replaces` are not in `depends_on`, so no index finds them.
    for (const id of this.#held) {
      const { Replaces = "", After } = reader.get("services", id) ?? {}
      if (After || services.has(Replaces)) due.add(id)
    }
  }

  /**
   * Lifts a service's hold if it waits for nothing. If its waits have changed, its dependants become due for a check.
   */
  *#check(tx: Transaction, id: string, due: Set<string>): Work<void> {
    const service = tx.get("services", id)
    this.#held.delete(id)
    if (!service?.Hold) return
    const waits = isServing(tx, service) ? [] : yield* waitsOf(tx, service)
    if (waits.length === 0) yield* liftHold(tx, service)
    else this.#held.add(id)
    if (waits.length === 0 || (yield* keepWaiting(tx, service, waits)))
      for (const { ID } of dependantsOf(tx, service)) due.add(ID)
  }
}

/** Puts each rollout on hold. If it has nothing to wait for, its check lifts the hold in the same turn. */
function* holdRollouts(tx: Transaction, rollouts: Rollouts, due: Set<string>): Work<void> {
  yield* each([...rollouts], ([id, before]) => restartDependants(tx, id, before, rollouts))
  for (const [id, before] of rollouts) {
    const service = tx.get("services", id)
    if (service) yield* hold(tx, service, before)
    due.add(id)
  }
}

const dependantsOf = (reader: Reader, { Spec }: Service): ReadonlyArray<Service> =>
  reader.find("services", "dependency", Spec.Name)

function addWithDependants(reader: Reader, service: Service | undefined, due: Set<string>): void {
  if (service === undefined) return
  for (const { ID, Hold } of [service, ...dependantsOf(reader, service)]) if (Hold) due.add(ID)
}

/**
 * Whether a write to a service starts a rollout that has to wait for its dependencies. An automatic rollback, which
 * leaves no previous spec, never waits.
 */
function isRollout(before: Service | undefined, after: Service): boolean {
  // A job with triggers waits for its dependencies at each run, not at a deploy: see scheduler/triggers/.
  if (hasTriggers(after.Spec)) return false
  if (before === undefined || isNewRun(before, after)) return true
  if (isStopped(before.Spec) && !isStopped(after.Spec)) return true
  if (after.JobStatus) return false
  return before.SpecVersion.Index !== after.SpecVersion.Index && after.PreviousSpec !== undefined
}

const isNewRun = (before: Service, after: Service): boolean =>
  before.JobStatus?.JobIteration.Index !== after.JobStatus?.JobIteration.Index

/**
 * Implements `restart: true` in `depends_on`: forces an update of the dependants, which is then held until this service
 * meets its condition again.
 */
function restartDependants(tx: Transaction, id: string, before: Service | undefined, rollouts: Rollouts): void {
  const service = tx.get("services", id)
  if (!service || !before) return
  if (!isNewRun(before, service) && isSameTemplate(before.Spec.TaskTemplate, service.Spec.TaskTemplate)) return
  // A change of only the sources label means that a file of a checkout was edited, which restarts no dependant.
  if (changesOnlyLabels(before.Spec, service.Spec, sourcesLabel)) return
  for (const dependant of dependantsOf(tx, service)) {
    const { ID, Spec, Hold, JobStatus } = dependant
    const restarts = dependenciesOf(Spec).some(({ Service, Restart }) => Restart && Service === service.Spec.Name)
    // Dependants with a rollout of their own get new tasks anyway.
    if (!restarts || JobStatus || Hold || rollouts.has(ID)) continue
    const TaskTemplate = { ...Spec.TaskTemplate, ForceUpdate: (Spec.TaskTemplate.ForceUpdate ?? 0) + 1 }
    const forced = withNewSpec(dependant, { ...Spec, TaskTemplate })
    const By = service.Deploy?.By
    tx.update("services", withRevision(tx, dependant, forced, { Action: "update", ...(By && { By }) }))
    rollouts.set(ID, dependant)
  }
}
