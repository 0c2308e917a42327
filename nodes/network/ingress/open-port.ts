import { Balancer } from "./balancer.ts"
import type { PublishedPort } from "./published-port.ts"
import type { TaskDialer } from "./reach.ts"
import { type IngressRoute, noTargets } from "./routes.ts"
import { TcpPort } from "./tcp-port.ts"
import { UdpPort } from "./udp-port.ts"

export interface PortStanding {
  readonly protocol: "tcp" | "udp"
  readonly publishedPort: number
  readonly listening: boolean
  /** Set if the last attempt to listen failed. */
  readonly isTaken?: true
  readonly connections: number
}

/**
 * A period in which clients wait for a port's first task instead of being refused. Ports that begin to wait together
 * share one.
 */
export interface Hold {
  isOver: boolean
}

/** What the ports of a node have in common. A port has no timers of its own, because there may be thousands. */
export interface PortOwner {
  readonly reach: TaskDialer
  readonly host: string
  readonly warn: (message: string) => void
  readonly hold: () => Hold
  /** Called when a port cannot be opened, once and not for each retry. */
  readonly lost: (port: OpenPort, reason: string) => void
  readonly regained: () => void
}

/** How long the warning that a port is full is not repeated. */
const fullWarning_ms = 600_000

/** A published port, which another process may hold for a while. */
export class OpenPort {
  readonly #balancer = new Balancer()
  readonly #owner: PortOwner
  #route: IngressRoute
  #port: PublishedPort | undefined
  #listening = false
  #isTaken = false
  #fullAt = Number.NEGATIVE_INFINITY
  /** The period in which clients wait for a task. Undefined once the port has one, or its task has failed to start. */
  #hold: Hold | undefined

  constructor(owner: PortOwner, route: IngressRoute) {
    this.#owner = owner
    this.#route = route
    if (route.targets.length === 0) this.#hold = owner.hold()
    this.set(route)
  }

  get route(): IngressRoute {
    return this.#route
  }

  get name(): string {
    return `${this.#route.publishedPort}/${this.#route.protocol}`
  }

  get isTaken(): boolean {
    return this.#isTaken
  }

  set(route: IngressRoute): void {
    const known = this.#route.awaited
    this.#route = route
    this.#balancer.set(route.targets, route.shift)

    // Clients wait while a task starts, because a server that orders a certificate gets the challenge before its first
    // health check.
    const hasFailedToStart = known !== undefined && route.awaited === undefined
    if (route.targets.length > 0 || hasFailedToStart) this.#hold = undefined
    else if (route.awaited?.some((taskId, at) => known?.[at] !== taskId && !known?.includes(taskId)))
      this.#hold = this.#owner.hold()
  }

  /** The route for the kernel. It has no targets while another process holds the port. */
  get forwarded(): IngressRoute {
    const { protocol, publishedPort, targets } = this.#route
    if (this.#isTaken) return { protocol, publishedPort, targets: noTargets }
    return this.#hold?.isOver === false ? { protocol, publishedPort, targets, isOpening: true } : this.#route
  }

  get standing(): PortStanding {
    const { protocol, publishedPort } = this.#route
    return {
      protocol,
      publishedPort,
      listening: this.#listening,
      connections: this.#port?.count ?? 0,
      ...(this.#isTaken && { isTaken: true }),
    }
  }

  /** Starts listening, unless the port already has a socket. */
  listen(): void {
    if (this.#port) return
    const { protocol, publishedPort } = this.#route
    const reach = { ...this.#owner.reach, full: () => this.#warnFull() }
    const port = new (protocol === "tcp" ? TcpPort : UdpPort)(reach, this.#balancer)
    this.#port = port
    const listening = (): void => {
      this.#listening = true
      if (!this.#isTaken) return
      this.#isTaken = false
      this.#owner.regained()
    }
    port.listen(this.#owner.host, publishedPort, listening, (error) => {
      if (this.#port === port) this.fail(error.message)
    })
  }

  fail(reason: string): void {
    this.close()
    if (this.#isTaken) return
    this.#isTaken = true
    this.#owner.lost(this, reason)
  }

  close(): void {
    this.#listening = false
    this.#port?.close()
    this.#port = undefined
  }

  #warnFull(): void {
    if (performance.now() < this.#fullAt + fullWarning_ms) return
    this.#fullAt = performance.now()
    const limit = this.#owner.reach.limits.connections
    this.#owner.warn(`published port ${this.name} refuses clients: the daemon forwards at most ${limit} at a time`)
  }
}
