import { isOpenNetwork } from "../../core/model/labels/project-labels.ts"
import { KeyIndex } from "../../core/store/key-index.ts"
import { type Policy, policies } from "../../core/store/policy.ts"
import { hasBeenHealthy, isActive, mayGetConnections, stateOf } from "./endpoint-state.ts"
import { byGatewayOrder } from "./gateway-order.ts"
import type { AttachedNetwork, Endpoint, NetworkRecord, Peer, RecordChanges, ServiceRecord } from "./record.ts"
import { isSameRecord, keyOf } from "./record.ts"

/** A change of a record. `before` is undefined if it is new, and `after` if it was removed. */
export interface AppliedRecord {
  readonly before: NetworkRecord | undefined
  readonly after: NetworkRecord | undefined
}

export interface Resolution {
  readonly addresses: ReadonlyArray<string>
  /** Set if the asker's own address is first, and has to stay there. */
  readonly isOrdered?: true
  /** Set if the name does not exist until its service has a task. No server outside the cluster may be asked for it. */
  readonly isMissing?: true
}

/** The task that looks up a name. */
export interface Asker {
  readonly taskId: string
  /** Whether the task's spec or its image has a health check. Only the task's node knows that. */
  readonly hasHealthCheck?: boolean | undefined
}

type Member = ServiceRecord | Endpoint

/** What a node knows of one network. */
interface Members {
  network: AttachedNetwork["network"] | undefined
  readonly peers: Map<string, Peer>
  readonly services: Map<string, ServiceRecord>
  /** The endpoints by service, then by task. */
  readonly endpoints: Map<string, Map<string, Endpoint>>
  /** The cached results of `activeEndpoints`, by service. */
  readonly active: Map<string, ReadonlyArray<Endpoint>>
}

/**
 * A node's view of its networks: endpoints, DNS names and virtual IPs. It can be stale, so a node keeps sending to a
 * task until it learns of its exit.
 */
export class NetworkView {
  readonly #networks = new Map<string, Members>()
  readonly #records = new Map<string, NetworkRecord>()
  #unreachable: ReadonlySet<string> = new Set()
  /** Counts the updates of the view. It is 0 before the first. */
  revision = 0
  /** Record keys by name and address (see `placesOf`). Built on first use. */
  #index: KeyIndex<string> | undefined
  readonly #policy: Policy

  constructor(policy = policies.drydock) {
    this.#policy = policy
  }

  /** Applies changes, or with `complete` replaces all records. Returns what has changed. */
  apply({ leave, drop, put }: RecordChanges, complete = false): ReadonlyArray<AppliedRecord> {
    this.revision++
    // The new record for each affected key, or undefined if it is removed.
    const news = new Map<string, NetworkRecord | undefined>()
    for (const key of drop) news.set(key, undefined)
    if (complete || leave.length > 0) {
      const left = new Set(leave)
      for (const [key, { networkId }] of this.#records) if (complete || left.has(networkId)) news.set(key, undefined)
    }
    for (const record of put) news.set(keyOf(record), record)
    const changes: Array<AppliedRecord> = []
    news.forEach((after, key) => {
      const before = this.#records.get(key)
      if (isSameRecord(before, after)) news.delete(key)
      else {
        if (before) this.#drop(key, before)
        changes.push({ before, after })
      }
    })
    news.forEach((after, key) => {
      if (after) this.#put(key, after)
    })
    return changes
  }

  /**
   * Sets the nodes that do not respond to this one. New connections avoid them as long as a service has tasks
   * elsewhere. Returns the affected endpoints.
   */
  setUnreachable(nodes: ReadonlyArray<string>): ReadonlyArray<AppliedRecord> {
    const before = this.#unreachable
    const after = new Set(nodes)
    const changed = new Set([...after, ...before].filter((node) => after.has(node) !== before.has(node)))
    if (changed.size === 0) return []
    this.revision++
    this.#unreachable = after
    return [...this.#records.values()].flatMap((record) => {
      if (record.kind !== "endpoint" || !changed.has(record.nodeId)) return []
      this.#networks.get(record.networkId)?.active.delete(record.serviceId)
      return [{ before: record, after: record }]
    })
  }

  /** The nodes that new connections avoid. */
  get unreachable(): ReadonlySet<string> {
    return this.#unreachable
  }

  /** All current records, by key. */
  get records(): ReadonlyMap<string, NetworkRecord> {
    return this.#records
  }

  /** All current records, by network ID. */
  byNetwork(): ReadonlyMap<string, ReadonlyArray<NetworkRecord>> {
    const found = new Map<string, Array<NetworkRecord>>()
    for (const record of this.#records.values()) {
      const records = found.get(record.networkId)
      if (records === undefined) found.set(record.networkId, [record])
      else records.push(record)
    }
    return found
  }

  /** The networks that the node is on, by ID. */
  get networks(): ReadonlyArray<string> {
    return [...this.#networks.keys()].filter((id) => this.network(id) !== undefined)
  }

  network(id: string): AttachedNetwork["network"] | undefined {
    return this.#networks.get(id)?.network
  }

  peers(id: string): ReadonlyArray<Peer> {
    return [...(this.#networks.get(id)?.peers.values() ?? [])]
  }

  peer(id: string, nodeId: string): Peer | undefined {
    return this.#networks.get(id)?.peers.get(nodeId)
  }

  service(id: string, serviceId: string): ServiceRecord | undefined {
    return this.#networks.get(id)?.services.get(serviceId)
  }

  services(id: string): ReadonlyArray<ServiceRecord> {
    return [...(this.#networks.get(id)?.services.values() ?? [])]
  }

  endpoints(id: string): ReadonlyArray<Endpoint> {
    return [...(this.#networks.get(id)?.endpoints.values() ?? [])].flatMap((ofService) => [...ofService.values()])
  }

  /** Whether a name is that of a service, or of a container on another node than this one. */
  isNamedElsewhere(id: string, name: string, nodeId: string): boolean {
    return this.#find(id, "named", name.toLowerCase()).some((one) => isService(one) || one.nodeId !== nodeId)
  }

  /**
   * Whether a node may attach standalone containers: the network is a project's that allows it, and the node has a
   * container on it.
   */
  isOpenTo(id: string, nodeId: string): boolean {
    const isOpen = isOpenNetwork(this.services(id).map(({ opensNetwork }) => opensNetwork))
    return isOpen && this.endpoints(id).some((endpoint) => endpoint.nodeId === nodeId)
  }

  /** The attachment IDs of a node's standalone containers. */
  attachedOn(nodeId: string): ReadonlyArray<string> {
    const containers = [...this.#networks.values()].flatMap(({ endpoints }) => [...(endpoints.get("")?.values() ?? [])])
    return containers.filter((one) => one.nodeId === nodeId).map(({ taskId }) => taskId)
  }

  /** The endpoints of a service that new connections may go to, in the order of their task IDs. */
  activeEndpoints(id: string, serviceId: string): ReadonlyArray<Endpoint> {
    const members = this.#networks.get(id)
    const known = members?.active.get(serviceId)
    if (known !== undefined) return known
    const endpoints = [...(members?.endpoints.get(serviceId)?.values() ?? [])]
    const healthy = endpoints.filter(isActive)
    const lost = endpoints.filter((endpoint) => stateOf(endpoint) === "lost" && !this.#unreachable.has(endpoint.nodeId))
    const serves = (endpoint: Endpoint): boolean =>
      stateOf(endpoint) !== "withdrawn" && !this.#unreachable.has(endpoint.nodeId)
    const usual = healthy.length > 0 ? healthy : endpoints.filter((endpoint) => stateOf(endpoint) === "starting")
    const active = lost.length > 0 && !healthy.some(serves) ? lost : usual
    active.sort((a, b) => (a.taskId < b.taskId ? -1 : 1))
    const reachable = active.filter(({ nodeId }) => !this.#unreachable.has(nodeId))
    const staying = reachable.filter(serves)
    // An endpoint that may fail is better than none.
    const fallback = reachable.length > 0 ? reachable : active
    const chosen = staying.length === 0 && this.#policy.routesToLastTask ? fallback : staying
    members?.active.set(serviceId, chosen)
    return chosen
  }

  /** The IDs of a service's tasks that clients of its published ports may wait for. */
  awaitedTasks(id: string, serviceId: string): ReadonlyArray<string> {
    const endpoints = [...(this.#networks.get(id)?.endpoints.get(serviceId)?.values() ?? [])]
    return endpoints.filter((endpoint) => stateOf(endpoint) === "awaited").map(({ taskId }) => taskId)
  }

  /** A task's endpoint on a network. */
  endpointOf(id: string, taskId: string): Endpoint | undefined {
    const record = this.#records.get(`endpoint ${id} ${taskId}`)
    return record?.kind === "endpoint" ? record : undefined
  }

  /**
   * The addresses of a name, for a container on these networks. The first network that knows the name decides, and the
   * result is undefined if none does. A name is a service's or its alias, `tasks.NAME` for the tasks behind it, or a
   * container's. `NAME.NETWORK` asks one network. The result is empty for a project's service without tasks. `asker` is
   * the ID of the task that asks.
   */
  resolve(networkIds: ReadonlyArray<string>, asked: string, asker = ""): ReadonlyArray<string> | undefined {
    const found = this.resolution(networkIds, asked, { taskId: asker })
    return found?.isMissing ? undefined : found?.addresses
  }

  /** Looks up a name as `resolve` does. The result also says if the order matters, or if the name is missing. */
  resolution(networkIds: ReadonlyArray<string>, asked: string, asker: Asker): Resolution | undefined {
    const name = asked.toLowerCase().replace(/\.$/, "")
    const found = this.#firstAnswer(networkIds, name, asker)
    if (!found?.isOrdered) return found

    // Published ports lead to the network with the default route, so a server has to listen there.
    return (
      networkIds
        .flatMap((id) => this.network(id) ?? [])
        .sort((a, b) => byGatewayOrder(a.Spec, b.Spec))
        .map(({ ID }) => this.#firstAnswer([ID], name, asker))
        .find((answer) => answer?.isOrdered) ?? found
    )
  }

  /** The service that has this virtual IP on the network. */
  serviceAt(id: string, address: string): ServiceRecord | undefined {
    return this.#find(id, "at", address).find(isService)
  }

  /** The task or container that has this address on the network. */
  endpointAt(id: string, address: string): Endpoint | undefined {
    return this.#find(id, "at", address).find(isEndpoint)
  }

  /**
   * The endpoints behind a virtual IP, or the one with this address, for a container on these networks. Undefined if it
   * is unused.
   */
  endpointsAt(networkIds: ReadonlyArray<string>, address: string): ReadonlyArray<Endpoint> | undefined {
    for (const id of networkIds) {
      const [found] = this.#find(id, "at", address)
      if (found !== undefined) return found.kind === "service" ? this.activeEndpoints(id, found.serviceId) : [found]
    }
    return undefined
  }

  /** The name of an address, as NAME.NETWORK, for a container on these networks. */
  nameOf(networkIds: ReadonlyArray<string>, address: string): string | undefined {
    for (const id of networkIds) {
      const [name] = this.#find(id, "at", address)[0]?.names ?? []
      if (name !== undefined) return `${name}.${this.network(id)?.Spec.Name ?? ""}`
    }
    return undefined
  }

  #find(id: string, by: "named" | "at", value: string): ReadonlyArray<Member> {
    this.#index ??= indexOf(this.#records)
    // Sorted, so that no answer depends on when the view was built.
    return [...this.#index.get(`${id} ${by} ${value}`)].sort().flatMap((key) => {
      const record = this.#records.get(key)
      return record?.kind === "service" || record?.kind === "endpoint" ? [record] : []
    })
  }

  #firstAnswer(networkIds: ReadonlyArray<string>, name: string, asker: Asker): Resolution | undefined {
    let missing: Resolution | undefined
    for (const id of networkIds) {
      const members = this.#networks.get(id)
      if (members === undefined) continue
      const suffix = `.${members.network?.Spec.Name.toLowerCase() ?? ""}`
      const found =
        this.#lookUp(id, name, asker) ??
        (name.endsWith(suffix) ? this.#lookUp(id, name.slice(0, -suffix.length), asker) : undefined)
      if (found?.isMissing) missing = found
      else if (found !== undefined) return found
    }
    return missing
  }

  #lookUp(id: string, name: string, asker: Asker): Resolution | undefined {
    const ofTasks = name.startsWith("tasks.")
    const services = this.#find(id, "named", ofTasks ? name.slice("tasks.".length) : name).filter(isService)
    const containers = this.#containersNamed(id, name)
    if (services.length + containers.length === 0) return undefined

    const own = this.endpointOf(id, asker.taskId)
    const isOwnName = [...services, ...containers].every(({ serviceId }) => serviceId === own?.serviceId)
    if (own && isOwnName && !ofTasks && services[0]?.resolvesToSelf)
      return { addresses: addressesOf([own, ...this.#otherReplicas(own)]), isOrdered: true }

    // A health check that uses its service's name has to test its own task, and not the one that it replaces.
    if (own && stateOf(own) === "starting" && !ofTasks && services.some(({ serviceId }) => serviceId === own.serviceId))
      return { addresses: addressesOf([own]) }

    // Without a health check, a task is ready as soon as it can ask. The leader learns that later.
    const isReady = own && asker.hasHealthCheck === false && !hasBeenHealthy(own)
    const tasksOf = (serviceId: string): ReadonlyArray<Endpoint> => [
      ...(isReady && own.serviceId === serviceId ? [own] : []),
      ...this.activeEndpoints(id, serviceId),
    ]
    const ofServices = services.flatMap(({ serviceId, virtualIp }) => {
      if (ofTasks || virtualIp === undefined) return addressesOf(tasksOf(serviceId))
      return this.#policy.resolvesIdleServices || this.#hasBackend(id, serviceId) ? [virtualIp] : []
    })
    // As in Docker, a name that is a service's and also a hostname has the addresses of both.
    const addresses = [...new Set([...ofServices, ...addressesOf(containers)])]
    return addresses.length > 0 || services.some(({ keepsNames }) => keepsNames)
      ? { addresses }
      : { addresses, isMissing: true }
  }

  #containersNamed(id: string, name: string): ReadonlyArray<Endpoint> {
    const all = this.#find(id, "named", name).filter(isEndpoint)
    const present = all.filter(({ lost, names }) => !lost || names.some((own) => own.toLowerCase() === name))
    return present.length > 0 ? present : all.filter(({ nodeId }) => !this.#unreachable.has(nodeId))
  }

  /**
   * Whether a service has a task that makes its name resolve. In Docker the name exists from when its first task is
   * healthy until its last one has exited, or its node is lost.
   */
  #hasBackend(id: string, serviceId: string): boolean {
    const endpoints = [...(this.#networks.get(id)?.endpoints.get(serviceId)?.values() ?? [])]
    return endpoints.some((endpoint) => hasBeenHealthy(endpoint) && !this.#unreachable.has(endpoint.nodeId))
  }

  /**
   * The other replicas of a task's service, without its predecessor or successor. There are none until the task is
   * healthy, because its health check could otherwise reach them.
   */
  #otherReplicas(own: Endpoint): ReadonlyArray<Endpoint> {
    if (!isActive(own) && stateOf(own) !== "lost") return []
    return this.activeEndpoints(own.networkId, own.serviceId).filter((other) => slotOf(other) !== slotOf(own))
  }

  #put(key: string, record: NetworkRecord): void {
    this.#records.set(key, record)
    if (this.#index) for (const place of placesOf(record)) this.#index.add(place, key)
    const members = this.#members(record.networkId)
    if (record.kind === "network") members.network = record.network
    if (record.kind === "peer") members.peers.set(record.nodeId, record)
    if (record.kind === "service") members.services.set(record.serviceId, record)
    if (record.kind !== "endpoint") return
    const { serviceId, taskId } = record
    if (mayGetConnections(record)) members.active.delete(serviceId)
    const endpoints = members.endpoints.get(serviceId)
    if (endpoints) endpoints.set(taskId, record)
    else members.endpoints.set(serviceId, new Map([[taskId, record]]))
  }

  #drop(key: string, record: NetworkRecord): void {
    this.#records.delete(key)
    if (this.#index) for (const place of placesOf(record)) this.#index.delete(place, key)
    const members = this.#members(record.networkId)
    if (record.kind === "network") members.network = undefined
    if (record.kind === "peer") members.peers.delete(record.nodeId)
    if (record.kind === "service") members.services.delete(record.serviceId)
    if (record.kind === "endpoint") {
      const { serviceId, taskId } = record
      if (mayGetConnections(record)) members.active.delete(serviceId)
      const endpoints = members.endpoints.get(serviceId)
      endpoints?.delete(taskId)
      if (endpoints?.size === 0) members.endpoints.delete(serviceId)
    }
    if (members.network === undefined && members.peers.size + members.services.size + members.endpoints.size === 0)
      this.#networks.delete(record.networkId)
  }

  #members(id: string): Members {
    const known = this.#networks.get(id)
    if (known !== undefined) return known
    const members: Members = {
      network: undefined,
      peers: new Map(),
      services: new Map(),
      endpoints: new Map(),
      active: new Map(),
    }
    this.#networks.set(id, members)
    return members
  }
}

const isService = (member: Member): member is ServiceRecord => member.kind === "service"
const isEndpoint = (member: Member): member is Endpoint => member.kind === "endpoint"

/**
 * A task's name without its ID. The name is SERVICE.SLOT.ID, with the node in place of the slot if the service is
 * global.
 */
const slotOf = ({ names: [name = ""] }: Endpoint): string => name.slice(0, name.lastIndexOf("."))

/** The addresses of these endpoints, IPv4 first. */
export const addressesOf = (endpoints: ReadonlyArray<Endpoint>): ReadonlyArray<string> => [
  ...endpoints.map(({ address }) => address),
  ...endpoints.flatMap(({ address6 }) => address6 ?? []),
]

function indexOf(records: ReadonlyMap<string, NetworkRecord>): KeyIndex<string> {
  const index = new KeyIndex<string>()
  for (const [key, record] of records) for (const place of placesOf(record)) index.add(place, key)
  return index
}

/** The index keys under which a record is found. */
function placesOf(record: NetworkRecord): ReadonlyArray<string> {
  if (record.kind === "network" || record.kind === "peer") return []
  const { networkId } = record
  const names = record.kind === "endpoint" && record.lost ? [...record.names, ...record.lost.names] : record.names
  const address = record.kind === "service" ? record.virtualIp : record.address
  return [
    ...names.map((name) => `${networkId} named ${name.toLowerCase()}`),
    ...(address ? [`${networkId} at ${address}`] : []),
    ...(record.kind === "endpoint" && record.address6 ? [`${networkId} at ${record.address6}`] : []),
  ]
}
