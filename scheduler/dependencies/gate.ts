import { each, type Work } from "../../core/files/work.ts"
import { dependenciesOf } from "../../core/model/carried/dependencies.ts"
import { isStopped } from "../../core/model/lifecycle.ts"
import type { Service } from "../../core/model/service.ts"
import type { Applied } from "../../core/store/change.ts"
import { policyOf } from "../../core/store/policy.ts"
import type { Reader } from "../../core/store/reader.ts"
import type { Transaction } from "../../core/store/transaction.ts"
import type { ControlLoop, CycleInput } from "../loop.ts"
import { withRevision } from "../orchestrator/revisions.ts"
import { withNewSpec } from "../orchestrator/spec-versions.ts"
import { isSameTemplate } from "../orchestrator/update/dirty.ts"
import { waitsOf } from "./conditions.ts"
import { hold, isServing, keepWaiting, release } from "./holds.ts"

/** Services with a new spec or run, by ID, each as it was before; undefined if it is new. */
type Releases = Map<string, Service | undefined>

/**
 * Enforces `depends_on`: holds back a service's first start and each new spec until its dependencies meet their
 * conditions. It runs before the other loops, so a hold is committed in the same entry as the request. All its state is
 * in the services, where the next leader finds it.
 */
export class DependencyGate implements ControlLoop {
  readonly name = "dependencies"
  /** The IDs of the held services. As a rule there are none, and changes of tasks cost nothing. */
  readonly #held = new Set<string>()

  nextWake(): undefined {
    return undefined
  }

  *turn({ tx, first, changes }: CycleInput): Work<void> {
    const isIdle = !first && this.#held.size === 0 && !changes.some(({ table }) => table === "services")
    if (isIdle || !policyOf(tx).honoursComposeKeys) return
    if (first) yield* each(tx.all("services"), ({ ID, Hold }) => Hold && this.#held.add(ID))
    const due = new Set(first ? this.#held : [])
    const releases: Releases = new Map()
    const changed = new Set<string>()
    for (const change of first ? [...tx.steps] : changes) {
      yield
      if (change.table === "services") this.#noteService(tx, change, releases, due)
      else if (this.#held.size === 0) continue
      else if (change.table === "tasks") changed.add((change.after ?? change.before)?.ServiceID ?? "")
      else if (change.table === "nodes" && change.after?.Status.State !== change.before?.Status.State)
        for (const { ServiceID } of tx.find("tasks", "node", change.id)) changed.add(ServiceID)
    }
    yield* each([...releases], ([id, before]) => restartDependants(tx, id, before, releases))
    for (const [id, before] of releases) {
      const service = tx.get("services", id)
      if (service) yield* hold(tx, service, before)
      due.add(id)
    }
    yield* each(changed, (id) => addWithDependants(tx, tx.get("services", id), due))
    for (const id of changed.size > 0 ? this.#held : []) {
      const { Replaces = "", After } = tx.get("services", id) ?? {}
      if (After || changed.has(Replaces)) due.add(id)
    }
    // A Set iterates over what is added meanwhile, so a change is passed along a chain of dependencies in one turn.
    for (const id of due) {
      yield
      due.delete(id)
      yield* this.#check(tx, id, due)
    }
  }

  #noteService(reader: Reader, change: Applied & { table: "services" }, releases: Releases, due: Set<string>): void {
    const { id, before, after } = change
    if (after && isRelease(before, after) && !releases.has(id)) releases.set(id, before)
    if (this.#held.size > 0) addWithDependants(reader, after ?? before, due)
  }

  *#check(tx: Transaction, id: string, due: Set<string>): Work<void> {
    const service = tx.get("services", id)
    this.#held.delete(id)
    if (!service?.Hold) return
    const waits = isServing(tx, service) ? [] : yield* waitsOf(tx, service)
    if (waits.length === 0) yield* release(tx, service)
    else this.#held.add(id)
    if (waits.length === 0 || (yield* keepWaiting(tx, service, waits)))
      for (const { ID } of dependantsOf(tx, service)) due.add(ID)
  }
}

const dependantsOf = (reader: Reader, { Spec }: Service): ReadonlyArray<Service> =>
  reader.find("services", "dependency", Spec.Name)

function addWithDependants(reader: Reader, service: Service | undefined, due: Set<string>): void {
  if (service === undefined) return
  for (const { ID, Hold } of [service, ...dependantsOf(reader, service)]) if (Hold) due.add(ID)
}

/** Whether a write asks for other tasks. An automatic rollback, which leaves no previous spec, never waits. */
function isRelease(before: Service | undefined, after: Service): boolean {
  if (before === undefined || isNewRun(before, after)) return true
  if (isStopped(before.Spec) && !isStopped(after.Spec)) return true
  if (after.JobStatus) return false
  return before.SpecVersion.Index !== after.SpecVersion.Index && after.PreviousSpec !== undefined
}

const isNewRun = (before: Service, after: Service): boolean =>
  before.JobStatus?.JobIteration.Index !== after.JobStatus?.JobIteration.Index

/** `restart: true`: forces an update of the dependants, which is then held until this service meets its condition again. */
function restartDependants(tx: Transaction, id: string, before: Service | undefined, releases: Releases): void {
  const service = tx.get("services", id)
  if (!service || !before) return
  if (!isNewRun(before, service) && isSameTemplate(before.Spec.TaskTemplate, service.Spec.TaskTemplate)) return
  for (const dependant of dependantsOf(tx, service)) {
    const { ID, Spec, Hold, JobStatus } = dependant
    const restarts = dependenciesOf(Spec).some(({ Service, Restart }) => Restart && Service === service.Spec.Name)
    // Those with a release of their own get new tasks anyway.
    if (!restarts || JobStatus || Hold || releases.has(ID)) continue
    const TaskTemplate = { ...Spec.TaskTemplate, ForceUpdate: (Spec.TaskTemplate.ForceUpdate ?? 0) + 1 }
    const forced = withNewSpec(dependant, { ...Spec, TaskTemplate })
    const By = service.Deploy?.By
    tx.update("services", withRevision(tx, dependant, forced, { Action: "update", ...(By && { By }) }))
    releases.set(ID, dependant)
  }
}
