import * as Effect from "effect/Effect"
import * as Semaphore from "effect/Semaphore"
import type { AttachedContainer } from "../names/names.ts"
import type { NetworkView } from "../view.ts"
import { applyRules, applyRulesIn, unlessExited } from "./commands.ts"
import type { HostWarnings } from "./host-warnings.ts"
import { virtualIpChanges, virtualIpRules } from "./virtual-ips.ts"

export interface ContainerRulesOptions {
  readonly view: NetworkView
  readonly warnings: HostWarnings
  readonly isRunning: (container: AttachedContainer) => boolean
}

/** The rules of virtual IPs in this host's containers. They are changed one after the other, and do not wait for changes of devices. */
export class ContainerRules {
  readonly #options: ContainerRulesOptions
  /** Those that have the rules of their networks from this process. */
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
    // The rules are written when it is its turn: the view may change meanwhile.
    return this.#lock.withPermit(Effect.suspend(() => this.#give(container)))
  }

  /** Those for these virtual IPs, by network, have changed; containers that have none of this process get all. */
  change(
    containers: ReadonlyArray<AttachedContainer>,
    changed: ReadonlyMap<string, ReadonlySet<string>>,
  ): Effect.Effect<void> {
    return this.#lock.withPermit(Effect.suspend(() => this.#change(containers, changed)))
  }

  /** Ends the retries for a container. */
  forget(containerId: string): void {
    this.#options.warnings.succeeded(rulesOf(containerId))
  }

  #change(
    containers: ReadonlyArray<AttachedContainer>,
    changed: ReadonlyMap<string, ReadonlySet<string>>,
  ): Effect.Effect<void> {
    const { view } = this.#options
    const alike = new Map<string, Array<AttachedContainer>>()
    for (const container of containers) {
      if (needsNoRules(container)) continue
      const { networkIds } = container
      const rules = this.#ruled.has(container)
        ? virtualIpChanges(view, networkIds, changed)
        : virtualIpRules(view, networkIds)
      if (rules !== "") alike.set(rules, [...(alike.get(rules) ?? []), container])
    }
    const apply = ([rules, group]: readonly [string, ReadonlyArray<AttachedContainer>]) =>
      Effect.gen({ self: this }, function* () {
        const pids = group.map(({ pid }) => pid)
        const failed = yield* applyRulesIn(rules, pids)
        for (const container of group) {
          if (failed.has(container.pid)) continue
          this.#ruled.add(container)
          this.forget(container.id)
        }
        // These containers have exited, or another program changed their rules.
        const rest = group.filter(({ pid }) => failed.has(pid))
        yield* Effect.forEach(rest, (container) => this.#give(container), { concurrency: 4 })
      })
    return Effect.forEach(alike, apply, { discard: true })
  }

  #give(container: AttachedContainer): Effect.Effect<void> {
    const { view, warnings, isRunning } = this.#options
    // After a failure, the next change or repair gives it all its rules.
    this.#ruled.delete(container)
    const give = applyRules(virtualIpRules(view, container.networkIds), container.pid).pipe(
      Effect.catch(unlessExited),
      Effect.map(() => this.#ruled.add(container)),
    )
    return warnings.attempt(rulesOf(container.id), give, () => isRunning(container))
  }
}

const rulesOf = (containerId: string): string => `the virtual IPs of container ${containerId.slice(0, 12)}`

/** A task's networks never change. Another container may still have the rules of a network that it has left. */
const needsNoRules = ({ taskId, networkIds }: AttachedContainer): boolean => taskId !== "" && networkIds.length === 0
