import * as Effect from "effect/Effect"
import * as Semaphore from "effect/Semaphore"
import type { AttachedContainer } from "../names/names.ts"
import type { NetworkView } from "../view.ts"
import { applyRules, unlessExited } from "./commands.ts"
import { cutOffRules, removeCutOffRules } from "./cut-off.ts"
import type { HostWarnings } from "./host-warnings.ts"
import type { PendingChanges } from "./pending-changes.ts"
import { virtualIpChanges, virtualIpRules } from "./virtual-ips.ts"

export interface ContainerRulesOptions {
  readonly view: NetworkView
  readonly nodeId: string
  readonly warnings: HostWarnings
  readonly isRunning: (container: AttachedContainer) => boolean
}

type RuleChanges = Pick<PendingChanges, "virtualIps" | "cutOff">

/**
 * The rules of virtual IPs in this host's containers. They are changed one after the other, and do not wait for changes
 * of devices.
 */
export class ContainerRules {
  readonly #options: ContainerRulesOptions
  /** The containers that have got the rules of their networks from this process. */
  readonly #ruled = new WeakSet<AttachedContainer>()
  readonly #lock = Semaphore.makeUnsafe(1)

  constructor(options: ContainerRulesOptions) {
    this.#options = options
  }

  /**
   * Installs a running container's rules. One that predates this daemon keeps its old rules until the managers' records
   * arrive.
   */
  give(container: AttachedContainer): Effect.Effect<void> {
    if (this.#options.view.revision === 0 || needsNoRules(container)) return Effect.void
    // The rules are computed once the lock is held, because the view may change meanwhile.
    return this.#lock.withPermit(Effect.suspend(() => this.#give(container)))
  }

  /**
   * Applies changes of the view to containers' rules. A container that has none from this process gets the full set.
   */
  change(containers: ReadonlyArray<AttachedContainer>, changes: RuleChanges): Effect.Effect<void> {
    return this.#lock.withPermit(Effect.suspend(() => this.#change(containers, changes)))
  }

  /** Ends the retries for a container. */
  forget(containerId: string): void {
    this.#options.warnings.succeeded(rulesOf(containerId))
  }

  #change(containers: ReadonlyArray<AttachedContainer>, { virtualIps, cutOff }: RuleChanges): Effect.Effect<void> {
    const { view } = this.#options
    const change = (container: AttachedContainer): Effect.Effect<void> => {
      const { networkIds, pid } = container
      if (needsNoRules(container)) return Effect.void
      if (!this.#ruled.has(container) || networkIds.some((id) => cutOff.has(id))) return this.#give(container)
      const rules = virtualIpChanges(view, networkIds, virtualIps)
      // After a failure, the container has exited, or another program has changed its rules. It gets the full set again.
      return rules === "" ? Effect.void : Effect.catch(applyRules(rules, pid), () => this.#give(container))
    }
    return Effect.forEach(containers, change, { concurrency: 4, discard: true })
  }

  #allRules({ networkIds }: AttachedContainer): string {
    const { view, nodeId } = this.#options
    return `${virtualIpRules(view, networkIds)}\n${cutOffRules(view, nodeId, networkIds) || removeCutOffRules}`
  }

  #give(container: AttachedContainer): Effect.Effect<void> {
    const { warnings, isRunning } = this.#options
    // The container is unmarked first, so that after a failure the next change or repair gives it all its rules.
    this.#ruled.delete(container)
    const give = applyRules(this.#allRules(container), container.pid).pipe(
      Effect.catch(unlessExited),
      Effect.map(() => this.#ruled.add(container)),
    )
    return warnings.attempt(rulesOf(container.id), give, () => isRunning(container))
  }
}

const rulesOf = (containerId: string): string => `the virtual IPs of container ${containerId.slice(0, 12)}`

/**
 * Whether a container is a task without networks. A task's networks never change, but another container may still have
 * the rules of a network that it has left.
 */
const needsNoRules = ({ taskId, networkIds }: AttachedContainer): boolean => taskId !== "" && networkIds.length === 0
