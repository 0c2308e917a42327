import * as Effect from "effect/Effect"
import type { HostState } from "../host/state.ts"
import { NameService } from "../names/name-service.ts"
import type { AttachedContainer, CreatedContainer } from "../names/names.ts"
import type { NamedNetwork, NameServerMessage } from "../names/protocol.ts"
import { noChanges, type RecordChanges } from "../record.ts"
import type { AppliedRecord, NetworkView } from "../view.ts"
import { nameServerOf } from "./container-names.ts"
import { mtuOf } from "./data-path.ts"
import type { NetworkDriverOptions } from "./driver.ts"
import { ownPeer } from "./wanted-host.ts"

/** The networks of this host, as far as the name server depends on them. */
export interface ServedBridges {
  /** The engine's bridges that containers are on, by network ID. */
  readonly bridges: ReadonlyMap<string, string>
  /** Networks that no container here needs any more. */
  readonly unused: ReadonlySet<string>
  readonly devices: HostState["devices"]
}

/** Sends the driver's records and containers to this host's name server. */
export class HostNames {
  readonly service: NameService
  readonly #view: NetworkView
  readonly #options: NetworkDriverOptions
  /** The containers that have their rules, by ID. */
  readonly #containers = new Map<string, AttachedContainer>()
  /** The containers of tasks that do not have their rules yet, by ID. */
  readonly #created = new Map<string, CreatedContainer>()
  /** The virtual IPs that containers have no rules for yet, each with a promise that resolves when they do. */
  readonly #pending = new Map<string, Promise<void>>()

  constructor(view: NetworkView, options: NetworkDriverOptions) {
    this.#view = view
    this.#options = options
    this.service = new NameService({ dataDir: options.dataDir, warn: options.warn, snapshot: () => this.#snapshot() })
  }

  /**
   * Sends record changes to the name server. `ruled` resolves when containers have the rules for them. Until then,
   * lookups of new virtual IPs wait.
   */
  apply(changes: RecordChanges, complete: boolean, applied: ReadonlyArray<AppliedRecord>, ruled: Promise<void>): void {
    const fresh = applied.flatMap(({ before, after }) => {
      if (after?.kind !== "service" || after.virtualIp === undefined) return []
      return before?.kind === "service" && before.virtualIp === after.virtualIp ? [] : [after.virtualIp]
    })
    for (const virtualIp of fresh) this.#pending.set(virtualIp, ruled)
    if (fresh.length > 0) this.service.send(this.#pendingMessage())
    this.service.send({ type: "records", changes, complete })
    if (fresh.length === 0) return
    void ruled.then(() => {
      for (const virtualIp of fresh) if (this.#pending.get(virtualIp) === ruled) this.#pending.delete(virtualIp)
      this.service.send(this.#pendingMessage())
    })
  }

  /**
   * Starts the server when the node is put on a network, because that takes longer than a container's start. A node is
   * put on the ingress network as it joins.
   */
  startEarly(applied: ReadonlyArray<AppliedRecord>): Effect.Effect<void> {
    const isNeeded = applied.some(({ after }) => {
      const isOwn = after?.kind === "peer" && after === ownPeer(this.#view, this.#options.nodeId, after.networkId)
      const network = isOwn ? this.#view.network(after.networkId) : undefined
      return network !== undefined && nameServerOf(network) !== undefined
    })
    return isNeeded ? this.service.start : Effect.void
  }

  created(container: CreatedContainer): void {
    // A container that has started may still be reported as created, from a list that is older than its start.
    if (this.#containers.has(container.id)) return
    this.#created.set(container.id, container)
    this.service.send({ type: "created", container })
  }

  /** The ID of a created container's task. Undefined once the container has its rules. */
  createdFor(containerId: string): string | undefined {
    return this.#created.get(containerId)?.taskId
  }

  /** Called when a container has the rules of its virtual IPs. */
  started(container: AttachedContainer): void {
    this.#created.delete(container.id)
    this.#containers.set(container.id, container)
    this.service.send({ type: "container", container })
  }

  stopped(id: string): void {
    const wasCreated = this.#created.delete(id)
    if (this.#containers.delete(id) || wasCreated) this.service.send({ type: "container-gone", id })
  }

  /** Makes the name server answer on the networks that containers of this host are on. */
  serve({ bridges, unused, devices }: ServedBridges): Effect.Effect<void> {
    const isOn = (id: string): boolean => ownPeer(this.#view, this.#options.nodeId, id) !== undefined
    const networks = [...bridges].flatMap(([id, bridge]): ReadonlyArray<NamedNetwork> => {
      const network = isOn(id) ? this.#view.network(id) : undefined
      const server = network && nameServerOf(network)
      const [, length] = network?.Allocation?.IPAM.Config?.[0]?.Subnet?.split("/") ?? []
      if (!server || !length || !devices.has(bridge)) return []
      return [{ id, bridge, address: `${server}/${length}`, mtu: mtuOf(network) }]
    })
    return Effect.suspend(() =>
      this.service.serve(networks, ({ id, bridge }) => isOn(id) && !unused.has(id) && devices.has(bridge)),
    )
  }

  #pendingMessage(): NameServerMessage {
    return { type: "pending", virtualIps: [...this.#pending.keys()] }
  }

  #snapshot(): ReadonlyArray<NameServerMessage> {
    const { nodeId, nameServers } = this.#options
    return [
      { type: "settings", nodeId, nameServers },
      this.#pendingMessage(),
      { type: "records", changes: { ...noChanges, put: [...this.#view.records.values()] }, complete: true },
      { type: "unreachable", nodes: [...this.#view.unreachable] },
      ...[...this.#created.values()].map((container) => ({ type: "created" as const, container })),
      ...[...this.#containers.values()].map((container) => ({ type: "container" as const, container })),
    ]
  }
}
