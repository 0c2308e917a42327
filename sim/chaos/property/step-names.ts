import type { Service } from "../../../core/model/service.ts"
import { stackNameOf } from "../../../core/model/stack.ts"
import { replicaOf } from "../../actions/engines.ts"
import type { World } from "../../world/world.ts"
import { CheckMisuse } from "./check.ts"
import { isNumbered } from "./operator-steps.ts"
import type { ClusterAction, ClusterSchedule } from "./schedule.ts"

/** Checks the names that only a running cluster knows. A step with a wrong one would do nothing, and its run would pass. */
export class StepNames {
  readonly #world: World
  readonly #schedule: ClusterSchedule
  /** Values of `container` that have matched nothing so far. */
  readonly #unmatched: Set<string>

  constructor(world: World, schedule: ClusterSchedule) {
    this.#world = world
    this.#schedule = schedule
    this.#unmatched = new Set(schedule.steps.flatMap((step) => containerIn(step) ?? []))
  }

  checkAfterSetup(): void {
    const services = this.#services.map(({ Spec }) => Spec.Name)
    const managers = ["leader", ...Array.from({ length: this.#schedule.managers }, (_, i) => `manager${i + 1}`)]
    for (const { ID, Spec } of this.#world.bestStore()?.all("nodes") ?? []) {
      if (Spec.Role === "manager") managers.push(this.#world.host(ID)?.name ?? ID)
    }
    for (const [i, step] of this.#schedule.steps.entries()) {
      // After a step that may create any service or manager, no name can be checked.
      if (step.do === "operation" || step.do === "request" || step.do === "restore") return
      if (step.do === "create-service") services.push(step.spec.Name)
      const service = servicesIn(step).find(
        (name) => name !== undefined && !isNumbered(name) && !services.includes(name),
      )
      if (service !== undefined)
        throw new CheckMisuse(`step ${i + 1} names the service ${service}, which neither the setup nor a step creates`)
      if (
        "stack" in step &&
        !isNumbered(step.stack) &&
        !this.#services.some(({ Spec }) => stackNameOf(Spec) === step.stack)
      )
        throw new CheckMisuse(`step ${i + 1} names the stack ${step.stack}, which the setup does not deploy`)

      const asked = askedIn(step)
      if (asked !== undefined && !managers.includes(asked))
        throw new CheckMisuse(`step ${i + 1} sends a request to ${asked}, which is not a manager`)
      if (step.do === "promote" || step.do === "force-new-cluster") managers.push(step.host)
      if (step.do === "join" && step.role === "manager") managers.push(step.host)
    }
  }

  /**
   * Throws if a step names a container that has never existed. Call it before every step: one that an earlier step has
   * removed is no mistake.
   */
  checkContainer(action: ClusterAction): void {
    for (const name of this.#unmatched) {
      if (this.#exists(name) || (action.do === "create-service" && action.spec.Name === name))
        this.#unmatched.delete(name)
    }
    const name = containerIn(action)
    if (name !== undefined && this.#unmatched.has(name))
      throw new CheckMisuse(
        `the step ${action.do} names the container ${name}, but there is no such container or service`,
      )
  }

  get #services(): ReadonlyArray<Service> {
    return [...(this.#world.bestStore()?.all("services") ?? [])]
  }

  #exists(name: string): boolean {
    const containers = this.#world.hosts.flatMap(({ engine }) => engine.containers())
    return (
      this.#services.some(({ Spec }) => Spec.Name === name) ||
      containers.some(({ Name }) => replicaOf(Name) === name) ||
      containers.some(({ Id, Name }) => Name === name || Id.startsWith(name))
    )
  }
}

const containerIn = (action: ClusterAction): string | undefined =>
  "container" in action && !isNumbered(action.container) ? action.container : undefined

function servicesIn(action: ClusterAction): ReadonlyArray<string | undefined> {
  if (action.do === "deploy-stack") return [action.broken, action.without]
  return "service" in action ? [action.service] : []
}

function askedIn(action: ClusterAction): string | undefined {
  if (action.do === "read" || action.do === "write") return action.host
  return "at" in action ? action.at : undefined
}
