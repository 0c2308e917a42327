import { always, bool, listOf, pointer, struct, type TypeOf, text, texts } from "../go/json/types.ts"
import type { Driver, Meta } from "./common.ts"

export const IpamConfig = struct("network.IPAMConfig", {
  Subnet: text,
  IPRange: text,
  Gateway: text,
  AuxiliaryAddresses: texts,
})
export interface IpamConfig extends TypeOf<typeof IpamConfig> {}

export const Ipam = struct("network.IPAM", { Driver: text, Options: texts, Config: listOf(IpamConfig) })
export interface Ipam extends TypeOf<typeof Ipam> {}

/** The body of POST /networks/create. */
export const NetworkCreate = struct("network.CreateRequest", {
  Name: always(text),
  CheckDuplicate: pointer(bool),
  Driver: text,
  Scope: text,
  EnableIPv4: pointer(bool),
  EnableIPv6: pointer(bool),
  IPAM: pointer(Ipam),
  Internal: bool,
  Attachable: bool,
  Ingress: bool,
  ConfigOnly: bool,
  ConfigFrom: pointer(struct("network.ConfigReference", { Network: text })),
  Options: texts,
  Labels: texts,
})
export interface NetworkCreate extends TypeOf<typeof NetworkCreate> {}

/** The predefined networks of every engine. Services may use only the `serviceNetworks` among them. */
export const predefinedNetworks: ReadonlyArray<string> = ["bridge", "host", "none"]

/** The predefined networks that services may use. */
export const serviceNetworks: ReadonlyArray<string> = ["bridge", "host"]

/** A network's allocation: subnets and the VXLAN ID. */
export interface NetworkAllocation {
  readonly IPAM: Ipam
  readonly VNI: number
  /** The MTU inside containers, if the network has the option. Networks from before 0.4.0 lack it, and keep their MTU. */
  readonly MTU?: number
}

/** A swarm-scoped network. Local ones are kept by the engines. */
export interface Network extends Meta {
  readonly Spec: NetworkCreate
  readonly Allocation?: NetworkAllocation
  readonly DriverState?: Driver
}

/** A task's or node's attachment to a network. Addresses are in CIDR form; none if each host assigns its own. */
export const NetworkAttachment = struct("swarm.NetworkAttachment", {
  NetworkID: always(text),
  Addresses: always(listOf(text)),
})
export interface NetworkAttachment extends TypeOf<typeof NetworkAttachment> {}

/**
 * A standalone container on an attachable network (in swarmkit, a task with a NetworkAttachmentSpec). The record lasts
 * as long as the node reports the container.
 */
export interface ContainerAttachment extends Meta {
  readonly NodeID: string
  /** The container's name first, then its aliases on the network. */
  readonly Names: ReadonlyArray<string>
  /** The IPv4 address that the container asks for, if any. */
  readonly Requested?: string
  /** The container's one attachment, which has no addresses until it is allocated. */
  readonly NetworksAttachments: ReadonlyArray<NetworkAttachment>
}

/** Drivers whose networks belong to one engine, unless they are created with the scope "swarm". */
export const localDrivers: ReadonlyArray<string> = ["bridge", "host", "ipvlan", "macvlan", "null"]
