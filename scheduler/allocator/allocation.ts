import * as Result from "effect/Result"
import type { Endpoint } from "../../core/model/endpoint.ts"
import {
  type ContainerAttachment,
  type Network,
  type NetworkAttachment,
  predefinedNetworks,
} from "../../core/model/network.ts"
import type { Service } from "../../core/model/service.ts"
import type { Task } from "../../core/model/task.ts"

import { type Reader, specOf } from "../../core/store/reader.ts"
import { endpointOf } from "../tasks.ts"
import { formatSubnet, parseIpv4 } from "./address-space.ts"
import { isOverlay, Networks } from "./networks.ts"
import { PortPool } from "./port-pool.ts"
import { isIngressPort, portCode, publishesThroughIngress } from "./ports.ts"

type VirtualIps = NonNullable<Endpoint["VirtualIPs"]>

/**
 * The addresses and ports that are allocated to networks, services and tasks. The allocator's loops share this state,
 * which is built from the stored objects and updated as they change.
 */
export class Allocation {
  readonly networks = new Networks()
  readonly #ports = new PortPool()
  readonly #endpoints = new Map<string, Endpoint>()
  /** The addresses of each task, node and attached container, by its ID. */
  readonly #attachments = new Map<string, ReadonlyArray<NetworkAttachment>>()
  /**
   * The networks in which a node could not get its own address, until a task or service frees one. Each maps to the
   * service versions whose tasks were rejected for that reason. New tasks of those versions do not get the last free
   * address, or they would be rejected in turn, without end. Other versions do, since they may run on a node that
   * already has its address.
   */
  readonly #exhausted = new Map<string, Set<string>>()
  /**
   * A counter that grows when a network or a waiting service gets its allocation, or when something is freed. Failed
   * allocations are retried after it changes.
   */
  generation = 0

  claimNetwork(network: Network): void {
    if (network.Allocation) this.networks.claim(network.ID, network.Allocation)
  }

  claimService({ ID, Endpoint }: Service): void {
    this.#endpoints.set(ID, Endpoint)
    this.#ports.claim(ID, Endpoint.Ports ?? [])
    for (const { NetworkID, Addr } of Endpoint.VirtualIPs ?? []) this.#claim(NetworkID, Addr)
  }

  /** Claims the addresses that a task or a node already has. */
  claimAttachments(id: string, attachments: ReadonlyArray<NetworkAttachment> = []): void {
    if (attachments.length === 0) return
    this.#attachments.set(id, attachments)
    for (const { NetworkID, Addresses } of attachments) for (const a of Addresses) this.#claim(NetworkID, a)
  }

  releaseNetwork(id: string): void {
    this.networks.release(id)
    this.#exhausted.delete(id)
    this.generation++
  }

  releaseService(id: string): void {
    const current = this.#endpoints.get(id)
    if (!current) return
    this.#endpoints.delete(id)
    this.#ports.release(id, current.Ports ?? [])
    for (const { NetworkID, Addr } of current.VirtualIPs ?? []) {
      this.#release(NetworkID, Addr)
      this.#exhausted.delete(NetworkID)
    }
    this.generation++
  }

  releaseAttachments(id: string): void {
    for (const { NetworkID } of this.#attachments.get(id) ?? []) this.#exhausted.delete(NetworkID)
    this.#forget(id)
  }

  /** Frees the addresses of a task that was rejected because its node could not get an address in this network. */
  releaseRejected(task: Task, networkId: string): void {
    this.#exhausted.set(networkId, (this.#exhausted.get(networkId) ?? new Set<string>()).add(versionOf(task)))
    this.#forget(task.ID)
  }

  #isFullFor(task: Task, networkId: string): boolean {
    const free = this.networks.space(networkId)?.free
    return free === 0 || (free === 1 && this.#exhausted.get(networkId)?.has(versionOf(task)) === true)
  }

  #forget(id: string): void {
    this.#detach(this.#attachments.get(id) ?? [])
    this.#attachments.delete(id)
  }

  /** Allocates a service's endpoint. Undefined, with nothing changed, if part of it is not available yet. */
  endpoint(reader: Reader, service: Service): Endpoint | undefined {
    const current = this.#endpoints.get(service.ID) ?? {}
    const spec = service.Spec.EndpointSpec
    const found = networksOf(reader, service.Spec.TaskTemplate.Networks, service, publishesThroughIngress(spec))
    if (
      Result.isFailure(found) ||
      !found.success.every((network) => !isOverlay(network) || this.networks.space(network.ID))
    )
      return undefined
    const networks = found.success
    const virtualIps = spec?.Mode === "dnsrr" ? [] : this.#virtualIps(networks, current.VirtualIPs ?? [])
    const ports = virtualIps && this.#ports.allocate(service.ID, spec?.Ports ?? [], current.Ports ?? [])
    if (!virtualIps || !ports) {
      for (const vip of virtualIps ?? [])
        if (!isAmong(current.VirtualIPs ?? [], vip.NetworkID)) this.#release(vip.NetworkID, vip.Addr)
      return undefined
    }
    for (const vip of current.VirtualIPs ?? [])
      if (!isAmong(virtualIps, vip.NetworkID)) this.#release(vip.NetworkID, vip.Addr)
    // A service with nothing to allocate gets an empty endpoint, without even its mode.
    const isUsed = networks.length > 0 || ports.length > 0
    const endpoint = {
      ...(spec && isUsed ? { Spec: { ...spec, Mode: spec.Mode ?? "vip" } } : {}),
      ...(ports.length > 0 ? { Ports: ports } : {}),
      ...(virtualIps.length > 0 ? { VirtualIPs: virtualIps } : {}),
    }
    this.#endpoints.set(service.ID, endpoint)
    return endpoint
  }

  /** Frees the ports that a service's spec no longer names. */
  releaseFormerPorts({ ID, Spec }: Service): void {
    const named = new Set(Spec.EndpointSpec?.Ports?.filter(isIngressPort).map(portCode))
    const former = this.#endpoints.get(ID)?.Spec?.Ports?.filter((port) => !named.has(portCode(port)))
    this.#ports.release(ID, former ?? [])
  }

  /** Allocates a new task's addresses, one on each of its networks. Undefined if they are not available yet. */
  attachments(reader: Reader, task: Task, service: Service): ReadonlyArray<NetworkAttachment> | undefined {
    if (!this.#endpoints.has(service.ID)) return undefined
    const ingress = publishesThroughIngress(endpointOf(reader, task))
    const networks = networksOf(reader, specOf(reader, task)?.Networks, service, ingress)
    if (Result.isFailure(networks)) return undefined
    const attachments: Array<NetworkAttachment> = []
    for (const network of networks.success) {
      const address = this.#isFullFor(task, network.ID) ? undefined : this.#take(network)
      if (address === undefined) {
        for (const { NetworkID, Addresses } of attachments) this.#release(NetworkID, Addresses[0])
        return undefined
      }
      attachments.push({ NetworkID: network.ID, Addresses: this.#withIpv6(network, address) })
    }
    if (attachments.length > 0) this.#attachments.set(task.ID, attachments)
    return attachments
  }

  /** Allocates the address of a standalone container on its network. Undefined if that is not available yet. */
  container(reader: Reader, attachment: ContainerAttachment): ReadonlyArray<NetworkAttachment> | undefined {
    const { ID, Requested, NetworksAttachments } = attachment
    const network = reader.get("networks", NetworksAttachments[0]?.NetworkID ?? "")
    const address = network && this.#take(network, addressOf(Requested))
    if (!network || !address) return undefined
    const attachments = [{ NetworkID: network.ID, Addresses: this.#withIpv6(network, address) }]
    this.#attachments.set(ID, attachments)
    return attachments
  }

  /**
   * Allocates a node's own address on each of these networks, keeps those that it has on them, and frees those on other
   * networks. A network without a free address is left out.
   */
  nodeAttachments(nodeId: string, networks: ReadonlyArray<Network>): ReadonlyArray<NetworkAttachment> {
    const current = this.#attachments.get(nodeId) ?? []
    const given = networks.flatMap((network): ReadonlyArray<NetworkAttachment> => {
      const kept = current.find(({ NetworkID }) => NetworkID === network.ID)
      const address = kept ? undefined : this.#take(network)
      return kept ? [kept] : address ? [{ NetworkID: network.ID, Addresses: this.#withIpv6(network, address) }] : []
    })
    this.#detach(current.filter((one) => !given.includes(one)))
    this.#attachments.set(nodeId, given)
    return given
  }

  /** Why a task or its service cannot get its addresses and ports. Docker Swarm gives no reason for such tasks. */
  pendingReason(reader: Reader, task: Task, service: Service): string {
    const ingress = publishesThroughIngress(endpointOf(reader, task))
    const networks = networksOf(reader, specOf(reader, task)?.Networks, service, ingress)
    if (Result.isFailure(networks)) return networks.failure
    for (const { ID, Spec } of networks.success.filter(isOverlay)) {
      const space = this.networks.space(ID)
      if (!space)
        return `network ${Spec.Name} has no subnet: the requested one overlaps another, or the address pool is exhausted`
      if (this.#isFullFor(task, ID)) return `network ${Spec.Name} has no free address in ${formatSubnet(space.subnet)}`
    }
    return "a published port of its service is in use, or no port is free"
  }

  /**
   * Allocates a virtual IP on each network, and keeps those that the service has. Undefined if one is not available.
   */
  #virtualIps(networks: ReadonlyArray<Network>, current: VirtualIps): VirtualIps | undefined {
    const given: Array<VirtualIps[number]> = []
    for (const network of networks) {
      const kept = current.find((vip) => vip.NetworkID === network.ID)
      const address = kept?.Addr ?? this.#take(network)
      if (address === undefined) {
        for (const vip of given) if (!isAmong(current, vip.NetworkID)) this.#release(vip.NetworkID, vip.Addr)
        return undefined
      }
      given.push({ NetworkID: network.ID, ...(address !== "" && { Addr: address }) })
    }
    return given
  }

  #detach(attachments: ReadonlyArray<NetworkAttachment>): void {
    for (const { NetworkID, Addresses } of attachments) for (const one of Addresses) this.#release(NetworkID, one)
    if (attachments.length > 0) this.generation++
  }

  /**
   * An attachment's list of addresses: the given IPv4 address, and the matching IPv6 address if the network has one.
   */
  #withIpv6({ ID }: Network, text: string): ReadonlyArray<string> {
    const address = addressOf(text)
    return address === undefined ? [] : [text, ...(this.networks.space(ID)?.formatIpv6(address) ?? [])]
  }

  /**
   * Allocates an address in an overlay network, or returns undefined if none is left. Returns "" for other drivers,
   * which allocate on each host.
   */
  #take(network: Network, requested?: number): string | undefined {
    if (!isOverlay(network)) return ""
    const space = this.networks.space(network.ID)
    const address = space?.take(requested, this.networks.hosts.hasAddress)
    return address === undefined ? undefined : space?.format(address)
  }

  #claim(networkId: string, text: string | undefined): void {
    const address = addressOf(text)
    if (address !== undefined) this.networks.space(networkId)?.claim(address)
  }

  #release(networkId: string, text: string | undefined): void {
    const address = addressOf(text)
    if (address !== undefined) this.networks.space(networkId)?.release(address)
  }
}

const addressOf = (text = ""): number | undefined => parseIpv4(text.split("/")[0] ?? "")

const isAmong = (vips: VirtualIps, networkId: string): boolean => vips.some((vip) => vip.NetworkID === networkId)

/**
 * The networks of a service or task, ingress first, without the predefined ones that every engine has. Fails with the
 * reason if one does not exist. The task then waits, because without that network it would end up on the default one,
 * beside other containers.
 */
function networksOf(
  reader: Reader,
  ofTemplate: Service["Spec"]["TaskTemplate"]["Networks"],
  service: Service,
  ingress: boolean,
): Result.Result<ReadonlyArray<Network>, string> {
  const networks = new Map<string, Network>()
  if (ingress) {
    const network = ingressNetwork(reader)
    if (!network) return Result.fail("there is no ingress network")
    networks.set(network.ID, network)
  }
  const attached = ofTemplate?.length ? ofTemplate : (service.Spec.Networks ?? [])
  for (const { Target = "" } of attached) {
    if (predefinedNetworks.includes(Target)) continue
    const network = reader.get("networks", Target)
    if (!network) return Result.fail(`network ${Target} not found`)
    networks.set(network.ID, network)
  }
  return Result.succeed([...networks.values()])
}

/** The ingress network. It is looked up by its default name first, but may have any. */
export function ingressNetwork(reader: Reader): Network | undefined {
  const usual = reader.find("networks", "name", "ingress").find((network) => network.Spec.Ingress)
  if (usual) return usual
  for (const network of reader.all("networks")) if (network.Spec.Ingress) return network
  return undefined
}

const versionOf = ({ ServiceID, SpecVersion }: Task): string => `${ServiceID} ${SpecVersion.Index}`
