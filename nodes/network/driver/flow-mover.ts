import { randomInt } from "node:crypto"
import { readFile } from "node:fs/promises"
import { networkInterfaces } from "node:os"
import * as Effect from "effect/Effect"
import { orReport } from "../../../core/or-report.ts"
import { reportUnless } from "../../../core/unexpected.ts"
import type { IngressRoute } from "../ingress/routes.ts"
import type { AttachedContainer } from "../names/names.ts"
import { engineResolver } from "../names/redirect.ts"
import type { NetworkView } from "../view.ts"
import { applyRules, hostCommand, unlessExited } from "./commands.ts"
import { parseStatistics, readOrEmpty } from "./connection-limits.ts"
import { portSet } from "./port-ranges.ts"
import type { HostFeatures } from "./support.ts"
import { isStaleForVirtualIp, PublishedUdpPorts, parseUdpFlows, type UdpFlow } from "./udp-flows.ts"

export const flowsTable = "drydock-flows"

/**
 * The most conntrack entries for which /proc is read instead of running `conntrack`. The file needs no program, but
 * reading it takes quadratic time.
 */
const fileEntries_max = 2_000

/**
 * The delay before a second clean-up, because a response that the daemon was still forwarding may create an entry
 * again.
 */
const again_ms = 1_000

/**
 * Moves UDP flows off tasks that have ended, by removing their entries with `conntrack`. Without that program, a
 * virtual IP or port gets a new conntrack zone, in which all of its flows start again, also those of healthy tasks.
 */
export class FlowMover {
  readonly #view: NetworkView
  readonly #features: HostFeatures
  readonly #ports: PublishedUdpPorts
  readonly #portZones = new Map<number, number>()
  readonly #virtualIpZones = new Map<string, number>()

  constructor(view: NetworkView, features: HostFeatures) {
    this.#view = view
    this.#features = features
    this.#ports = new PublishedUdpPorts(view)
  }

  get #usesZones(): boolean {
    return !this.#features.hasConntrack && this.#features.hasZones
  }

  /** The rules of the host's table of zones, or "" if it needs none. */
  get hostRules(): string {
    const byZone = new Map<number, Array<number>>()
    for (const [port, zone] of this.#portZones) {
      const ports = byZone.get(zone)
      if (ports) ports.push(port)
      else byZone.set(zone, [port])
    }
    const zones = [...byZone].map(
      ([zone, ports]) => [`udp dport { ${portSet(ports)} } fib daddr type local`, zone] as const,
    )
    return zones.length === 0 ? "" : zoneRules(zones)
  }

  /** Sets the host's published ports. Returns an effect to run once the kernel forwards them. */
  setRoutes(routes: ReadonlyArray<IngressRoute>): Effect.Effect<void> {
    const changed = this.#ports.set(routes)
    const zone = newZone()
    for (const port of changed) if (this.#usesZones) this.#portZones.set(port, zone)
    for (const port of this.#portZones.keys()) if (!this.#ports.has(port)) this.#portZones.delete(port)
    if (changed.length === 0 || !this.#features.hasConntrack) return Effect.void
    const clean = this.#cleanHost(new Set(changed))
    return clean.pipe(Effect.andThen(Effect.sleep(again_ms)), Effect.andThen(clean))
  }

  /**
   * Rebalances containers' UDP flows to these virtual IPs, given by network, because their tasks may be gone. The
   * containers must already have their new rules.
   */
  moveInContainers(
    containers: ReadonlyArray<AttachedContainer>,
    virtualIps: ReadonlyMap<string, ReadonlySet<string>>,
  ): Effect.Effect<void> {
    const affected = containers.filter(({ networkIds }) => networkIds.some((id) => virtualIps.has(id)))
    if (affected.length === 0) return Effect.void
    if (!this.#usesZones) return Effect.forEach(affected, this.cleanContainer, { concurrency: 2, discard: true })
    const view = this.#view
    for (const addresses of virtualIps.values()) for (const one of addresses) this.#virtualIpZones.set(one, newZone())
    for (const address of this.#virtualIpZones.keys())
      if (!view.networks.some((id) => view.serviceAt(id, address))) this.#virtualIpZones.delete(address)
    const zones = [...this.#virtualIpZones].map(([one, zone]) => [`meta l4proto udp ip daddr ${one}`, zone] as const)
    const rules = zoneRules(zones)
    const move = ({ pid }: AttachedContainer): Effect.Effect<void> =>
      applyRules(rules, pid).pipe(Effect.catch(unlessExited), orReport("cannot move a container's UDP flows"))
    return Effect.forEach(affected, move, { concurrency: 4, discard: true })
  }

  /**
   * Removes a container's stale conntrack entries. A container that has just got its rules may have sent datagrams
   * before that.
   */
  readonly cleanContainer = ({ pid, networkIds }: AttachedContainer): Effect.Effect<void> => {
    if (!this.#features.hasConntrack || networkIds.length === 0) return Effect.void
    return Effect.flatMap(listFlows(pid), (flows) => {
      const stale = flows.filter((flow) => isStaleForVirtualIp(this.#view, networkIds, flow))
      return deleteFlows(stale.map(toReceiver), pid)
    })
  }

  /**
   * Moves a container's DNS flows to its new name server. A resolver that keeps its socket, as nginx does, would
   * otherwise keep asking the server that got its first query.
   */
  moveLookups({ pid }: AttachedContainer, asksCluster: boolean): Effect.Effect<void> {
    if (!this.#features.hasConntrack) return Effect.void
    const isStale = ({ destination, port, receiver }: UdpFlow): boolean =>
      destination === engineResolver && port === 53 && (receiver === engineResolver) === asksCluster
    return Effect.flatMap(listFlows(pid), (flows) => deleteFlows(flows.filter(isStale).map(toReceiver), pid))
  }

  #cleanHost(ports: ReadonlySet<number>): Effect.Effect<void> {
    return Effect.flatMap(listFlows(process.pid), (flows) => {
      const own = ownAddresses()
      const filters = flows.flatMap((flow) => {
        const { source, sourcePort, destination, port } = flow
        if (own.has(destination) && ports.has(port)) return this.#ports.isStale(flow) ? [toReceiver(flow)] : []
        // If the daemon's answer came first, the client's datagrams count as replies to it, and pass no rule.
        const isAnswer = own.has(source) && ports.has(sourcePort)
        const asked = { source: destination, sourcePort: port, destination: source, port: sourcePort, receiver: source }
        return isAnswer && this.#ports.isStale(asked) ? [`--orig-src ${source} --orig-port-src ${sourcePort}`] : []
      })
      return deleteFlows(filters)
    })
  }
}

const newZone = (): number => randomInt(1, 65_536)

/** The rules that put flows into zones. Only the original direction is in the zone, so that replies need no rule. */
const zoneRules = (zones: ReadonlyArray<readonly [match: string, zone: number]>): string =>
  [
    `table ip ${flowsTable} {}`,
    `flush table ip ${flowsTable}`,
    `table ip ${flowsTable} {`,
    ...["prerouting", "output"].flatMap((hook) => [
      `chain ${hook} {`,
      `type filter hook ${hook} priority -300;`,
      ...zones.map(([match, zone]) => `${match} ct original zone set ${zone}`),
      "}",
    ]),
    "}",
  ].join("\n")

/** The host's addresses, without the loopback, because the daemon itself always serves the clients there. */
function ownAddresses(): ReadonlySet<string> {
  const all = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? [])
  return new Set(all.map(({ address }) => address).filter((address) => !address.startsWith("127.")))
}

/** The flows in the network namespace of a process; none if it has exited. */
const listFlows = (pid: number): Effect.Effect<ReadonlyArray<UdpFlow>> =>
  Effect.suspend((): Effect.Effect<string, unknown> => {
    // Some distributions build their kernels without these files.
    const statistics = readOrEmpty(`/proc/${pid}/net/stat/nf_conntrack`)
    const { entries } = parseStatistics(statistics)
    if (statistics === "" || entries > fileEntries_max) return hostCommand("conntrack", ["-L", "-p", "udp"], { pid })
    return entries === 0
      ? Effect.succeed("")
      : Effect.tryPromise({ try: () => readFile(`/proc/${pid}/net/nf_conntrack`, "utf8"), catch: (error) => error })
  }).pipe(
    Effect.map(parseUdpFlows),
    Effect.catch((error) =>
      Effect.succeed(reportUnless("cannot list UDP flows", error, /no such (file|process)/i) ?? []),
    ),
  )

const toReceiver = ({ destination, port, receiver }: UdpFlow): string =>
  `--orig-dst ${destination} --orig-port-dst ${port} --reply-src ${receiver}`

/** Deletes conntrack entries. `conntrack` fails if the entries have expired meanwhile. */
const deleteFlows = (filters: ReadonlyArray<string>, pid?: number): Effect.Effect<void> =>
  Effect.forEach(
    new Set(filters),
    (filter) =>
      hostCommand("conntrack", `-D -p udp ${filter}`.split(" "), pid === undefined ? {} : { pid }).pipe(
        orReport("cannot delete UDP flows", /0 flow entries|not found|No such (file|process)/),
      ),
    { discard: true },
  )
