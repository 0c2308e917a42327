import { Random } from "../../../core/random.ts"
import type { MemberId } from "../../../raft/index.ts"
import { goodConditions } from "../../network/conditions.ts"
import { Network } from "../../network/network.ts"
import { RaftCluster } from "../../raft/cluster.ts"
import { type Fault, inject } from "../../raft/fault.ts"
import type { Checker, Observation } from "../../raft/observation.ts"
import { Client, type ClientParts } from "./client.ts"
import { Configurations } from "./configurations.ts"
import { ClientHistory } from "./history.ts"
import { describeEvent, describeOperation } from "./log.ts"
import type { RaftPlan } from "./plan.ts"
import { type ClientMessage, Server, type ServerParts, SnapshotStates } from "./server.ts"
import { newStatistics, type Statistics } from "./statistics.ts"

export interface WorldOptions {
  /** The checkers to run. Default: allCheckers(). */
  readonly checkers?: ReadonlyArray<Checker>
  /** Receives a line for each relevant event. */
  readonly log?: (at_ms: number, line: string) => void
  /** Receives every event of the members. */
  readonly trace?: (at_ms: number, event: Observation) => void
  /** Replacements with planted bugs, for tests of the checkers. */
  readonly server?: (parts: ServerParts) => Server
  readonly client?: (parts: ClientParts) => Client
}

/** A Raft group with a server beside each member, clients, and their network, on one virtual clock. */
export class World {
  readonly plan: Omit<RaftPlan, "steps">
  readonly random: Random
  readonly cluster: RaftCluster
  readonly network: Network<ClientMessage>
  readonly servers: ReadonlyArray<Server>
  readonly clients: ReadonlyArray<Client>
  readonly history = new ClientHistory()
  readonly configurations = new Configurations()
  readonly figures: Statistics = newStatistics()
  readonly #options: WorldOptions
  readonly #server = new Map<MemberId, Server>()

  constructor(plan: Omit<RaftPlan, "steps">, options: WorldOptions) {
    this.plan = plan
    this.#options = options
    this.random = new Random(`world ${plan.seed}`)
    const { seed, size, spares, timing, limits, behaviour, network, disk } = plan
    const early: Observation[] = []
    let see = (event: Observation): void => {
      early.push(event)
    }
    this.cluster = new RaftCluster({
      seed,
      size,
      spares,
      timing,
      limits,
      behaviour,
      network,
      disk,
      ...(options.checkers && { checkers: options.checkers }),
      trace: (_, event) => see(event),
    })
    const { queue, members } = this.cluster
    this.network = new Network(queue, this.random.fork("clients' network"), plan.clientNetwork)
    const snapshots = new SnapshotStates()
    const server = options.server ?? ((parts) => new Server(parts))
    this.servers = members.map((member) => {
      const made = server({ member, network: this.network, snapshots })
      this.#server.set(member.id, made)
      return made
    })
    see = (event) => this.#see(event)
    for (const event of early) see(event)
    this.clients = this.#makeClients(options)
    for (const client of this.clients) client.start()
  }

  inject(fault: Fault): void {
    this.#options.log?.(this.cluster.now, `fault: ${JSON.stringify(fault)}`)
    this.figures.faults++
    this.figures.kinds.push(fault.type)
    if (fault.type === "pause") this.#server.get(fault.member)?.paused()
    if (fault.type === "damage") this.figures.damaged++
    inject(this.cluster, fault)
    if (fault.type === "resume") this.#server.get(fault.member)?.resumed()
  }

  log(line: string): void {
    this.#options.log?.(this.cluster.now, line)
  }

  /** Ends all faults between clients and servers. */
  healClients(): void {
    this.network.conditions = goodConditions
    for (const server of this.servers) server.resumed()
  }

  #makeClients({ client = (parts) => new Client(parts) }: WorldOptions): ReadonlyArray<Client> {
    const { cluster, network, history, random } = this
    const members = cluster.members.map(({ id }) => id)
    return this.plan.clients.map((plan) =>
      client({
        plan,
        members,
        network,
        history,
        queue: cluster.queue,
        random: random.fork(`client ${plan.id}`),
        observe: (_, what, place) => this.#hear(what, place),
      }),
    )
  }

  #see(event: Observation): void {
    const { id } = event.member
    const server = this.#server.get(id)
    this.figures.see(event)
    this.configurations.see(event)
    const { log, trace } = this.#options
    trace?.(this.cluster.now, event)
    const line = log && describeEvent(event)
    if (line !== undefined) this.log(line)
    if (event.type === "started") server?.started()
    else if (event.type === "crashed") server?.crashed()
    else if (event.type === "stepped") server?.stepped(event.outputs)
  }

  #hear(what: string, place: number): void {
    const operation = this.history.operations[place]
    if (this.#options.log && operation !== undefined) this.log(describeOperation(what, operation))
  }
}
