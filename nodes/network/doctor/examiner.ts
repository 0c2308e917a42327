import { createSocket } from "node:dgram"
import * as Effect from "effect/Effect"
import { contains, parseAddress, parseCidr, withoutPrefix } from "../../../core/ip.ts"
import { orReport } from "../../../core/or-report.ts"
import { reportUnless } from "../../../core/unexpected.ts"
import { type HostNetworkError, hostCommand } from "../driver/commands.ts"
import { directPeers, localAddressOf } from "../driver/data-path.ts"
import type { NetworkDriver } from "../driver/driver.ts"
import { deviceName } from "../driver/overlay.ts"
import { findCollision } from "../driver/underlay.ts"
import { ownPeer } from "../driver/wanted-host.ts"
import { isActive } from "../endpoint-state.ts"
import { bridgesWithoutNat } from "../host/engine-nat.ts"
import { readRoutes } from "../host/routes.ts"
import { isNameServer } from "../names/exchange.ts"
import { type Peer, vxlanPort } from "../record.ts"
import type { NetworkView } from "../view.ts"
import type { NetworkReport } from "./diagnose.ts"
import { lostPackets } from "./full-packets.ts"
import { encodeProbe, largestProbe, probeSizes, smallestProbe } from "./probe.ts"

type ExaminedDriver = Pick<NetworkDriver, "view" | "containerAddresses" | "answers" | "underlay">

const learning_ms = 500

interface Entry {
  readonly mac?: string
  readonly dst?: string
}

interface Device {
  readonly mtu: number
  readonly master?: string
  readonly linkinfo: { readonly info_data: { readonly id: number; readonly local: string; readonly port: number } }
}

/** Examines a network's actual state in this host's kernel. */
export class NetworkExaminer {
  readonly #nodeId: string
  readonly #view: NetworkView
  readonly #driver: ExaminedDriver

  constructor(nodeId: string, driver: ExaminedDriver) {
    this.#nodeId = nodeId
    this.#view = driver.view
    this.#driver = driver
  }

  /** IDs of the networks that this node is on. */
  get networks(): ReadonlyArray<string> {
    return this.#view.networks
  }

  /** Whether a node is on a network that this one is on. */
  readonly isOn = (networkId: string, nodeId: string): boolean => this.#view.peer(networkId, nodeId) !== undefined

  /** The nodes on a network that should be reachable through VXLAN, but do not respond to the failure detector. */
  readonly silentPeers = (networkId: string): ReadonlyArray<string> =>
    this.#directPeers(networkId).flatMap(({ nodeId }) => (this.#driver.answers(nodeId) ? [] : [nodeId]))

  /**
   * Sends one small probe to each host that should be reachable through VXLAN. It starts no program, so an idle node
   * can afford it.
   */
  readonly ping = (networkId: string, round: number): Effect.Effect<void> =>
    Effect.promise(async () => {
      const own = this.#view.peer(networkId, this.#nodeId)
      const vni = this.#view.network(networkId)?.Allocation?.VNI
      const hosts = this.#directPeers(networkId).map(({ dataPathAddr }) => dataPathAddr)
      if (own === undefined || vni === undefined || hosts.length === 0) return
      const probe = encodeProbe(vni, { round, size: smallestProbe, address: withoutPrefix(own.address) })
      await sendAll(localAddressOf(own, this.#driver.underlay().nat), own.dataPathPort ?? vxlanPort, hosts, [probe])
    })

  /** Sends probes of several sizes to all hosts that the network's device knows. */
  readonly probe = (networkId: string, round: number): Effect.Effect<void> =>
    Effect.gen({ self: this }, function* () {
      const device = yield* this.#device(networkId)
      const address = this.#address(networkId, this.#nodeId)
      if (device === undefined || address === "") return
      const { id, local, port } = device.linkinfo.info_data
      const entries = yield* this.#entries(networkId)
      const hosts = new Set(entries.flatMap(({ mac, dst }) => (mac === "00:00:00:00:00:00" && dst ? [dst] : [])))
      const probes = probeSizes(device.mtu).map((size) => encodeProbe(id, { round, size, address }))
      const send = Effect.promise(() => sendAll(local, port, [...hosts], probes))
      yield* send
      // The probes are sent twice. A router with a small MTU fragments VXLAN's own packets, but refuses a socket's
      // until the host has learnt that MTU.
      yield* Effect.delay(send, learning_ms)
    }).pipe(orReport("cannot send probes"))

  /** Sends full packets to the tasks of each node, the way that published ports do. */
  readonly probePorts = (
    networkId: string,
  ): Effect.Effect<Pick<NetworkReport, "losesFullPacketsTo" | "losesAllPacketsTo">> =>
    Effect.promise(async () => {
      const own = ownPeer(this.#view, this.#nodeId, networkId)
      if (own === undefined || !this.#view.network(networkId)?.Spec.Ingress) return {}
      const local = localAddressOf(own, this.#driver.underlay().nat)
      const active = this.#view.endpoints(networkId).filter((endpoint) => isActive(endpoint) && endpoint.address !== "")
      const nodes = [...new Set(active.map(({ nodeId }) => nodeId))]
      const tasksOn = (id: string) =>
        active.flatMap(({ nodeId, address }) => (nodeId === id ? address : [])).slice(0, 3)
      const lost = await Promise.all(nodes.map((id) => lostPackets(local, tasksOn(id))))
      return {
        losesFullPacketsTo: nodes.filter((_, at) => lost[at] === "full"),
        losesAllPacketsTo: nodes.filter((_, at) => lost[at] === "all"),
      }
    })

  readonly report = (networkId: string, round: number): Effect.Effect<NetworkReport, HostNetworkError> =>
    Effect.gen({ self: this }, function* () {
      const device = yield* this.#device(networkId)
      const entries = device ? yield* this.#entries(networkId) : []
      const macs = entries.flatMap(({ mac }) => mac ?? [])
      const peers = this.#view.peers(networkId)
      const own = peers.find(({ nodeId }) => nodeId === this.#nodeId)
      const others = peers.filter(({ dataPathAddr }) => dataPathAddr !== own?.dataPathAddr)
      const network = this.#view.network(networkId)
      const { Subnet = "", Gateway } = network?.Allocation?.IPAM.Config?.[0] ?? {}
      const collision = findCollision(Subnet, readRoutes(), this.#driver.underlay().nodeAddresses)
      // The ingress network has no names. In a subnet that collides, the host would ask a machine of the underlay.
      const server = network?.Spec.Ingress || collision ? undefined : Gateway
      const isEncrypted = network?.Spec.Options?.encrypted !== undefined
      const withoutNat = yield* bridgesWithoutNat(network && device?.master ? [network] : [])
      return {
        ...(withoutNat.length > 0 && { lacksNat: true }),
        ...(device && { device: { ...device.linkinfo.info_data, mtu: device.mtu } }),
        ...(device && server && { hasNames: yield* Effect.promise(() => isNameServer(server)) }),
        peers: others.map(({ nodeId, address, dataPathAddr, isTunnelled = false }) => ({
          nodeId,
          dataPathAddr,
          isTunnelled: isTunnelled || own?.isTunnelled === true || isEncrypted,
          received_bytes: largestProbe(macs, round, withoutPrefix(address)),
        })),
        conflicts: [...new Set(collision?.routes.map((route) => route.device))],
        nodeAddresses: collision?.nodeAddresses ?? [],
        ...(device?.master && { addresses: yield* this.#addresses(networkId, device.master) }),
      }
    })

  #directPeers(networkId: string): ReadonlyArray<Peer> {
    const own = ownPeer(this.#view, this.#nodeId, networkId)
    return own ? directPeers(this.#view.network(networkId), own, this.#view.peers(networkId)) : []
  }

  #address(networkId: string, nodeId: string): string {
    return withoutPrefix(this.#view.peer(networkId, nodeId)?.address ?? "")
  }

  /** The network's VXLAN device. Undefined while there is none. */
  #device(networkId: string): Effect.Effect<Device | undefined> {
    const name = this.#deviceName(networkId)
    return hostCommand("ip", ["-d", "-j", "link", "show", "dev", name]).pipe(
      Effect.map((text): Device | undefined => JSON.parse(text)[0]),
      Effect.catch((error) => Effect.succeed(reportUnless("cannot inspect a device", error, /does not exist/))),
    )
  }

  #entries(networkId: string): Effect.Effect<ReadonlyArray<Entry>, HostNetworkError> {
    const shown = hostCommand("bridge", ["-j", "fdb", "show", "dev", this.#deviceName(networkId)])
    return Effect.map(shown, (text): ReadonlyArray<Entry> => JSON.parse(text || "[]"))
  }

  #deviceName(networkId: string): string {
    return deviceName(this.#view.network(networkId)?.Spec.Ingress ? "ingress" : networkId)
  }

  /** The addresses in use on this host, which may differ from those that the managers allocated. */
  #addresses(networkId: string, bridge: string): Effect.Effect<ReadonlyArray<string>, HostNetworkError> {
    const subnet = parseCidr(this.#view.network(networkId)?.Allocation?.IPAM.Config?.[0]?.Subnet ?? "")
    return Effect.map(hostCommand("ip", ["-j", "-4", "address", "show", "dev", bridge]), (text) => {
      const links: ReadonlyArray<{ readonly addr_info?: ReadonlyArray<{ readonly local: string }> }> = JSON.parse(text)
      const own = links.flatMap(({ addr_info = [] }) => addr_info.map(({ local }) => local))
      return [...own, ...this.#driver.containerAddresses()].filter((one) => {
        const address = parseAddress(one)
        return subnet !== undefined && address !== undefined && contains(subnet, address)
      })
    })
  }
}

/** Sends probes to hosts. Errors are ignored: a probe that was not sent is missing from its receiver's report. */
const sendAll = (
  local: string,
  port: number,
  hosts: ReadonlyArray<string>,
  probes: ReadonlyArray<Buffer>,
): Promise<void> =>
  new Promise((resolve) => {
    const socket = createSocket("udp4")
    socket.once("error", () => socket.close(resolve))
    socket.bind(0, local, async () => {
      const sent = hosts.flatMap((host) =>
        probes.map((probe) => new Promise((done) => socket.send(probe, port, host, done))),
      )
      await Promise.all(sent)
      socket.close()
      resolve()
    })
  })
