import type { Duplex } from "node:stream"
import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as Fiber from "effect/Fiber"
import * as Scope from "effect/Scope"
import { readOrEmpty } from "../../network/driver/connection-limits.ts"
import type { TaskAddress } from "../../network/ingress/dial.ts"
import type { PortHandover } from "../../network/ingress/handover.ts"
import { type Ingress, makeIngress } from "../../network/ingress/ingress.ts"
import { defaultIngressLimits } from "../../network/ingress/limits.ts"
import { groupRoutes, type IngressRoute, type RouteGroup } from "../../network/ingress/routes.ts"
import { TunnelServer } from "../../network/ingress/serve-tunnel.ts"
import { isTunnelHeader, type TunnelHeader } from "../../network/ingress/tunnel.ts"
import type { StreamHeader } from "../../transport/links/links.ts"
import type { Log } from "../logging/log.ts"
import { type NodeStreamOptions, openToNode, relayStream } from "./node-streams.ts"

export interface LiveIngressOptions extends NodeStreamOptions {
  /** The address at which published ports listen. */
  readonly host: string
  readonly opensNoPorts?: true | undefined
  readonly log: Log
  /** Where this host reaches the container of one of its tasks. */
  readonly addressOf: (taskId: string) => TaskAddress | undefined
  /** Has the kernel forward published ports where it can. */
  readonly forward: (routes: ReadonlyArray<IngressRoute>) => Promise<void>
}

/** The routing mesh of one node: its published ports, and the streams of other nodes' ports. */
export interface LiveIngress {
  readonly set: (routes: ReadonlyArray<IngressRoute>) => void
  /** Takes a stream that a peer has opened, either for a container here or to be passed on to another node. */
  readonly take: (header: StreamHeader, stream: Duplex) => void
  readonly ports: Ingress["ports"]
  readonly handOver: Ingress["handOver"]
}

export const makeLiveIngress: (options: LiveIngressOptions) => Effect.Effect<LiveIngress, never, Scope.Scope> =
  Effect.fnUntraced(function* ({ nodeId, host, opensNoPorts, log, links, leader, addressOf, forward }) {
    const limits = defaultIngressLimits
    const server = yield* Effect.acquireRelease(
      Effect.sync(() => new TunnelServer({ addressOf, limits })),
      (one) => Effect.sync(() => one.close()),
    )
    const ingress = yield* makeIngress({
      nodeId,
      addressOf,
      tunnel: { open: (to, header) => openToNode({ nodeId, links, leader }, to, { ...header }) },
      host,
      forward,
      limits: { rangePorts: spareDescriptors() },
      warn: (message) => log.warn("ingress", { reason: message }),
    })
    let published: ReadonlyArray<RouteGroup> = []
    return {
      ports: ingress.ports,
      handOver: ingress.handOver,
      set: (routes) => {
        published = groupRoutes(routes)
        if (!opensNoPorts) ingress.set(routes)
      },
      take: (header, stream) => {
        const { to } = header
        // Only ports that the cluster publishes may be reached through this node.
        const isPublished = isTunnelHeader(header) && published.some((group) => leadsTo(group, header))
        if (!isPublished || typeof to !== "string") stream.destroy()
        else if (to === nodeId) server.take(header, stream)
        else relayStream(links, header, to, stream)
      },
    }
  })

function leadsTo(group: RouteGroup, { taskId, port }: TunnelHeader): boolean {
  const target = group[0].targets.find((candidate) => candidate.taskId === taskId)
  return target !== undefined && group.some(({ shift = 0 }) => target.port + shift === port)
}

/**
 * The number of file descriptors that a port range may use. A quarter of the limit stays for links, storage, clients
 * and the ports of other services.
 */
function spareDescriptors(): number {
  const limit = /^Max open files +(\d+)/m.exec(readOrEmpty("/proc/self/limits"))?.[1]
  return limit === undefined ? Number.POSITIVE_INFINITY : Math.floor(0.75 * Number(limit))
}

/** The ingress of the node that this host is at present. A host that joins again is a new node. */
export class NodeIngress {
  readonly #make: (nodeId: string) => Effect.Effect<LiveIngress, never, Scope.Scope>
  readonly #outer: Scope.Scope
  #current: { readonly nodeId: string; readonly scope: Scope.Closeable; readonly ingress: LiveIngress } | undefined
  #handovers: ReadonlyArray<PortHandover> = []

  constructor(outer: Scope.Scope, make: (nodeId: string) => Effect.Effect<LiveIngress, never, Scope.Scope>) {
    this.#outer = outer
    this.#make = make
  }

  set(nodeId: string, routes: ReadonlyArray<IngressRoute>): void {
    if (this.#current?.nodeId !== nodeId) {
      if (this.#current) this.end()
      const scope = Scope.forkUnsafe(this.#outer)
      this.#current = { nodeId, scope, ingress: Effect.runSync(Scope.provide(this.#make(nodeId), scope)) }
      if (this.#handovers.length > 0) void this.#current.ingress.handOver(this.#handovers)
    }
    this.#current.ingress.set(routes)
  }

  async handOver(handovers: ReadonlyArray<PortHandover>): Promise<void> {
    this.#handovers = handovers
    await this.#current?.ingress.handOver(handovers)
  }

  take(header: StreamHeader, stream: Duplex): void {
    if (this.#current) this.#current.ingress.take(header, stream)
    else stream.destroy()
  }

  ports(): ReturnType<LiveIngress["ports"]> {
    return this.#current?.ingress.ports() ?? []
  }

  /** Closes the ingress, because the host no longer belongs to a swarm. */
  end(): void {
    const current = this.#current
    this.#current = undefined
    this.#handovers = []
    if (current)
      Effect.runFork(Effect.uninterruptible(Scope.close(current.scope, Exit.void))).pipe(Fiber.runIn(this.#outer))
  }
}
