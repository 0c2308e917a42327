import { newHexId, newId } from "../../../../core/id.ts"
import { type Instant, seconds } from "../../../../core/instant.ts"
import { macOf } from "../../../../core/ip.ts"
import type { Random } from "../../../../core/random.ts"
import type { ContainerNetwork } from "../../../../nodes/engine/engine.ts"
import type { NetworkView } from "../../../../nodes/network/view.ts"
import {
  type AttachmentRequest,
  attachTimedOut,
  type RefusedAttachment,
} from "../../../../nodes/protocol/dispatcher.ts"
import { hostnameOf, isUp, type SimulatedContainer } from "../containers/container.ts"
import type { Containers } from "../containers/containers.ts"
import type { ReplyOrError } from "../engine-request.ts"
import type { Outbox } from "../outbox.ts"
import { missingNetwork } from "./endpoints.ts"
import type { EndpointAddress } from "./networks.ts"

/** How long the managers may take to give a container its address. Swarm has the same limit. */
const timeout_ms = seconds(20)

/**
 * New records of networks from the node's agent. `complete` means that the agent has sent all of them, because a
 * session has begun.
 */
export interface OverlayNews {
  readonly complete?: boolean
  readonly refused?: ReadonlyArray<RefusedAttachment>
}

/** A container's addresses on overlay networks, by the name or ID with which it asks for the network. */
export type OverlayAddresses = ReadonlyMap<string, EndpointAddress>

/** A container's overlay addresses, or why it does not get them, in Docker's words. */
export type Attached = OverlayAddresses | string

interface EngineParts {
  readonly random: Random
  readonly containers: Containers
  readonly outbox: Outbox
  /** What the node knows of its networks. Undefined outside a swarm. */
  readonly view: () => NetworkView | undefined
  readonly now: () => Instant
  readonly wakeAt: (at: Instant) => void
}

interface Pending {
  readonly request: AttachmentRequest
  refusal?: RefusedAttachment
}

/**
 * Standalone containers on the cluster's overlay networks. As beside a real engine, the agent asks the leader for their
 * addresses, and finds them among the records of its networks. A container frees its addresses when it exits.
 */
export class OverlayAttachments {
  readonly #engine: EngineParts
  /** The requests of containers that are being started or connected, by ID. */
  readonly #pending = new Map<string, Pending>()
  /** The list last reported to the agent, as JSON. Undefined while there is no need to keep it up to date. */
  #reported: string | undefined

  constructor(engine: EngineParts, restored: ReadonlyArray<SimulatedContainer>) {
    this.#engine = engine
    if (restored.some((container) => overlaysOf(container).length > 0)) this.#reported = ""
  }

  /**
   * Asks for the addresses that a container lacks on these networks, and calls `proceed` with the managers' answer.
   * The result is polled after each step, until it gives an outcome.
   */
  attach(
    container: SimulatedContainer,
    networks: ReadonlyArray<ContainerNetwork>,
    proceed: (attached: Attached) => ReplyOrError,
  ): () => ReplyOrError | undefined {
    const { random, now, wakeAt } = this.#engine
    const addresses = new Map<string, EndpointAddress>()
    const asked: Array<Pending> = []
    for (const { name, aliases, addresses: fixed } of networks) {
      const held = heldBy(container).find((address) => isOnNetwork(address, name))
      const request = { network: name, names: namesOf(container, aliases), ...(fixed[0] && { address: fixed[0] }) }
      if (held) addresses.set(name, held)
      else asked.push({ request: { id: newId(random), ...request } })
    }
    for (const pending of asked) this.#pending.set(pending.request.id, pending)
    const deadline = now() + timeout_ms
    wakeAt(deadline)
    this.#reported ??= ""

    const answer = (): Attached | undefined => {
      const error = asked.map((pending) => this.#errorOf(pending)).find((found) => found !== undefined)
      if (error !== undefined) return error
      for (const { request } of asked) {
        const address = addresses.get(request.network) ?? this.#granted(request)
        if (address === undefined) return now() < deadline ? undefined : attachTimedOut
        addresses.set(request.network, address)
      }
      return addresses
    }
    return () => {
      const attached = answer()
      if (attached === undefined) return undefined
      for (const { request } of asked) this.#pending.delete(request.id)
      return proceed(attached)
    }
  }

  receive({ complete, refused = [] }: OverlayNews): void {
    if (complete) this.#reported = ""
    for (const refusal of refused) {
      const pending = this.#pending.get(refusal.id)
      if (pending) pending.refusal = refusal
    }
  }

  /** Reports to the agent all addresses that standalone containers need, if those have changed. */
  report(): void {
    if (this.#reported === undefined) return
    const { containers, outbox } = this.#engine
    const pending = [...this.#pending.values()].map(({ request }) => request)
    const requests = [...containers.list().flatMap(requestsOf), ...pending]
    const json = JSON.stringify(requests)
    if (json !== this.#reported) outbox.emitAttachments(requests)
    this.#reported = json
  }

  #errorOf({ request: { network }, refusal }: Pending): string | undefined {
    if (this.#engine.view() === undefined || refusal?.status === 404) return missingNetwork(network)
    return refusal && `Could not attach to network ${network}: ${refusal.message}`
  }

  #granted({ id }: AttachmentRequest): EndpointAddress | undefined {
    const view = this.#engine.view()
    const [endpoint] = view?.networks.flatMap((networkId) => view.endpointOf(networkId, id) ?? []) ?? []
    const network = endpoint && view?.network(endpoint.networkId)
    if (!endpoint || !network) return undefined
    const subnet = network.Allocation?.IPAM.Config?.find(({ Subnet }) => !Subnet?.includes(":"))?.Subnet ?? ""
    return {
      Network: network.Spec.Name,
      NetworkID: network.ID,
      EndpointID: newHexId(this.#engine.random),
      Gateway: "",
      IPAddress: endpoint.address,
      IPPrefixLen: Number(subnet.split("/")[1] ?? 24),
      MacAddress: macOf(endpoint.address),
      AttachmentID: id,
    }
  }
}

export const isOnNetwork = ({ Network, NetworkID }: EndpointAddress, nameOrId: string): boolean =>
  Network === nameOrId || NetworkID === nameOrId

/** The addresses on overlay networks with which a standalone container runs, or ran last. */
export const overlaysOf = ({ State }: SimulatedContainer): ReadonlyArray<EndpointAddress> =>
  State.Addresses?.filter(({ AttachmentID }) => AttachmentID !== undefined) ?? []

/** The overlay addresses that a container holds. It keeps them while its restart policy starts it again. */
const heldBy = (container: SimulatedContainer): ReadonlyArray<EndpointAddress> =>
  isUp(container.State) || container.State.Status === "restarting" ? overlaysOf(container) : []

const namesOf = (container: SimulatedContainer, aliases: ReadonlyArray<string>): ReadonlyArray<string> => [
  ...new Set([container.Name, ...aliases, container.Id.slice(0, 12), hostnameOf(container)]),
]

const requestsOf = (container: SimulatedContainer): ReadonlyArray<AttachmentRequest> =>
  heldBy(container).map((held) => ({
    id: held.AttachmentID ?? "",
    network: held.NetworkID,
    names: namesOf(container, container.Request.networks?.find(({ name }) => isOnNetwork(held, name))?.aliases ?? []),
    address: held.IPAddress,
  }))
