// Every kind of traffic is sent along every path, over every link. All servers run on the worker.
import type { Exchange } from "./peer.ts"

export interface Link {
  readonly name: string
  /** Of the hosts' private interfaces. */
  readonly mtu: number
  /** A router between the hosts. `isKnown`: they have learnt its MTU from other traffic. */
  readonly router?: { readonly mtu: number; readonly isKnown: boolean }
  /** Of the hosts' route to the visitor, which the visitor does not know. */
  readonly visitorMtu?: number
  readonly hasOffloads?: true
  /** Bridged packets pass the hosts' firewalls, as before Docker 27.3. */
  readonly filtersBridges?: true
  readonly dropsFragments?: true
  readonly lacksDefaultRoute?: true
}

export const links: ReadonlyArray<Link> = [
  { name: "a cloud's private network", mtu: 1_450 },
  { name: "a router with MTU 1280", mtu: 1_500, router: { mtu: 1_280, isKnown: true } },
  { name: "a router that the hosts have not noticed", mtu: 1_500, router: { mtu: 1_400, isKnown: false } },
  { name: "Ethernet", mtu: 1_500 },
  { name: "a VPN with MTU 1280", mtu: 1_280 },
  { name: "a private network with offloads", mtu: 1_450, hasOffloads: true },
  { name: "a private network of hosts with br_netfilter", mtu: 1_450, filtersBridges: true },
  { name: "a private network that drops fragments", mtu: 1_450, dropsFragments: true },
  { name: "a narrow link to the visitor", mtu: 1_500, visitorMtu: 1_280 },
  {
    name: "a narrow link to the visitor, without a default route",
    mtu: 1_500,
    visitorMtu: 1_280,
    lacksDefaultRoute: true,
  },
]

/** The published port of each server. The control is a container of `docker run -p`, and the others are services. */
export const ports = { control: 8_000, bare: 8_001, overlay: 8_002, encrypted: 8_003 } as const

export interface Path {
  /** Both tasks run on the manager. The new one has no rules of its own yet. */
  readonly from: "a visitor" | "the manager" | "a task" | "a new task"
  readonly via: "the worker" | "the manager" | "the manager's IPv6 address" | "127.0.0.1" | "the virtual IP"
  readonly to: keyof typeof ports
}

export const paths: ReadonlyArray<Path> = [
  { from: "a visitor", via: "the worker", to: "control" },
  { from: "the manager", via: "the worker", to: "control" },
  ...(["bare", "overlay", "encrypted"] as const).flatMap(
    (to): ReadonlyArray<Path> => [
      { from: "a visitor", via: "the worker", to },
      { from: "a visitor", via: "the manager", to },
      { from: "the manager", via: "the manager", to },
    ],
  ),
  { from: "the manager", via: "the worker", to: "bare" },
  { from: "a task", via: "the manager", to: "bare" },
  { from: "a visitor", via: "the manager's IPv6 address", to: "bare" },
  { from: "the manager", via: "127.0.0.1", to: "overlay" },
  { from: "a task", via: "the virtual IP", to: "overlay" },
  { from: "a task", via: "the virtual IP", to: "encrypted" },
  { from: "a new task", via: "the virtual IP", to: "overlay" },
  { from: "a new task", via: "the virtual IP", to: "encrypted" },
]

export type Traffic = Pick<Exchange, "protocol" | "up_bytes" | "down_bytes">

const eachWay = (protocol: Traffic["protocol"], size: number): ReadonlyArray<Traffic> => [
  { protocol, up_bytes: size, down_bytes: 100 },
  { protocol, up_bytes: 100, down_bytes: size },
]

const traffic: ReadonlyArray<Traffic> = [
  // A TLS handshake with a post-quantum key.
  { protocol: "tcp", up_bytes: 1_800, down_bytes: 5_000 },
  ...eachWay("tcp", 6_000),
  ...eachWay("tcp", 1_000_000),
  // These fit an overlay, fill a visitor's packet, and need fragments.
  ...eachWay("udp", 1_400),
  ...eachWay("udp", 1_472),
  ...eachWay("udp", 8_000),
]

/**
 * Without fragments, these datagrams cannot cross the link to `docker run -p` either. And unlike its connections, the
 * datagrams of a new task leave that path as soon as it has its rules: see test/live/first-connections.test.ts.
 */
export const trafficFor = (link: Link, { from }: Path): ReadonlyArray<Traffic> =>
  link.dropsFragments || from === "a new task" ? traffic.filter(({ protocol }) => protocol === "tcp") : traffic
