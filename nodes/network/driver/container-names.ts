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

/** The address of a network's DNS server. It is the network's gateway address, which is otherwise unused. */
export const nameServerOf = ({ Allocation }: Network): string | undefined => Allocation?.IPAM.Config?.[0]?.Gateway

const namesOf = (containerId: string): string => `names for container ${containerId.slice(0, 12)}`

/**
 * Redirects containers' DNS queries to the cluster's name server, which outlives the engine. A container for which the
 * engine has names of its own asks the engine first, except while that is down.
 */
export class ContainerNames {
  isEngineAway = false
  readonly #options: ContainerNamesOptions
  /** For each container that has its rules: whether it asks the cluster in place of its engine. */
  readonly #asksCluster = new WeakMap<AttachedContainer, boolean>()
  readonly #lock = Semaphore.makeUnsafe(1)

  constructor(options: ContainerNamesOptions) {
    this.#options = options
  }

  /** Gives containers the rules that they lack. `containers` has all of this host's. */
  update(containers: ReadonlyMap<string, AttachedContainer>): Effect.Effect<void> {
    const { warnings, isRunning } = this.#options
    const update = (container: AttachedContainer): Effect.Effect<void> => {
      const redirect = Effect.suspend(() => this.#update(container)).pipe(
        Effect.catch(unlessExited),
        Effect.tapError(() => Effect.sync(() => this.#asksCluster.delete(container))),
      )
      return warnings.attempt(namesOf(container.id), redirect, () => isRunning(container))
    }
    return this.#lock.withPermit(
      Effect.suspend(() => Effect.forEach([...containers.values()], update, { concurrency: 4, discard: true })),
    )
  }

  /**
   * Whether a container asks the cluster instead of its engine. Undefined if it lacks its rules, or was created without
   * the cluster's name servers.
   */
  asksCluster(container: AttachedContainer): boolean | undefined {
    return container.clusterServers.length > 0 ? this.#asksCluster.get(container) : undefined
  }

  /**
   * Removes the redirection from a standalone container, which may keep running without the cluster's networks. It then
   * asks only its engine.
   */
  restore({ id, pid, taskId }: AttachedContainer): Effect.Effect<void> {
    this.#options.warnings.succeeded(namesOf(id))
    return taskId === "" ? restoreNames(pid) : Effect.void
  }

  #update(container: AttachedContainer): Effect.Effect<void, HostNetworkError> {
    const { pid, networkIds, clusterServers, hasEngineOnlyNames } = container
    const places = this.#places(container)
    // The network on which a container asks decides which address it gets for a name that is on several networks.
    const first = places.find(({ server }) => server === clusterServers[0]) ?? places[0]
    const needsEngine = hasEngineOnlyNames === true || places.length < networkIds.length
    const asksCluster = clusterServers.length > 0 && (!needsEngine || this.isEngineAway)
    if (first === undefined || this.#asksCluster.get(container) === asksCluster) return Effect.void
    this.#asksCluster.set(container, asksCluster)
    // The container may have been created with the address at which an earlier release's name server listened.
    const others = clusterServers.filter((asked) => !places.some(({ server }) => server === asked))
    if (asksCluster) return askClusterFirst(pid, others, first.server)
    // A container without the cluster's name servers was connected to its networks after it was created.
    if (clusterServers.length === 0) return redirectNames(pid, first)
    return others.length > 0 ? redirectServers(pid, others, first.server) : restoreNames(pid)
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
