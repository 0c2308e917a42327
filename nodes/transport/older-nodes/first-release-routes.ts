import type { Network } from "../../../core/model/network.ts"
import { type IngressRoute, ingressRoutes, shifted } from "../../network/ingress/routes.ts"
import type { NetworkRecord, RecordChanges } from "../../network/record.ts"
import { NetworkView } from "../../network/view.ts"
import type { AssignmentMessage } from "../../protocol/dispatcher.ts"

/** The message in which a leader of 0.1.0 sends agents all published ports at once, apart from assignments. */
export interface RoutesMessage {
  readonly type: "routes"
  readonly session: string
  /** A number that grows with each change. Agents report the one that they have with each heartbeat. */
  readonly number: number
  readonly routes: ReadonlyArray<IngressRoute>
  readonly network?: Network
}

/** Builds the `RoutesMessage` for an agent of 0.1.0 from the assignments of this release's leader. */
export class RoutesForAgent {
  #session = ""
  #view = new NetworkView()
  #number = 0
  #told = ""

  /** The routes to send after these assignments. Undefined if the published ports are as before. */
  after({ session, networks, complete }: AssignmentMessage): RoutesMessage | undefined {
    if (session !== this.#session) {
      this.#session = session
      this.#view = new NetworkView()
      this.#told = ""
    }
    if (networks) this.#view.apply(networks, complete)
    const routes = ingressRoutes(this.#view).map(({ shift, ...route }) => ({
      ...route,
      targets: shifted(route.targets, shift),
    }))
    const network = this.#view.networks.map((id) => this.#view.network(id)).find((one) => one?.Spec.Ingress)
    const text = JSON.stringify([routes, network])
    if (text === this.#told) return undefined
    this.#told = text
    return { type: "routes", session, number: ++this.#number, routes, ...(network && { network }) }
  }
}

/**
 * Converts the routes from a leader of 0.1.0 into assignments. They are inserted between that leader's own assignments,
 * which changes their numbers.
 */
export class RoutesFromLeader {
  #session = ""
  /** The number of the last routes. */
  number = 0
  #last = 0
  /** For each inserted message, the sequence number of the leader's last assignments before it. */
  #inserted: Array<number> = []
  #former: string | undefined

  /** The leader's own message, with the number that the agent expects. */
  renumber(message: AssignmentMessage): AssignmentMessage {
    this.#begin(message.session)
    this.#last = Math.max(this.#last, message.sequence)
    const before = this.#inserted.filter((after) => after < message.sequence).length
    return { ...message, sequence: message.sequence + before }
  }

  /** Converts a sequence number that the agent confirms back to the leader's. */
  original(sequence: number): number {
    return sequence - this.#inserted.filter((after, at) => after + at + 1 <= sequence).length
  }

  /**
   * The assignments for a routes message. Undefined for routes that are known, and before the first assignments. The
   * leader sends such routes again with the next heartbeat.
   */
  assignments({ session, number, routes, network }: RoutesMessage): AssignmentMessage | undefined {
    if (session !== this.#session || number <= this.number || this.#last === 0) return undefined
    this.number = number
    this.#inserted.push(this.#last)
    const leave = this.#former === undefined ? [] : [this.#former]
    this.#former = network?.ID
    const networks: RecordChanges = { leave, drop: [], put: network ? recordsOf(network, routes) : [] }
    const sequence = this.#last + this.#inserted.length
    return { type: "assignments", session, sequence, complete: false, assign: [], remove: [], networks }
  }

  #begin(session: string): void {
    if (session === this.#session) return
    this.#session = session
    this.number = 0
    this.#last = 0
    this.#inserted = []
    this.#former = undefined
  }
}

/**
 * The network records for routes. Routes do not name their services, so those with the same tasks are assumed to be of
 * one service.
 */
function recordsOf(network: Network, routes: ReadonlyArray<IngressRoute>): ReadonlyArray<NetworkRecord> {
  const networkId = network.ID
  const services = new Map<string, Array<IngressRoute>>()
  for (const route of routes) {
    const { protocol, publishedPort, targets } = route
    const tasks = targets.map(({ taskId }) => taskId).join(" ")
    const serviceId = tasks === "" ? `${protocol} ${publishedPort}` : tasks
    services.set(serviceId, [...(services.get(serviceId) ?? []), route])
  }
  return [
    { kind: "network", networkId, network },
    ...[...services].flatMap(([serviceId, published]): ReadonlyArray<NetworkRecord> => {
      const ports = published.map(({ protocol, publishedPort, targets: [target] }) => ({
        protocol,
        publishedPort,
        targetPort: target?.port ?? publishedPort,
      }))
      const endpoints = (published[0]?.targets ?? []).map(({ nodeId, taskId }) => ({
        kind: "endpoint" as const,
        networkId,
        taskId,
        serviceId,
        nodeId,
        address: "",
        names: [],
        isActive: true,
      }))
      return [{ kind: "service", networkId, serviceId, names: [], ports }, ...endpoints]
    }),
  ]
}
