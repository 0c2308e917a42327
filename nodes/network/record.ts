import type { Network } from "../../core/model/network.ts"
import type { EncodedState } from "./endpoint-state.ts"

/**
 * A node's information about its networks, as flat keyed records so that updates are incremental. Real and simulated
 * networks use the same records.
 */
export type NetworkRecord = AttachedNetwork | Peer | ServiceRecord | Endpoint

/** The record with the network's own settings. */
export interface AttachedNetwork {
  readonly kind: "network"
  readonly networkId: string
  readonly network: Network
}

/** The usual UDP port of the data path (IANA). */
export const vxlanPort = 4789

/** The engine label with a node's own choice of its data path: "tunnel", through the links between nodes, or "vxlan". */
export const dataPathLabel = "drydock.data-path"

export { dataPathAddrLabel } from "../../core/model/host-addresses.ts"

/** The engine label of nodes whose tasks take connections to published ports from any source port: "any". */
export const sourcePortsLabel = "drydock.source-ports"

/** A node that is on the network. */
export interface Peer {
  readonly kind: "peer"
  readonly networkId: string
  readonly nodeId: string
  /** The node's own address in the network, in CIDR form. */
  readonly address: string
  /** The node's IPv6 address, if the network has IPv6. */
  readonly address6?: string
  /** The IP address at which other nodes reach the node. */
  readonly dataPathAddr: string
  /** The UDP port of VXLAN, where it is not the usual one. */
  readonly dataPathPort?: number
  /** Whether the node's frames travel through the links between nodes instead of VXLAN. */
  readonly isTunnelled?: boolean
  /**
   * Whether the node's tasks tell connections apart by the node that forwarded them, so nodes need not divide the
   * source ports.
   */
  readonly takesAnySourcePort?: boolean
}

/** A service with a place on the network. */
export interface ServiceRecord {
  readonly kind: "service"
  readonly networkId: string
  readonly serviceId: string
  /** The service's name, then its aliases. */
  readonly names: ReadonlyArray<string>
  /** The service's virtual IP, without a prefix length. Absent with `endpoint_mode: dnsrr`. */
  readonly virtualIp?: string
  /**
   * Set if the service's tasks resolve its names to their own addresses, as under Compose, and so can listen on them.
   */
  readonly resolvesToSelf?: true
  /** Set if the service belongs to a project, so that its names exist even while it has no task. */
  readonly keepsNames?: true
  /**
   * Whether nodes with a task on this network may attach containers to it. Only set on the networks of the service's
   * project.
   */
  readonly opensNetwork?: boolean
  /** Ports published through the routing mesh; on the ingress network only. */
  readonly ports?: ReadonlyArray<PublishedPort>
}

export interface PublishedPort {
  readonly protocol: "tcp" | "udp"
  readonly publishedPort: number
  readonly targetPort: number
}

/** The attachment of a task, or of a standalone container, which has no service. */
export interface Endpoint extends EncodedState {
  readonly kind: "endpoint"
  readonly networkId: string
  readonly taskId: string
  readonly serviceId: string
  readonly nodeId: string
  /** The IPv4 address, without a prefix length. It is "" for a container on its host's network. */
  readonly address: string
  /** The IPv6 address, without a prefix length. Absent if the network has no IPv6 subnet. */
  readonly address6?: string
  /** The container's name, then its aliases. */
  readonly names: ReadonlyArray<string>
  /**
   * Set if the task's node is down, and its replacement writes its data elsewhere. Other nodes reset their connections
   * to it. This is independent of its state.
   */
  readonly isCutOff?: true
  /**
   * On the ingress network: the ports of the task's own version of its service. A published port is 0 if the cluster
   * chose it. If this is absent, the task has the ports of the service's record.
   */
  readonly ports?: ReadonlyArray<PublishedPort>
}

/** Changes of the networks that a node is on. They are applied in this order. */
export interface RecordChanges {
  /** IDs of networks that the node is not on any more. */
  readonly leave: ReadonlyArray<string>
  /** Keys of records that are gone. */
  readonly drop: ReadonlyArray<string>
  readonly put: ReadonlyArray<NetworkRecord>
}

export const noChanges: RecordChanges = { leave: [], drop: [], put: [] }

/** Merges consecutive changes into one. Returns undefined if there are none. */
export function joined(changes: ReadonlyArray<RecordChanges>): RecordChanges | undefined {
  if (changes.length < 2) return changes[0]
  const leave = new Set<string>()
  const drop = new Set<string>()
  const put = new Map<string, NetworkRecord>()
  for (const change of changes) {
    for (const id of change.leave) {
      leave.add(id)
      for (const [key, { networkId }] of put) if (networkId === id) put.delete(key)
    }
    for (const key of change.drop) {
      put.delete(key)
      drop.add(key)
    }
    for (const record of change.put) put.set(keyOf(record), record)
  }
  return { leave: [...leave], drop: [...drop], put: [...put.values()] }
}

export function isSameRecord(a: NetworkRecord | undefined, b: NetworkRecord | undefined): boolean {
  if (a === b || a === undefined || b === undefined) return a === b
  // A change of `isActive` is by far the most frequent one, and is found without encoding the records.
  if (a.kind === "endpoint" && b.kind === "endpoint" && a.isActive !== b.isActive) return false
  if (!("ports" in a || "ports" in b)) return JSON.stringify(a) === JSON.stringify(b)
  // A list of ports may be long, and is cheaper to compare than to encode.
  const rest = (record: NetworkRecord): string => JSON.stringify({ ...record, ports: undefined })
  return "ports" in a && "ports" in b && rest(a) === rest(b) && arePortsEqual(a.ports, b.ports)
}

export function arePortsEqual(a: ReadonlyArray<PublishedPort> = [], b: ReadonlyArray<PublishedPort> = []): boolean {
  const isInBoth = ({ protocol, publishedPort, targetPort }: PublishedPort, at: number): boolean => {
    const other = b[at]
    return other?.protocol === protocol && other.publishedPort === publishedPort && other.targetPort === targetPort
  }
  return a === b || (a.length === b.length && a.every(isInBoth))
}

/** Returns a record's key, whose second word is the network's ID. */
export function keyOf(record: NetworkRecord): string {
  switch (record.kind) {
    case "network":
      return `network ${record.networkId}`
    case "peer":
      return `peer ${record.networkId} ${record.nodeId}`
    case "service":
      return `service ${record.networkId} ${record.serviceId}`
    case "endpoint":
      return `endpoint ${record.networkId} ${record.taskId}`
  }
}
