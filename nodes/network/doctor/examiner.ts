import { createSocket } from "node:dgram"
import * as Effect from "effect/Effect"
import { contains, overlap, parseAddress, parseCidr, withoutPrefix } from "../../../core/ip.ts"
import { type HostNetworkError, hostCommand } from "../driver/commands.ts"
import { deviceName } from "../driver/overlay.ts"
import { isNameServer } from "../names/exchange.ts"
import type { NetworkView } from "../view.ts"
import type { NetworkReport } from "./diagnose.ts"
import { encodeProbe, largestProbe, probeSizes } from "./probe.ts"

/** The addresses of this host's containers on the cluster's networks. */
export type ContainerAddresses = () => ReadonlyArray<string>

interface Entry {
  readonly mac?: string
  readonly dst?: string
}

interface Device {
  readonly mtu: number
  readonly master?: string
  readonly linkinfo: { readonly info_data: { readonly id: number; readonly local: string; readonly port: number } }
}

/** Looks at a network as this host's kernel has it, not as the daemon meant it. */
export class NetworkExaminer {
  readonly #nodeId: string
  readonly #view: NetworkView
  readonly #containers: ContainerAddresses

  constructor(nodeId: string, view: NetworkView, containers: ContainerAddresses) {
    this.#nodeId = nodeId
    this.#view = view
    this.#containers = containers
  }

  /** IDs of the networks that this node is on. */
  get networks(): ReadonlyArray<string> {
    return this.#view.networks
  }

  /** Whether a node is on a network that this one is on. */
  readonly isOn = (networkId: string, nodeId: string): boolean => this.#view.peer(networkId, nodeId) !== undefined

  /** Sends probes to all hosts on the network; `isShort`: none that tell an MTU. */
  readonly probe = (networkId: string, round: number, isShort = false): Effect.Effect<void> =>
    Effect.gen({ self: this }, function* () {
      const device = yield* this.#device(networkId)
      const address = this.#address(networkId, this.#nodeId)
      if (device === undefined || address === "") return
      const { id, local, port } = device.linkinfo.info_data
      const entries = yield* this.#entries(networkId)
      const hosts = new Set(entries.flatMap(({ mac, dst }) => (mac === "00:00:00:00:00:00" && dst ? [dst] : [])))
      const sizes = probeSizes(device.mtu)
      const probes = (isShort ? sizes.slice(-1) : sizes).map((size) => encodeProbe(id, { round, size, address }))
      yield* Effect.promise(() => sendAll(local, port, [...hosts], probes))
    }).pipe(Effect.ignore)

  readonly report = (networkId: string, round: number): Effect.Effect<NetworkReport, HostNetworkError> =>
    Effect.gen({ self: this }, function* () {
      const device = yield* this.#device(networkId)
      const entries = device ? yield* this.#entries(networkId) : []
      const macs = entries.flatMap(({ mac }) => mac ?? [])
      const peers = this.#view.peers(networkId)
      const own = peers.find(({ nodeId }) => nodeId === this.#nodeId)
      const others = peers.filter(({ dataPathAddr }) => dataPathAddr !== own?.dataPathAddr)
      const network = this.#view.network(networkId)
      // The ingress network has no names.
      const server = network?.Spec.Ingress ? undefined : network?.Allocation?.IPAM.Config?.[0]?.Gateway
      const isEncrypted = network?.Spec.Options?.encrypted !== undefined
      return {
        ...(device && { device: { ...device.linkinfo.info_data, mtu: device.mtu } }),
        ...(device && server && { hasNames: yield* Effect.promise(() => isNameServer(server)) }),
        peers: others.map(({ nodeId, address, dataPathAddr, isTunnelled = false }) => ({
          nodeId,
          dataPathAddr,
          isTunnelled: isTunnelled || own?.isTunnelled === true || isEncrypted,
          received_bytes: largestProbe(macs, round, withoutPrefix(address)),
        })),
        conflicts: yield* this.#conflicts(networkId, device?.master),
        ...(device?.master && { addresses: yield* this.#addresses(networkId, device.master) }),
      }
    })

  #address(networkId: string, nodeId: string): string {
    return withoutPrefix(this.#view.peer(networkId, nodeId)?.address ?? "")
  }

  /** Undefined while there is none. */
  #device(networkId: string): Effect.Effect<Device | undefined> {
    const name = this.#deviceName(networkId)
    return hostCommand("ip", ["-d", "-j", "link", "show", "dev", name]).pipe(
      Effect.map((text): Device | undefined => JSON.parse(text)[0]),
      Effect.catch(() => Effect.succeed(undefined)),
    )
  }

  #entries(networkId: string): Effect.Effect<ReadonlyArray<Entry>, HostNetworkError> {
    const shown = hostCommand("bridge", ["-j", "fdb", "show", "dev", this.#deviceName(networkId)])
    return Effect.map(shown, (text): ReadonlyArray<Entry> => JSON.parse(text || "[]"))
  }

  #deviceName(networkId: string): string {
    return deviceName(this.#view.network(networkId)?.Spec.Ingress ? "ingress" : networkId)
  }

  /** As they are, whatever the managers have given. */
  #addresses(networkId: string, bridge: string): Effect.Effect<ReadonlyArray<string>, HostNetworkError> {
    const subnet = parseCidr(this.#view.network(networkId)?.Allocation?.IPAM.Config?.[0]?.Subnet ?? "")
    return Effect.map(hostCommand("ip", ["-j", "-4", "address", "show", "dev", bridge]), (text) => {
      const links: ReadonlyArray<{ readonly addr_info?: ReadonlyArray<{ readonly local: string }> }> = JSON.parse(text)
      const own = links.flatMap(({ addr_info = [] }) => addr_info.map(({ local }) => local))
      return [...own, ...this.#containers()].filter((one) => {
        const address = parseAddress(one)
        return subnet !== undefined && address !== undefined && contains(subnet, address)
      })
    })
  }

  #conflicts(networkId: string, bridge: string | undefined): Effect.Effect<ReadonlyArray<string>, HostNetworkError> {
    const subnet = parseCidr(this.#view.network(networkId)?.Allocation?.IPAM.Config?.[0]?.Subnet ?? "")
    if (subnet === undefined) return Effect.succeed([])
    return Effect.map(hostCommand("ip", ["-j", "route", "show"]), (text) => {
      const routes: ReadonlyArray<{ readonly dst: string; readonly dev?: string }> = JSON.parse(text || "[]")
      const others = routes.filter(({ dst, dev }) => {
        const route = parseCidr(dst.includes("/") ? dst : `${dst}/32`)
        return dev !== bridge && !dev?.startsWith(`dd-${networkId.slice(0, 12)}`) && route && overlap(route, subnet)
      })
      return [...new Set(others.flatMap(({ dev }) => dev ?? []))]
    })
  }
}

/** What cannot be sent is not received, and shows there. */
const sendAll = (
  local: string,
  port: number,
  hosts: ReadonlyArray<string>,
  probes: ReadonlyArray<Buffer>,
): Promise<void> =>
  new Promise((resolve) => {
    const socket = createSocket("udp4")
    socket.once("error", () => resolve())
    socket.bind(0, local, async () => {
      const sent = hosts.flatMap((host) =>
        probes.map((probe) => new Promise((done) => socket.send(probe, port, host, done))),
      )
      await Promise.all(sent)
      socket.close()
      resolve()
    })
  })
