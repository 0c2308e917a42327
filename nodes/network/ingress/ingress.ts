import * as Effect from "effect/Effect"
import type * as Scope from "effect/Scope"
import type { TaskAddress } from "./dial.ts"
import type { PortHandover } from "./handover.ts"
import { defaultIngressLimits, type IngressLimits } from "./limits.ts"
import { type Hold, OpenPort, type PortOwner, type PortStanding } from "./open-port.ts"
import { groupRoutes, type IngressRoute, isRange, noTargets, portId } from "./routes.ts"
import type { Tunnel } from "./tunnel.ts"

export interface IngressOptions {
  readonly nodeId: string
  readonly addressOf: (taskId: string) => TaskAddress | undefined
  readonly tunnel: Tunnel
  /** The address to listen on. Default: all ("::"). */
  readonly host?: string
  readonly limits?: Partial<IngressLimits>
  /**
   * Called with all routes whenever they change, so that the kernel can forward them. Ports that another process holds
   * have no targets. Resolves once the kernel's rules are in place.
   */
  readonly forward?: (routes: ReadonlyArray<IngressRoute>) => Promise<void>
  readonly warn: (message: string) => void
}

/** The published ports of a node. */
export interface Ingress {
  /** Listens on exactly these ports. Connections to removed tasks are left to close by themselves. */
  readonly set: (routes: ReadonlyArray<IngressRoute>) => void
  /** Replaces the port handovers. Resolves once the kernel's rules are in place. */
  readonly handOver: (handovers: ReadonlyArray<PortHandover>) => Promise<void>
  /** The state of each published port: whether the daemon listens on it, and how many connections it has. */
  readonly ports: () => ReadonlyArray<PortStanding>
}

/**
 * Creates a node's ingress. It listens on the published ports whether or not the node has a task of their service.
 * Closing the scope closes them all.
 */
export const makeIngress = (options: IngressOptions): Effect.Effect<Ingress, never, Scope.Scope> =>
  Effect.acquireRelease(
    Effect.sync(() => new Ports(options)),
    (ports) => Effect.sync(() => ports.close()),
  )

/** The number of sockets that are opened or closed in one turn of the event loop, which takes about 10 ms. */
const socketsPerTurn = 100

/** How long lost and regained ports are collected, so that they share one change of the kernel's rules. */
const gather_ms = 50
const namedLosses_max = 5

const nextTurn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))

/**
 * Acts on ports in portions, starting at once. Several calls take turns, so a short list never waits for a long one.
 */
async function inTurns(ports: ReadonlyArray<OpenPort>, act: (port: OpenPort) => void): Promise<void> {
  for (let at = 0; at < ports.length; at += socketsPerTurn) {
    if (at > 0) await nextTurn()
    ports.slice(at, at + socketsPerTurn).forEach(act)
  }
}

const idOf = ({ protocol, publishedPort }: IngressRoute): number => portId(protocol, publishedPort)

class Ports implements Ingress {
  readonly #options: IngressOptions
  readonly #limits: IngressLimits
  readonly #owner: PortOwner
  #open = new Map<number, OpenPort>()
  /** Ports that are no longer published, until it is their turn to close. */
  readonly #closing = new Map<number, OpenPort>()
  /** Ports that stay closed, because they would use up the daemon's file descriptors. */
  #surplus = new Set<OpenPort>()
  #published: ReadonlyArray<IngressRoute> = []
  #handovers: ReadonlyMap<number, PortHandover> = new Map()
  /** The waiting period shared by all ports that begin to wait for a task in the current change. */
  #hold: Hold | undefined
  #losses: Array<string> = []
  #gathering: NodeJS.Timeout | undefined
  #retrying: NodeJS.Timeout | undefined
  #isClosed = false

  constructor(options: IngressOptions) {
    const { nodeId, addressOf, tunnel, warn, host = "::" } = options
    this.#options = options
    this.#limits = { ...defaultIngressLimits, ...options.limits }
    this.#owner = {
      reach: { nodeId, addressOf, tunnel, limits: this.#limits },
      host,
      warn,
      hold: () => this.#hold ?? this.#beginHold(),
      lost: (port, reason) => {
        this.#losses.push(`published port ${port.name} cannot be opened: ${reason}`)
        this.#reportSoon()
        this.#retryLater()
      },
      regained: () => this.#reportSoon(),
    }
  }

  readonly set = (routes: ReadonlyArray<IngressRoute>): void => {
    this.#published = routes
    void this.#apply()
  }

  readonly handOver = async (handovers: ReadonlyArray<PortHandover>): Promise<void> => {
    // A port that has just become free must be forwarded without a gap when its handover ends.
    await this.#retry()
    this.#handovers = new Map(handovers.map((handover) => [portId(handover.protocol, handover.port), handover]))
    await this.#apply()
  }

  readonly ports = (): ReadonlyArray<PortStanding> => [...this.#open.values()].map((port) => port.standing)

  /** Closes all ports. The kernel keeps forwarding. */
  close(): void {
    this.#isClosed = true
    clearTimeout(this.#gathering)
    clearTimeout(this.#retrying)
    void this.#keepOnly(new Map())
  }

  async #apply(): Promise<void> {
    if (this.#isClosed) return
    const routes = this.#published.filter((route) => {
      const handover = this.#handovers.get(idOf(route))
      return handover === undefined || handover.listen
    })
    const wanted = new Map<number, OpenPort>()
    const fresh: Array<OpenPort> = []
    const ofRanges: Array<OpenPort> = []
    for (const group of groupRoutes(routes).toSorted((a, b) => a.length - b.length)) {
      for (const route of group) {
        const known = this.#open.get(idOf(route))
        const port = known ?? new OpenPort(this.#owner, route)
        if (known) known.set(route)
        else fresh.push(port)
        if (isRange(group)) ofRanges.push(port)
        wanted.set(idOf(route), port)
      }
    }
    this.#hold = undefined
    this.#surplus = this.#surplusOf(ofRanges)
    void this.#keepOnly(wanted)

    // Set the kernel's rules before listening. A client that the daemon accepted first would lose its source address.
    await this.#forward()
    await inTurns(fresh, this.#listen)
  }

  /** The ports that exceed the limit. An open port stays open, so a new range takes nothing from an older one. */
  #surplusOf(ports: ReadonlyArray<OpenPort>): Set<OpenPort> {
    const excess = ports.length - this.#limits.rangePorts
    if (excess <= 0) return new Set()
    return new Set(ports.filter((port) => this.#surplus.has(port) || !this.#open.has(idOf(port.route))).slice(-excess))
  }

  #keepOnly(wanted: Map<number, OpenPort>): Promise<void> {
    const removed = [...this.#open.values()].filter(({ route }) => !wanted.has(idOf(route)))
    this.#open = wanted
    for (const port of removed) this.#closing.set(idOf(port.route), this.#closing.get(idOf(port.route)) ?? port)
    return inTurns(removed, ({ route }) => this.#release(idOf(route)))
  }

  #release(id: number): void {
    this.#closing.get(id)?.close()
    this.#closing.delete(id)
  }

  readonly #listen = (port: OpenPort): void => {
    const id = idOf(port.route)
    if (this.#open.get(id) !== port) return
    this.#release(id)
    if (this.#surplus.has(port)) port.fail("the daemon's limit of open files is too low for so many ports: raise it")
    else port.listen()
  }

  get #taken(): ReadonlyArray<OpenPort> {
    return [...this.#open.values()].filter(({ isTaken }) => isTaken)
  }

  async #retry(): Promise<void> {
    const taken = this.#taken
    if (taken.length === 0) return
    await inTurns(taken, this.#listen)
    // After one more turn of the event loop, each port has been bound or has failed.
    await nextTurn()
  }

  #retryLater(): void {
    this.#retrying ??= setTimeout(async () => {
      await this.#retry()
      this.#retrying = undefined
      if (this.#taken.length > 0) this.#retryLater()
    }, this.#limits.retry_ms).unref()
  }

  #beginHold(): Hold {
    const hold = { isOver: false }
    this.#hold = hold
    setTimeout(() => {
      const isWaitedFor = [...this.#open.values()].some(({ forwarded }) => forwarded.isOpening)
      hold.isOver = true
      if (isWaitedFor) void this.#forward()
    }, this.#limits.opening_ms).unref()
    return hold
  }

  #reportSoon(): void {
    this.#gathering ??= setTimeout(() => {
      const losses = this.#losses
      this.#losses = []
      this.#gathering = undefined
      for (const loss of losses.slice(0, namedLosses_max)) this.#options.warn(loss)
      if (losses.length > namedLosses_max)
        this.#options.warn(`in all, ${losses.length} published ports have just failed to open`)
      void this.#forward()
    }, gather_ms).unref()
  }

  #forward(): Promise<void> | undefined {
    if (this.#isClosed) return undefined
    const own = [...this.#open.values()].map(({ forwarded }) => forwarded)
    if (this.#handovers.size === 0) return this.#options.forward?.(own)

    const published = new Map(this.#published.map((route) => [idOf(route), route]))
    const handedOver = [...this.#handovers.values()].map(({ protocol, port, to = 0 }) => {
      const { targets = noTargets, shift = 0 } = published.get(portId(protocol, to)) ?? {}
      return { protocol, publishedPort: port, targets, shift }
    })
    return this.#options.forward?.([...own.filter((route) => !this.#handovers.has(idOf(route))), ...handedOver])
  }
}
