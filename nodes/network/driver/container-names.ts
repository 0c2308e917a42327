import * as Effect from "effect/Effect"
import * as Semaphore from "effect/Semaphore"
import { withoutPrefix } from "../../../core/ip.ts"
import type { Network } from "../../../core/model/network.ts"
import type { AttachedContainer } from "../names/names.ts"
import { askClusterFirst, redirectNames, redirectServers, restoreNames } from "../names/redirect.ts"
import type { NetworkView } from "../view.ts"
import { type HostNetworkError, unlessExited } from "./commands.ts"
import type { HostWarnings } from "./host-warnings.ts"
import { ownPeer } from "./wanted-host.ts"

export interface ContainerNamesOptions {
  readonly view: NetworkView
  readonly nodeId: string
  readonly warnings: HostWarnings
  readonly isRunning: (container: AttachedContainer) => boolean
}

/** A network's DNS server has its gateway address, which is otherwise unused. */
export const nameServerOf = ({ Allocation }: Network): string | undefined => Allocation?.IPAM.Config?.[0]?.Gateway

const namesOf = (containerId: string): string => `names for container ${containerId.slice(0, 12)}`

/** Redirects the DNS queries of those containers whose engine would not pass them to the cluster's name server. */
export class ContainerNames {
  readonly #options: ContainerNamesOptions
  /** Those that have the rules which they need whatever names there are. */
  readonly #prepared = new WeakSet<AttachedContainer>()
  readonly #askingClusterFirst = new WeakSet<AttachedContainer>()
  readonly #lock = Semaphore.makeUnsafe(1)

  constructor(options: ContainerNamesOptions) {
    this.#options = options
  }

  /** Gives these containers, all of this host's, the rules that they lack. */
  update(containers: ReadonlyMap<string, AttachedContainer>): Effect.Effect<void> {
    return this.#lock.withPermit(Effect.suspend(() => this.#updateAll([...containers.values()])))
  }

  #updateAll(containers: ReadonlyArray<AttachedContainer>): Effect.Effect<void> {
    const shadowed = this.#shadowedNetworks(containers)
    const { warnings, isRunning } = this.#options
    const update = (container: AttachedContainer): Effect.Effect<void> => {
      const retryLater = Effect.sync(() => {
        this.#prepared.delete(container)
        this.#askingClusterFirst.delete(container)
      })
      const redirect = this.#update(container, shadowed).pipe(
        Effect.catch(unlessExited),
        Effect.tapError(() => retryLater),
      )
      return warnings.attempt(namesOf(container.id), redirect, () => isRunning(container))
    }
    return Effect.forEach(containers, update, { concurrency: 4, discard: true })
  }

  /** A container that is no task may run on without the cluster's networks. It then asks its engine alone. */
  restore({ id, pid, taskId }: AttachedContainer): Effect.Effect<void> {
    this.#options.warnings.succeeded(namesOf(id))
    return taskId === "" ? restoreNames(pid) : Effect.void
  }

  /**
   * The networks on which the engine would give a wrong answer. It answers for the hostnames and aliases of its own
   * containers without asking the cluster, even if a service or containers on other hosts have the same name.
   */
  #shadowedNetworks(containers: ReadonlyArray<AttachedContainer>): ReadonlySet<string> {
    const { view, nodeId } = this.#options
    return new Set(
      containers.flatMap(({ networkIds, engineNames = [] }) =>
        networkIds.filter((id) => engineNames.some((name) => view.isNamedElsewhere(id, name, nodeId))),
      ),
    )
  }

  #update(container: AttachedContainer, shadowed: ReadonlySet<string>): Effect.Effect<void, HostNetworkError> {
    const { pid, networkIds, clusterServers, hasOtherNetworks } = container
    const places = this.#places(container)
    // Only the engine knows the names on networks that end at this host.
    const canAskFirst = clusterServers.length > 0 && !hasOtherNetworks && places.length === networkIds.length
    const isToAskFirst = canAskFirst && networkIds.some((id) => shadowed.has(id))
    if (isToAskFirst ? this.#askingClusterFirst.has(container) : this.#prepared.has(container)) return Effect.void
    const [first] = places
    if (first === undefined) return Effect.void
    this.#prepared.add(container)
    if (isToAskFirst) {
      this.#askingClusterFirst.add(container)
      return askClusterFirst(pid, first.server)
    }
    // It was connected to the cluster's networks after it was created.
    if (clusterServers.length === 0) return redirectNames(pid, first)
    // It was created to ask where an earlier release answered.
    const others = clusterServers.filter((asked) => !places.some(({ server }) => server === asked))
    if (others.length > 0) return redirectServers(pid, others, first.server)
    // It may have asked the cluster first, on the networks that it had before.
    return this.restore(container)
  }

  #places({ networkIds }: AttachedContainer) {
    const { view, nodeId } = this.#options
    return networkIds.flatMap((id) => {
      const own = ownPeer(view, nodeId, id)
      const network = view.network(id)
      const server = network && nameServerOf(network)
      return own && server ? [{ server, node: withoutPrefix(own.address) }] : []
    })
  }
}
