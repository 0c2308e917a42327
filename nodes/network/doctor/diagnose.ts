import { mtuOption, vxlanOverhead_bytes } from "../../../core/model/network-mtu.ts"
import { missingNatAdvice } from "../host/engine-nat.ts"

/** One node's report on a network. */
export interface NetworkReport {
  /** What the node's host lacks for networks that span hosts. */
  readonly missing?: string
  /** The address, port and MTU of the node's VXLAN device. Absent while the node has no container on the network. */
  readonly device?: { readonly local: string; readonly port: number; readonly mtu: number }
  readonly peers: ReadonlyArray<PeerReport>
  /**
   * Whether the node's DNS server responds on the network. Absent without a VXLAN device, on the ingress network, and
   * if the subnet collides.
   */
  readonly hasNames?: boolean
  /** Whether the engine's rule for outside access is missing. */
  readonly lacksNat?: boolean
  /** The host's other interfaces that have routes into the network's subnet. */
  readonly conflicts: ReadonlyArray<string>
  /** The addresses of nodes that are in the network's subnet. */
  readonly nodeAddresses?: ReadonlyArray<string>
  /** The addresses of the node's host and containers on the network. */
  readonly addresses?: ReadonlyArray<string>
  /**
   * On the ingress network: the IDs of the nodes whose tasks get only small packets from this node's published ports.
   */
  readonly losesFullPacketsTo?: ReadonlyArray<string>
  /** Like `losesFullPacketsTo`, for the nodes whose tasks get no small packets either. */
  readonly losesAllPacketsTo?: ReadonlyArray<string>
}

export interface PeerReport {
  readonly nodeId: string
  readonly dataPathAddr: string
  readonly isTunnelled: boolean
  /** The size of the largest packet that arrived from the peer, or 0 if none did. */
  readonly received_bytes: number
}

export interface ExaminedNode {
  readonly nodeId: string
  readonly name: string
  /** The node's report. Absent if the node did not respond. */
  readonly report?: NetworkReport
}

interface Pair {
  readonly from: ExaminedNode
  readonly to: ExaminedNode
  readonly peer: PeerReport
  readonly mtu: number
  readonly port: number
}

/** What is wrong with a network, one sentence for each cause. */
export function diagnose(nodes: ReadonlyArray<ExaminedNode>): ReadonlyArray<string> {
  const own = nodes.flatMap(({ name, report }): ReadonlyArray<string> => {
    if (report === undefined)
      return [`${name} does not answer: its daemon is not running, or the leader cannot reach it`]
    if (report.missing !== undefined) return [`overlay networks do not reach ${name}: it lacks ${report.missing}`]
    return [
      ...(report.hasNames === false
        ? [`service discovery fails on ${name}: its DNS server does not respond; see its daemon's log`]
        : []),
      ...(report.lacksNat ? [`containers on ${name} ${missingNatAdvice}`] : []),
      ...report.conflicts.map(
        (device) =>
          `the network's subnet is also that of ${device} on ${name}: create the network with another --subnet`,
      ),
    ]
  })
  const connected = nodes.filter(({ report }) => report?.device !== undefined)
  const pairs = connected.flatMap(
    (to): ReadonlyArray<Pair> =>
      connected.flatMap((from) => {
        const peer = to.report?.peers.find(({ nodeId }) => nodeId === from.nodeId)
        const device = from.report?.device
        return from === to || !peer || !device ? [] : [{ from, to, peer, mtu: device.mtu, port: device.port }]
      }),
  )
  const unknown = connected.flatMap((to) =>
    connected
      .filter((from) => from !== to && !to.report?.peers.some(({ nodeId }) => nodeId === from.nodeId))
      .map((from) => `${to.name} does not know that ${from.name} is on the network: it has not been notified yet`),
  )
  return [
    ...own,
    ...unknown,
    ...hiddenNodes(nodes),
    ...twice(nodes),
    ...blocked(pairs),
    ...cut(pairs),
    ...cutPorts(nodes),
    ...blockedPorts(connected, pairs),
  ]
}

function hiddenNodes(nodes: ReadonlyArray<ExaminedNode>): ReadonlyArray<string> {
  const [first, ...others] = new Set(nodes.flatMap(({ report }) => report?.nodeAddresses ?? []))
  if (first === undefined) return []
  const more = others.length > 0 ? ` (and ${others.length} more)` : ""
  return [
    `the network's subnet contains ${first}, the address of a node${more}: create the network with another --subnet`,
  ]
}

/** Reports addresses that are in use more than once. */
function twice(nodes: ReadonlyArray<ExaminedNode>): ReadonlyArray<string> {
  const places = new Map<string, Array<string>>()
  for (const { name, report } of nodes)
    for (const address of report?.addresses ?? []) places.set(address, [...(places.get(address) ?? []), name])
  return [...places]
    .filter(([, names]) => names.length > 1)
    .map(([address, names]) => {
      const where = [...new Set(names)].join(" and ")
      return `${address} is in use ${names.length} times, on ${where}, so some requests reach the wrong container: restart the daemons there`
    })
}

/** Reports nodes that receive nothing, then nodes whose packets arrive nowhere, then the remaining pairs. */
function blocked(pairs: ReadonlyArray<Pair>): ReadonlyArray<string> {
  const found: Array<string> = []
  let silent = pairs.filter(({ peer }) => peer.received_bytes === 0)
  const several = (side: "from" | "to", sentence: (name: string) => string): void => {
    for (const node of new Set(silent.map((pair) => pair[side]))) {
      const all = pairs.filter((pair) => pair[side] === node)
      if (all.length < 2 || all.some(({ peer }) => peer.received_bytes > 0)) continue
      found.push(`${sentence(node.name)}: ${remedy(all)}`)
      silent = silent.filter((pair) => pair[side] !== node)
    }
  }
  several("to", (name) => `no packet from other nodes arrives at ${name}`)
  several("from", (name) => `no packet from ${name} arrives at other nodes`)
  return [
    ...found,
    ...silent.map((pair) => `no packet from ${pair.from.name} arrives at ${pair.to.name}: ${remedy([pair])}`),
  ]
}

function remedy(pairs: ReadonlyArray<Pair>): string {
  const direct = pairs.find(({ peer }) => !peer.isTunnelled)
  return direct
    ? `open UDP port ${direct.port} between them, or start one of their daemons with --data-path tunnel`
    : "the link between their daemons does not carry it yet"
}

const pairs_max = 4

/** Reports packets that are lost because of their size. */
function cut(pairs: ReadonlyArray<Pair>): ReadonlyArray<string> {
  const small = pairs.filter(({ peer, mtu }) => peer.received_bytes > 0 && peer.received_bytes < mtu)
  if (small.length === 0) return []
  const mtu = Math.min(...small.map(({ peer }) => peer.received_bytes))
  const shown = small.slice(0, pairs_max).map(({ from, to }) => `from ${from.name} to ${to.name}`)
  const more = small.length > pairs_max ? [`and ${small.length - pairs_max} more`] : []
  return [
    `packets of more than ${mtu} bytes are lost ${[...shown, ...more].join(", ")}: create the network with --opt ${mtuOption}=${mtu + vxlanOverhead_bytes}`,
  ]
}

/** Reports full packets that are lost between a published port and a task. */
function cutPorts(nodes: ReadonlyArray<ExaminedNode>): ReadonlyArray<string> {
  return nodes.flatMap(({ name, report }) => {
    const lost = nodes.filter(({ nodeId }) => report?.losesFullPacketsTo?.includes(nodeId)).map((node) => node.name)
    if (lost.length === 0) return []
    return `the published ports of ${name} lose full packets on the way to tasks on ${lost.join(", ")}, so large requests fail: check the MTU and the firewalls on that path, or start the daemon of ${name} with --data-path tunnel`
  })
}

/** Reports hosts that reach each other, but do not forward to their tasks. */
function blockedPorts(nodes: ReadonlyArray<ExaminedNode>, pairs: ReadonlyArray<Pair>): ReadonlyArray<string> {
  return nodes.flatMap((target) => {
    const isExplained = (other: ExaminedNode): boolean =>
      pairs.some(
        ({ from, to, peer }) => peer.received_bytes === 0 && [from, to].every((one) => one === other || one === target),
      )
    const sources = nodes.filter((one) => one.report?.losesAllPacketsTo?.includes(target.nodeId) && !isExplained(one))
    if (sources.length === 0) return []
    return `the published ports of ${sources.map(({ name }) => name).join(", ")} do not reach the tasks on ${target.name}: let the firewall there forward packets on the interface dd-ingress. With firewalld, that belongs in the zone docker`
  })
}
