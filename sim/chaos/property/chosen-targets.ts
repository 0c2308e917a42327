import type { World } from "../../world/world.ts"
import type { StepTarget } from "./kept-schedule.ts"
import { isNumbered, selectedNames } from "./operator-steps.ts"
import type { ClusterAction, ClusterSchedule } from "./schedule.ts"
import { hostFieldsOf, referenceIn, type ServiceHosts } from "./service-hosts.ts"

type Steps = ClusterSchedule["steps"]

/** The services and hosts that the steps of a run have chosen. The schedule that a failure prints names them. */
export class ChosenTargets {
  /** The hosts in the steps so far that a reference to a service could replace. */
  readonly replaceableHosts: Array<StepTarget> = []
  readonly #world: World
  readonly #steps: Steps
  /** Undefined in a run without a setup, whose printed schedule cannot rely on any service. */
  readonly #serviceHosts: ServiceHosts | undefined
  /** For each step that has run, the fields in which names have replaced numbers. */
  readonly #names: Array<object> = []

  constructor(world: World, steps: Steps, serviceHosts: ServiceHosts | undefined) {
    this.#world = world
    this.#steps = steps
    this.#serviceHosts = serviceHosts
  }

  /**
   * The steps with the names that their numbers have selected, so that they mean the same in a stack with other services.
   * Steps that have not run keep their numbers.
   */
  get namedSteps(): Steps {
    return this.#steps.map((step, i) => ({ ...step, ...this.#names[i] }))
  }

  /** Notes what the next step has selected, and which services run on its hosts. `aimed` has the hosts by their names. */
  note(action: ClusterAction, aimed: ClusterAction): void {
    const step = this.#names.length
    const written = this.#steps[step]
    const selected: Record<string, unknown> = { ...selectedNames(this.#world, action) }
    this.#names.push(selected)

    // An event of Raft chooses the host itself, and the host of a container only narrows the choice.
    const keepsHost =
      (written?.on && written.on.event !== "acknowledges") || "container" in action || "service" in action
    for (const [field, host] of hostFieldsOf(written)) {
      const name = String(Reflect.get(aimed, field))
      const reference = referenceIn(host)
      if (isNumbered(reference)) selected[field] = name
      else if (reference !== undefined) continue

      const references = keepsHost ? [] : (this.#serviceHosts?.referencesTo(name) ?? [])
      if (references.length > 0) this.replaceableHosts.push({ step, field, references })
    }
  }
}
