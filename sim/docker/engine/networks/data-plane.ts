import type { Instant, Millis } from "../../../../core/instant.ts"
import { contains, parseAddress, parseCidr } from "../../../../core/ip.ts"
import { namespaceLabel } from "../../../../core/model/stack.ts"
import { taskIdLabel } from "../../../../nodes/agent/container-request.ts"
import type { NetworkOutline } from "../../../../nodes/agent/node-networks.ts"
import type { NetworkView } from "../../../../nodes/network/view.ts"
import type { Direction, Route } from "../../kernel/route.ts"
import { isLoopback, Socket } from "../../kernel/socket.ts"
import { baseOf, hostnameOf, isOnHostNetwork, isUp, type SimulatedContainer } from "../containers/container.ts"
import type { SimulatedEngine } from "../simulated-engine.ts"
import { ownerOfPort } from "./node-ports.ts"
import type { Attempt, Connection, NetworkSandbox } from "./sandbox.ts"

/** A host as the networks of containers see it. */
export interface DataPlaneHost {
  readonly name: string
  /** The host's IP address, if containers reach its ports there. */
  readonly addr?: string
  readonly dataPlane: DataPlane
  readonly nodeId: string
  readonly running: boolean
  readonly engine: SimulatedEngine
  /** What the host's node believes of its networks. */
  readonly view: NetworkView | undefined
  /** A part of `view` that needs no index of all endpoints. */
  readonly outline: NetworkOutline | undefined
}

export interface DataPlaneOptions {
  readonly now: () => Instant
  readonly after: (delay_ms: Millis, act: () => void) => void
  readonly hosts: () => ReadonlyArray<DataPlaneHost>
  /**
   * Whether packets get from one host to another. `packet_ms` returns how long the next one takes, or undefined if it
   * is lost.
   */
  readonly passes: (from: string, to: string) => boolean
  readonly packet_ms: (from: string, to: string) => Millis | undefined
  /** Names that look like outside domains, but were meant for services. */
  readonly ignoredNames?: ReadonlySet<string>
  /** Whether a stand-in's page says which server it stands for, because nothing else tells the user. */
  readonly namesStandIns?: boolean
}

/** Who connects to a port of a host. */
interface PortClient {
  /** The client's host. Absent for a client outside the cluster. */
  readonly from?: DataPlaneHost
  /** Chooses among the routing mesh's tasks, in place of the node's own count. */
  readonly turn?: number | undefined
  /** Whether the client has named localhost, so that the address that a port is bound to does not matter. */
  readonly isLocal?: boolean
  /** For a client on the host's own network: the loopback address that it has connected to. */
  readonly loopback?: string
}

/** The hosts that a connection passes. */
interface Path {
  /** The client's host, or undefined if the client is outside the cluster. */
  readonly from: DataPlaneHost | undefined
  /** The host whose published port the client has connected to. */
  readonly via?: DataPlaneHost
  readonly to: DataPlaneHost
}

/** The links of a path, each from the client's side to the server's. */
function linksOf({ from, via, to }: Path): ReadonlyArray<readonly [DataPlaneHost, DataPlaneHost]> {
  const first = from ?? via ?? to
  if (via === undefined) return [[first, to]]
  return [
    [first, via],
    [via, to],
  ]
}

const stackOf = ({ Request }: SimulatedContainer): string | undefined =>
  Request.spec.ContainerSpec?.Labels?.[namespaceLabel]

/** How many attempts are kept of one container: those of some seconds of steady traffic. */
const attempts_max = 256

/** The address of every name outside the cluster (TEST-NET-1, RFC 5737). */
const outside = "192.0.2.1"
const isPrivate = (address: string): boolean => /^(10|192\.168|172\.(1[6-9]|2\d|3[01]))\./.test(address)

/**
 * What containers on a host reach. Names and virtual IPs are what the host's node believes, which may be late; what answers is what the other
 * host's engine really runs. So a connection goes to a dead task until the node has heard of its end.
 */
export class DataPlane {
  readonly #host: DataPlaneHost
  readonly #options: DataPlaneOptions
  /** How many connections went to each virtual IP or published port: its endpoints take turns. */
  readonly #turns = new Map<string | number, number>()

  /** The latest attempts of each container, by its request: a container's object changes with its state. */
  readonly #attempts = new WeakMap<SimulatedContainer["Request"], Array<Attempt>>()

  constructor(host: DataPlaneHost, options: DataPlaneOptions) {
    this.#host = host
    this.#options = options
  }

  sandbox(container: SimulatedContainer): NetworkSandbox {
    return {
      interfaces: () => addressesOf(container).map((address) => ({ address })),
      resolve: (name) => {
        const addresses = this.#resolve(container, name)
        if (!addresses?.length) this.#note(container, { target: name, state: "unknown name" })
        return addresses
      },
      connect: (address, port) => {
        const connection = this.#connect(container, address, port)
        if (!isLoopback(address) || connection.state !== "open")
          this.#note(container, { target: address, port, state: connection.state, hop: connection.hop })
        return connection
      },
      askedPlaceholder: (since) => this.#askedPlaceholder(container, since),
    }
  }

  /** The latest attempts of a container on this host, the oldest first. */
  attemptsOf({ Request }: SimulatedContainer): ReadonlyArray<Attempt> {
    return this.#attempts.get(Request) ?? []
  }

  #note({ Request }: SimulatedContainer, attempt: Omit<Attempt, "at">): void {
    const attempts = this.#attempts.get(Request) ?? []
    if (attempts.push({ at: this.#options.now(), ...attempt }) > attempts_max) attempts.shift()
    this.#attempts.set(Request, attempts)
  }

  /**
   * Connects from this host to the one with an address, or without a port pings it. Undefined if no host has the
   * address.
   */
  connectToHost(address: string, port: number | undefined): Connection | undefined {
    const from = this.#host
    if (port !== undefined && isLoopback(address)) return this.accept(port, { from, loopback: address })
    const to = this.#options.hosts().find(({ addr }) => addr === address)
    if (to === undefined) return undefined
    if (port !== undefined) return to.dataPlane.accept(port, { from })
    return this.#passes({ from, to }) ? { state: "open", route: this.#route({ from, to }) } : { state: "unreachable" }
  }

  /** Accepts a connection at a TCP port of this host. */
  accept(port: number, { from, turn, isLocal, loopback }: PortClient = {}): Connection {
    const via = this.#host
    const here = { from, via, to: via }
    if (!this.#passes(here)) return { state: "unreachable", hop: { entry: via.name } }

    const owner = ownerOfPort(via, port, this.#options.now(), isLocal ? undefined : (loopback ?? via.addr))
    if (owner && owner.kind !== "mesh") {
      const published = owner.kind === "task" ? [owner.port] : []
      const source = loopback && isOnHostNetwork(owner.container) ? loopback : from?.addr
      return this.#answer(here, owner.container, owner.port, published, source)
    }

    const targets = owner?.targets() ?? []
    const target = turn === undefined ? this.#inTurn(port, targets) : targets[turn % targets.length]
    if (target === undefined) return { state: "refused", route: this.#route(here), hop: { entry: via.name } }
    const task = this.#reachTask(target)
    if (task === undefined) return { state: "unreachable", hop: { entry: via.name, taskId: target.taskId } }
    return this.#answer({ from, via, to: task.host }, task.container, target.port, [target.port], from?.addr)
  }

  #resolve(container: SimulatedContainer, name: string): ReadonlyArray<string> | undefined {
    if (name === hostnameOf(container)) return [addressesOf(container)[0]?.replace(/\/.*/, "") ?? "127.0.0.1"]
    const taskId = container.Request.labels[taskIdLabel] ?? ""
    const asker = { taskId, hasHealthCheck: container.Healthcheck !== undefined }
    const found = this.#host.view?.resolution(networksOf(container), name, asker)
    if (found) return found.isMissing ? undefined : found.addresses
    return hasWayOut(container) && this.#isOutside(name) ? [outside] : undefined
  }

  /** Whether a name is an outside domain, and not a name in a network that the container is not on. */
  #isOutside(name: string): boolean {
    const [, domain] = /\.([a-z][\w-]*)\.?$/i.exec(name) ?? []
    if (domain === undefined || name.startsWith("tasks.") || this.#options.ignoredNames?.has(name.toLowerCase()))
      return false
    return !this.#options.hosts().some(({ outline }) => outline?.networks.some(({ Spec }) => Spec.Name === domain))
  }

  #connect(container: SimulatedContainer, address: string, port: number | undefined): Connection {
    const from = this.#host
    if (isLoopback(address)) {
      // A container knows its own port best, so any port that it tries counts as published.
      const own = this.#answer({ from, to: from }, container, port, port === undefined ? [] : [port], "127.0.0.1")
      return (own.state === "refused" && isOnHostNetwork(container) && this.connectToHost(address, port)) || own
    }

    const endpoints = from.view?.endpointsAt(networksOf(container), address)
    if (endpoints === undefined) {
      const atHost = hasWayOut(container) ? this.connectToHost(address, port) : undefined
      return atHost ?? noEndpoint(container, address)
    }

    const endpoint = this.#inTurn(address, endpoints)
    if (endpoint === undefined) return { state: "refused" }
    const task = this.#reachTask(endpoint)
    if (task === undefined) return { state: "unreachable", hop: { taskId: endpoint.taskId } }
    const source = addressesOf(container).at(-1)?.replace(/\/.*/, "")
    return this.#answer({ from, to: task.host }, task.container, port, this.#published(endpoint.serviceId), source)
  }

  #askedPlaceholder(client: SimulatedContainer, since: Instant): string | undefined {
    for (const { engine } of this.#options.hosts()) {
      const asked = engine
        .containers()
        .find((one) => stackOf(one) === stackOf(client) && engine.servers.isAskedPlaceholder(one, since))
      if (asked) return asked.Request.labels["com.docker.swarm.service.name"] ?? asked.Name
    }
    return undefined
  }

  #inTurn<A>(key: string | number, choices: ReadonlyArray<A>): A | undefined {
    const turn = this.#turns.get(key) ?? 0
    if (choices.length > 1) this.#turns.set(key, turn + 1)
    return choices[turn % choices.length]
  }

  /**
   * The host and the container of a task or an attachment. Undefined if it does not run, or this host cannot reach it.
   */
  #reachTask({ nodeId, taskId }: { readonly nodeId: string; readonly taskId: string }) {
    const host = this.#options.hosts().find((other) => other.nodeId === nodeId)
    if (host === undefined || !this.#passes({ from: this.#host, to: host })) return undefined
    const isWanted = ({ Request, State }: SimulatedContainer): boolean =>
      Request.labels[taskIdLabel] === taskId ||
      State.Addresses?.some(({ AttachmentID }) => AttachmentID === taskId) === true
    const container = host.engine.containers().find((other) => other.State.Status === "running" && isWanted(other))
    return container && { host, container }
  }

  #answer(
    path: Path,
    server: SimulatedContainer,
    port: number | undefined,
    published: ReadonlyArray<number>,
    source: string | undefined,
  ): Connection {
    const host = path.to
    const route = this.#route(path, server)
    const taskId = server.Request.labels[taskIdLabel]
    const hop = { ...(taskId && { taskId }), server: { host: host.name, id: server.Id, port } }
    host.engine.servers.noteClient(server.Id, source)
    if (port !== undefined && !host.engine.servers.listens(this.#options.now(), server.Id, port, published, source)) {
      return { state: "refused", route, hop }
    }
    const { open, ...found } = host.engine.servers.at(server, port, source)
    const named = this.#options.namesStandIns && { standsFor: baseOf(server) }
    const service = path.via && server.Request.labels["com.docker.swarm.service.name"]
    const page = service && { page: `Service: ${service}\nTask: ${server.Name}\nNode: ${host.name}\n` }
    return {
      state: "open",
      route,
      hop,
      server: { ...named, ...page, ...found, ...(open && { open: () => this.#across(open, path, route) }) },
    }
  }

  #route(path: Path, server?: SimulatedContainer): Route {
    const { to } = path
    return {
      passes: () => this.#passes(path),
      isCutOff() {
        // Whether the task is cut off depends on the view of the node that has chosen it.
        const { via, from } = path
        const taskId = server?.Request.labels[taskIdLabel]
        if (taskId === undefined || (via ?? from) === to) return false
        const view = via ? via.outline?.ingress : from?.view
        return view?.networks.some((id) => view.endpointOf(id, taskId)?.isCutOff) ?? false
      },
      hasServer() {
        const state = server && to.engine.container(server.Id)?.State
        return to.running && state !== undefined && isUp(state)
      },
      packet_ms: (direction) => this.#packetTime(path, direction),
      after: this.#options.after,
    }
  }

  #passes(path: Path): boolean {
    const { passes } = this.#options
    return linksOf(path).every(([a, b]) => a.running && b.running && passes(a.name, b.name) && passes(b.name, a.name))
  }

  #packetTime(path: Path, direction: Direction): Millis | undefined {
    const { packet_ms } = this.#options
    let total_ms = 0
    for (const [a, b] of linksOf(path)) {
      const link_ms = direction === "out" ? packet_ms(a.name, b.name) : packet_ms(b.name, a.name)
      if (link_ms === undefined) return undefined
      total_ms += link_ms
    }
    return total_ms
  }

  /** Opens a socket over a path. It stalls in a partition, and is reset once one of its hosts is back from a crash. */
  #across(open: () => Socket, { from, to }: Path, route: Route): Socket {
    // The server may have stopped during the handshake.
    if (!route.hasServer()) {
      const [client, server] = Socket.pair()
      server.close()
      return client
    }
    const socket = open()
    const engines = [from?.engine, to.engine]
    const passes = (): boolean => {
      const isOpen = route.passes()
      if (isOpen && (from?.engine !== engines[0] || to.engine !== engines[1])) socket.close()
      return isOpen
    }
    return socket.through({ ...route, passes })
  }

  /** The containers' ports that a service publishes through the routing mesh. */
  #published(serviceId: string): ReadonlyArray<number> {
    const records = this.#host.outline?.published ?? []
    return records.flatMap((record) =>
      record.serviceId === serviceId ? (record.ports ?? []).map(({ targetPort }) => targetPort) : [],
    )
  }
}

/** The IDs of the cluster's networks that a container is on. */
const networksOf = ({ Request }: SimulatedContainer): ReadonlyArray<string> =>
  (Request.networks ?? []).flatMap(({ id, spec }) => (spec && !spec.Ingress ? [id] : []))

/** A container's addresses, in CIDR form. */
const addressesOf = ({ Request }: SimulatedContainer): ReadonlyArray<string> =>
  (Request.networks ?? []).flatMap(({ addresses }) => addresses)

const hasWayOut = ({ Request: { networks = [] } }: SimulatedContainer): boolean =>
  networks.length === 0 || networks.some(({ spec }) => spec?.Internal !== true)

/** The result of connecting to an address that nothing in the container's networks has. */
function noEndpoint(container: SimulatedContainer, text: string): Connection {
  const address = parseAddress(text)
  const isNeighbour = addressesOf(container).some((own) => {
    const subnet = parseCidr(own)
    return address !== undefined && subnet !== undefined && contains(subnet, address)
  })
  if (isNeighbour) return { state: "unreachable" }
  return !isPrivate(text) && hasWayOut(container) ? { state: "open" } : { state: "silent" }
}
