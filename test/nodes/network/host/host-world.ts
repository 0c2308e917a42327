import * as Effect from "effect/Effect"
import fc from "fast-check"
import type { Network } from "../../../../core/model/network.ts"
import { makeIngressNetwork } from "../../../../nodes/network/driver/ingress-network.ts"
import { ownPeer, wantedHost } from "../../../../nodes/network/driver/wanted-host.ts"
import { HostKeeper } from "../../../../nodes/network/host/keeper.ts"
import type { HostKernel } from "../../../../nodes/network/host/kernel.ts"
import { ingressRoutes } from "../../../../nodes/network/ingress/routes.ts"
import type { NetworkRecord } from "../../../../nodes/network/record.ts"
import { tunnelParts } from "../../../../nodes/network/tunnel/device.ts"
import type { TunnelledNetwork } from "../../../../nodes/network/tunnel/frame-filter.ts"
import type { FrameTunnel } from "../../../../nodes/network/tunnel/frame-tunnel.ts"
import { NetworkView } from "../../../../nodes/network/view.ts"

/** A network as the managers have it: which node has which address, and where its tasks are. */
export interface Membership {
  readonly nodes: ReadonlyArray<{ readonly nodeId: string; readonly host: number }>
  readonly tasks: ReadonlyArray<{ readonly nodeId: string; readonly host: number }>
}

/** All that a node is told, by network. */
export type Told = Readonly<Record<NetworkName, Membership | undefined>> & {
  /** Published ports, and from which address this node sends frames. */
  readonly ports: ReadonlyArray<number>
  readonly dataPathAddr: string
}

export type NetworkName = (typeof networkNames)[number]
export const networkNames = ["front", "vault", "ingress"] as const

const nodes = ["own", "second", "third"] as const
const subnets: Readonly<Record<NetworkName, string>> = { front: "10.0.1", vault: "10.0.2", ingress: "10.0.0" }

/** Few addresses, so that they change hands all the time. */
const hostNumber = fc.integer({ min: 2, max: 9 })

const membership: fc.Arbitrary<Membership> = fc
  .record({
    nodes: fc.uniqueArray(fc.record({ nodeId: fc.constantFrom(...nodes), host: hostNumber }), {
      selector: ({ nodeId }) => nodeId,
    }),
    tasks: fc.array(fc.record({ nodeId: fc.constantFrom(...nodes), host: hostNumber }), { maxLength: 4 }),
  })
  .map(({ nodes, tasks }) => {
    // The managers give an address to one alone.
    const taken = new Set<number>()
    const free = ({ host }: { readonly host: number }) => !taken.has(host) && taken.add(host) !== undefined
    const placed = nodes.filter(free)
    return {
      nodes: placed,
      tasks: tasks.filter(free).filter((task) => placed.some((one) => one.nodeId === task.nodeId)),
    }
  })

export const told: fc.Arbitrary<Told> = fc.record({
  front: fc.option(membership, { nil: undefined }),
  vault: fc.option(membership, { nil: undefined }),
  ingress: membership,
  ports: fc.uniqueArray(fc.integer({ min: 8000, max: 8003 }), { maxLength: 2 }),
  dataPathAddr: fc.constantFrom("192.0.2.1", "192.0.2.7"),
})

/** As long as what of it is seen in the names of devices. */
const idOf = (name: NetworkName): string => name.padEnd(12, "0")
export const bridgeOf = (name: NetworkName): string => `dd-${idOf(name)}`

export function recordsOf(all: Told): ReadonlyArray<NetworkRecord> {
  return networkNames.flatMap((name, at): ReadonlyArray<NetworkRecord> => {
    const members = all[name]
    if (members === undefined || !members.nodes.some(({ nodeId }) => nodeId === "own")) return []
    const networkId = idOf(name)
    const address = (host: number): string => `${subnets[name]}.${host}`
    const network: Network = {
      ID: networkId,
      Version: { Index: 1 },
      CreatedAt: "",
      UpdatedAt: "",
      Spec: {
        Name: name,
        ...(name === "ingress" && { Ingress: true }),
        ...(name === "vault" && { Internal: true, Options: { encrypted: "" } }),
      },
      Allocation: { VNI: 4097 + at, IPAM: { Driver: "default", Config: [{ Subnet: `${subnets[name]}.0/24` }] } },
    }
    const ports = all.ports.map((publishedPort) => ({ protocol: "tcp" as const, publishedPort, targetPort: 80 }))
    return [
      { kind: "network", networkId, network },
      ...members.nodes.map(({ nodeId, host }): NetworkRecord => {
        const dataPathAddr = nodeId === "own" ? all.dataPathAddr : `192.0.2.${nodeId.length * 10}`
        return { kind: "peer", networkId, nodeId, address: `${address(host)}/24`, dataPathAddr }
      }),
      {
        kind: "service",
        networkId,
        serviceId: "web",
        names: ["web"],
        ...(name === "ingress" && ports.length > 0 && { ports }),
      },
      ...members.tasks.map(
        ({ nodeId, host }): NetworkRecord => ({
          kind: "endpoint",
          networkId,
          taskId: `${name}${host}`,
          serviceId: "web",
          nodeId,
          address: address(host),
          names: [],
          isActive: true,
        }),
      ),
    ]
  })
}

/** One that gives each node the same address at all times, as no real one does: hosts can be compared. */
export function steadyTunnel(): FrameTunnel {
  const joined = new Map<string, TunnelledNetwork>()
  return {
    join: (network) => {
      joined.set(network.networkId, network)
      return network.nodes.map(({ nodeId }) => `240.221.0.${nodeId.length}`)
    },
    leave: (networkId) => void joined.delete(networkId),
    parts: () =>
      tunnelParts(
        [...joined.values()][0]?.dataPathPort,
        [...joined.values()].map(({ vni }) => vni),
      ),
    take: () => undefined,
  }
}

/** A node's host, and the engine there, which has a bridge for each network that it has containers on. */
export class TestedHost {
  readonly restored: Array<string> = []
  readonly #kernel: HostKernel
  readonly #keeper: HostKeeper
  readonly #addBridge: (name: string, address: string) => Promise<void> | void
  readonly #view = new NetworkView()
  readonly #tunnel = steadyTunnel()
  readonly #ingress = makeIngressNetwork({
    view: this.#view,
    tunnel: this.#tunnel,
    host: "::",
    hasZones: true,
    own: (id) => ownPeer(this.#view, "own", id),
  })
  readonly #bridges = new Map<string, string>()
  #isOwnHost = false

  constructor(kernel: HostKernel, addBridge: (name: string, address: string) => Promise<void> | void) {
    this.#kernel = kernel
    this.#addBridge = addBridge
    this.#keeper = new HostKeeper({ kernel, restored: (changes) => this.restored.push(...changes) })
  }

  /** The daemon is told this, in place of all before. With "update", it reads the host only for a new bridge. */
  async become(all: Told, how: "keep" | "update" = "keep"): Promise<void> {
    this.#view.apply({ leave: [], drop: [], put: recordsOf(all) }, true)
    const present = (await Effect.runPromise(this.#kernel.read)).devices
    for (const name of ["front", "vault"] as const) {
      const own = all[name]?.nodes.find(({ nodeId }) => nodeId === "own")
      if (own === undefined) continue
      // The engine keeps a bridge as long as stopped containers are on it.
      if (!present.has(bridgeOf(name))) await this.#addBridge(bridgeOf(name), `${subnets[name]}.${own.host}/24`)
      this.#bridges.set(idOf(name), bridgeOf(name))
    }
    const hasNewBridge = [...this.#bridges.values()].some((name) => !present.has(name))
    await this.look(hasNewBridge ? "keep" : how)
  }

  /** As it does every few seconds. */
  async look(how: "keep" | "update" = "keep"): Promise<void> {
    this.#isOwnHost ||= this.#view.networks.some((id) => ownPeer(this.#view, "own", id) !== undefined)
    const node = { view: this.#view, nodeId: "own", isOwnHost: this.#isOwnHost, tunnel: this.#tunnel }
    const underlay = { nodeAddresses: ["10.0.2.3"], joinPort: 2377 }
    const uses = { ...node, bridges: this.#bridges, unused: new Set<string>(), underlay, flowRules: "" }
    const wanted = { ...uses, ingress: this.#ingress, routes: ingressRoutes(this.#view) }
    await Effect.runPromise(this.#keeper[how]((have) => wantedHost(wanted, have)))
  }

  /** What is there in the end, but for bridges that do nothing, and settings that only the ingress network needs. */
  async state() {
    const { devices, settings, ...state } = await Effect.runPromise(this.#kernel.read)
    const used = [...devices].filter(([, { type, addresses }]) => type !== "bridge" || addresses.size > 0)
    // Other MAC addresses are drawn by the kernel, and nobody asks for them.
    const alike = used.map(([name, one]) => [name, one.mac.startsWith("02:42:") ? one : { ...one, mac: "" }] as const)
    return { ...state, devices: new Map(alike), ...(devices.has("dd-ingress") && { settings }) }
  }
}
