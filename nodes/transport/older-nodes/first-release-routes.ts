import type { Network } from "../../../core/model/network.ts"
import { type IngressRoute, ingressRoutes, shifted } from "../../network/ingress/routes.ts"
import type { NetworkRecord, RecordChanges } from "../../network/record.ts"
import { NetworkView } from "../../network/view.ts"
import type { AssignmentMessage } from "../../protocol/dispatcher.ts"

/** How a leader of 0.1.0 tells agents of published ports, all at once and apart from assignments. */
export interface RoutesMessage {
  readonly type: "routes"
  readonly session: string
  /** Grows with each change; agents say with each heartbeat which they have. */
  readonly number: number
  readonly routes: ReadonlyArray<IngressRoute>
  readonly network?: Network
}

/** Makes that message of what this release's leader tells an agent of 0.1.0. */
export class RoutesForAgent {
  #session = ""
  #view = new NetworkView()
  #number = 0
  #told = ""

  /** Undefined when the published ports are as before. */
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
 * Makes assignments of what a leader of 0.1.0 tells of published ports. They are inserted between its own, whose numbers
 * change by that.
 */
export class RoutesFromLeader {
  #session = ""
  /** The number of the last routes. */
  number = 0
  #last = 0
  /** The leader's number before each inserted message. */
  #inserted: Array<number> = []
  #former: string | undefined

  /** The leader's own message, with the number that the agent expects. */
  renumber(message: AssignmentMessage): AssignmentMessage {
    this.#begin(message.session)
    this.#last = Math.max(this.#last, message.sequence)
    const before = this.#inserted.filter((after) => after < message.sequence).length
    return { ...message, sequence: message.sequence + before }
  }

  /** The leader's number for one that the agent confirms. */
  original(sequence: number): number {
    return sequence - this.#inserted.filter((after, at) => after + at + 1 <= sequence).length
  }

  /** Undefined for routes that are known, and before the first assignments, which the leader sends again with the next heartbeat. */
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

/** Routes do not name their services. Those with the same tasks are taken for one. */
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
