import { existsSync } from "node:fs"
import { contains, parseAddress, parseCidr, withoutPrefix } from "../../../core/ip.ts"
import { addressesOf, type NetworkView, type Resolution } from "../view.ts"
import { type Answer, type ResourceRecord, responseCode } from "./message.ts"
import type { Answerer } from "./name-server.ts"
import type { OutsideServers } from "./outside.ts"

/** A running container that is on networks of the cluster. */
export interface AttachedContainer {
  readonly id: string
  /** The ID of the container's main process, which identifies its network namespace. */
  readonly pid: number
  readonly taskId: string
  readonly networkIds: ReadonlyArray<string>
  readonly addresses: ReadonlyArray<string>
  /**
   * The container's own name servers, for names that the cluster does not know. If there are none, the host's are used.
   */
  readonly nameServers: ReadonlyArray<string>
  /**
   * The name servers that the container was given on the cluster's networks. If there are none, it asks only its
   * engine.
   */
  readonly clusterServers: ReadonlyArray<string>
  /** The names under which the engine itself answers with the container's address. */
  readonly engineNames?: ReadonlyArray<string>
  /**
   * Whether the container must ask its engine first: it has links, is also on the engine's own networks, or needs its
   * lookups to start in its own network namespace.
   */
  readonly hasEngineOnlyNames?: boolean
  /** Whether the container has a health check. Undefined if the engine has not reported that. */
  readonly hasHealthCheck?: boolean | undefined
}

/** A task's container that may run, but has no rules of its own yet. */
export type CreatedContainer = Pick<AttachedContainer, "id" | "taskId" | "nameServers" | "hasHealthCheck">

/** What the answers depend on. */
export interface NamesHost {
  readonly view: NetworkView
  readonly nodeId: string
  /** The networks of this host's containers. */
  readonly networkIds: () => Iterable<string>
  /** Name servers for what the cluster does not know. */
  readonly upstream: () => ReadonlyArray<string>
  readonly outside: Pick<OutsideServers, "ask">
  /** The container of this host that has this address, once it has the rules of its networks. */
  readonly containerAt: (address: string) => AttachedContainer | undefined
  /** The containers that have this name, in lower case, among their `engineNames`. */
  readonly containersNamed: (name: string) => ReadonlyArray<AttachedContainer>
  readonly createdFor: (taskId: string) => CreatedContainer | undefined
  /** Resolves once containers have rules for this virtual IP. Undefined if they have them already. */
  readonly ruled: (virtualIp: string) => Promise<void> | undefined
}

/**
 * How long an answer waits for a container's own rules. Virtual IPs work without them (driver/standby-rules.ts), but
 * servers then see the node's address in place of the client's.
 */
const rules_ms = 1_000
/**
 * How long an answer waits for a container of which nothing is known, as after `docker run`. The engine waits for 4 s.
 */
const unknown_ms = 3_500

const nothing = (code: Answer["code"]): Answer => ({ code, records: [] })

/**
 * Answers a container from the records of its networks, and forwards other names upstream. It also serves containers of
 * a host whose own server is down.
 */
export function answerNames(host: NamesHost): Answerer {
  const { view, containerAt } = host

  /** The network of a client's address. Undefined for a node's own address, because such queries come from outside. */
  const networkOf = (from: string): string | undefined => {
    const address = parseAddress(from)
    const id = [...host.networkIds()].find((networkId) => {
      const subnet = parseCidr(view.network(networkId)?.Allocation?.IPAM.Config?.[0]?.Subnet ?? "")
      return subnet && address && contains(subnet, address)
    })
    return id !== undefined && view.peers(id).some((peer) => withoutPrefix(peer.address) === from) ? undefined : id
  }

  /**
   * Waits until the container at an address is known to run. It may query before its start event arrives, while the
   * address still belongs to an exited container.
   */
  const whenStarted = async (address: string, end: number): Promise<void> => {
    const isReady = (container = containerAt(address)) =>
      container !== undefined && existsSync(`/proc/${container.pid}`)
    while (!isReady() && performance.now() < end) await new Promise((done) => setTimeout(done, 20))
  }

  const whenRuled = async (addresses: ReadonlyArray<string>, end: number): Promise<void> => {
    const missing = addresses.flatMap((address) => host.ruled(address) ?? [])
    if (missing.length === 0) return
    const late = new Promise((done) => setTimeout(done, Math.max(0, end - performance.now())))
    await Promise.race([Promise.all(missing), late])
  }

  /**
   * The time until which each created container's queries wait. A task waits once, and not for each name and search
   * domain.
   */
  const deadlines = new WeakMap<CreatedContainer, number>()
  const deadlineOf = (created: CreatedContainer | undefined): number => {
    if (created === undefined) return performance.now() + unknown_ms
    const end = deadlines.get(created) ?? performance.now() + rules_ms
    deadlines.set(created, end)
    return end
  }

  return async ({ query, message, from, isStream }) => {
    const { name, type } = query
    const asked = networkOf(from)
    if (asked === undefined) return nothing(responseCode.refused)

    const end = performance.now() + rules_ms
    const { nodeId, taskId = "" } = view.endpointAt(asked, from) ?? {}
    if (nodeId === host.nodeId) await whenStarted(from, deadlineOf(host.createdFor(taskId)))
    const created = host.createdFor(taskId)
    const container = created ? undefined : containerAt(from)
    const own = created ? [...host.networkIds()].filter((id) => view.endpointOf(id, taskId)) : container?.networkIds
    const networkIds = [...new Set([asked, ...(own ?? [])])]

    const asker = { taskId, hasHealthCheck: (created ?? container)?.hasHealthCheck }
    const found = isClusterQuestion(type, name)
      ? (neighboursNamed(host, networkIds, name) ?? view.resolution(networkIds, name, asker))
      : undefined
    if (found?.isMissing) return nothing(responseCode.nameError)
    await whenRuled(found?.addresses ?? [], end)
    const known = type === "PTR" ? nameBehind(view, networkIds, name) : found && recordsOf(type, found)
    if (known !== undefined) return { code: responseCode.ok, records: known }
    // Another host's container may be on networks that this host does not know. After a refusal, it asks its next name
    // server.
    if (!container && !created && !name.includes(".")) return nothing(responseCode.refused)
    const servers = created?.nameServers.length ? created.nameServers : outsideOf(container, from, host)
    const isInternal = networkIds.every((id) => view.network(id)?.Spec.Internal)
    const reply = isInternal ? undefined : await host.outside.ask(servers, { message, isStream })
    return reply ?? nothing(responseCode.serverFailure)
  }
}

/**
 * Whether the cluster's names may answer a question. As in Docker, an alias such as "shop.example" hides only its
 * domain's addresses and MX records. A name without a dot is no domain, so no upstream server needs to see it.
 */
const isClusterQuestion = (type: string, name: string): boolean =>
  type !== "PTR" && (/^(A|AAAA|MX)$/.test(type) || !name.includes("."))

/**
 * Resolves the name of a container on this host, even before it is healthy, as the engine does. Undefined if a service
 * or a container on another node has the name too.
 */
function neighboursNamed(host: NamesHost, networkIds: ReadonlyArray<string>, asked: string): Resolution | undefined {
  const { view, nodeId } = host
  const whole = asked.toLowerCase().replace(/\.$/, "")
  for (const id of networkIds) {
    const suffix = `.${view.network(id)?.Spec.Name.toLowerCase()}`
    const name = whole.endsWith(suffix) ? whole.slice(0, -suffix.length) : whole
    if (view.isNamedElsewhere(id, name, nodeId)) return undefined
    const endpoints = host
      .containersNamed(name)
      .flatMap(({ addresses }) => addresses.flatMap((address) => view.endpointAt(id, address) ?? []))
    if (endpoints.length > 0) return { addresses: addressesOf(endpoints) }
  }
  return undefined
}

/**
 * Returns the name servers to ask for a container: its own, the engine if that knows further names for it, or the
 * host's.
 */
function outsideOf(container: AttachedContainer | undefined, from: string, host: NamesHost): ReadonlyArray<string> {
  if (container === undefined) return host.upstream()
  if (container.clusterServers.length === 0) return [from, ...host.upstream()]
  return container.nameServers.length > 0 ? container.nameServers : host.upstream()
}

/** Returns a known name's records of one type. Such a name has only A and AAAA records. */
function recordsOf(type: string, { addresses, isOrdered }: Resolution): ReadonlyArray<ResourceRecord> {
  const all = addresses.map((data): ResourceRecord => ({ type: data.includes(":") ? "AAAA" : "A", data }))
  const records = all.filter((record) => record.type === type)
  return isOrdered ? records : turned(records)
}

/** Rotates a list at random, so that clients that take the first address are spread out. */
function turned<A>(list: ReadonlyArray<A>): ReadonlyArray<A> {
  const start = Math.floor(Math.random() * list.length)
  return [...list.slice(start), ...list.slice(0, start)]
}

function nameBehind(
  view: NetworkView,
  networkIds: ReadonlyArray<string>,
  name: string,
): ReadonlyArray<ResourceRecord> | undefined {
  const address = addressOfReverse(name)
  const found = address === undefined ? undefined : view.nameOf(networkIds, address)
  return found === undefined ? undefined : [{ type: "PTR", data: found }]
}

/**
 * The address in a reverse lookup's name: "4.3.2.1.in-addr.arpa" is 1.2.3.4, and 32 hexadecimal digits before
 * "ip6.arpa" are an IPv6 address. Undefined for any other name.
 */
export function addressOfReverse(name: string): string | undefined {
  const [, digits = "", zone = ""] = /^(.*)\.(in-addr|ip6)\.arpa$/i.exec(name) ?? []
  const parts = digits.split(".").reverse()
  if (zone.toLowerCase() === "ip6") {
    const groups = parts.join("").match(/.{4}/g) ?? []
    return parts.length === 32 ? parseAddress(groups.join(":"))?.toString() : undefined
  }
  return parseAddress(parts.join("."))?.toString()
}
