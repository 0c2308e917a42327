import { Random } from "../../core/random.ts"
import { type MemberId, none } from "../../raft/index.ts"
import { Client } from "../../raft/machine/client.ts"
import type { AnyMachine } from "../../raft/machine/definition.ts"
import { Driver, type DriverOptions, type Platform } from "../../raft/machine/driver.ts"
import type { Answer } from "../../raft/machine/protocol.ts"
import type { Change } from "../../raft/machine/replica.ts"
import { groupRow, type MemberGroup, memberRows, undoGroupFaults } from "../actions/members.ts"
import type { Election } from "../cluster/journal.ts"
import type { RaftMemberView, RaftView } from "../cluster/observations.ts"
import { Network } from "../network/network.ts"
import { EventQueue } from "../time/event-queue.ts"
import { Host, type HostOptions, memberName } from "./host.ts"
import type { MemberFault } from "./schedule.ts"

export interface GroupOptions extends Pick<DriverOptions, "sessions"> {
  readonly seed: number
  readonly members: number
  /** Replaces the driver, so that tests can plant bugs in it. */
  readonly createDriver?: ((machine: AnyMachine, options: DriverOptions, platform: Platform) => Driver) | undefined
  readonly applied?: (host: string, index: number, state: unknown, change: Change | undefined) => void
}

export interface SimulatedClient {
  readonly client: Client
  /** How many of the next results are lost on their way. */
  losses: number
}

/** The members' limits. They are small, so that short runs take, send and restore snapshots. */
const limits = { snapshotInterval_entries: 3, tail_entries: 0, snapshotChunk_bytes: 512 }

/**
 * The members of a machine and their clients, in virtual time. Network faults affect only the links between members:
 * clients reach every running member.
 */
export class Group {
  readonly queue = new EventQueue()
  readonly hosts: ReadonlyArray<Host>
  readonly elections: Array<Election> = []
  readonly #machine: AnyMachine
  readonly #network: HostOptions["network"]
  readonly #clientNetwork: Network<string>
  #clientCount = 0

  constructor(machine: AnyMachine, options: GroupOptions) {
    const { members, sessions, createDriver = (...parts) => new Driver(...parts) } = options
    const random = new Random(options.seed)
    const voters = Array.from({ length: members }, (_, at) => at + 1)
    this.#machine = machine
    this.#network = new Network(this.queue, random.fork("network"))
    this.#clientNetwork = new Network(this.queue, random.fork("clients"))
    this.hosts = voters.map(
      (id) =>
        new Host({
          id,
          queue: this.queue,
          random: random.fork(memberName(id)),
          network: this.#network,
          clientNetwork: this.#clientNetwork,
          createDriver: (platform) => createDriver(machine, { id, voters, limits, sessions }, platform),
          applied: (index, state, change) => options.applied?.(memberName(id), index, state, change),
        }),
    )
    for (const host of this.hosts) host.start()
  }

  host(id: MemberId): Host {
    const host = this.hosts[id - 1]
    if (host === undefined) throw new RangeError(`the group has no member ${id}`)
    return host
  }

  /** The running leader of the highest term. */
  leader(): Host | undefined {
    const term = (host: Host): number => host.driver?.status().term ?? 0
    const leaders = this.hosts.filter(({ driver }) => driver?.status().role === "leader")
    return leaders.sort((a, b) => term(b) - term(a))[0]
  }

  connect(first: MemberId): SimulatedClient {
    const name = `client${++this.#clientCount}`
    const members = this.hosts.map(({ id }) => id)
    const client = new Client(this.#machine, members, first, {
      send: (to, request) => this.#clientNetwork.send(name, memberName(to), JSON.stringify(request)),
      after: (delay_ms, act) => {
        const event = this.queue.after(delay_ms, act)
        return () => this.queue.cancel(event)
      },
    })
    const simulated = { client, losses: 0 }
    this.#clientNetwork.attach(name, (_, text) => {
      const answer: Answer = JSON.parse(text)
      if (answer.type === "result" && simulated.losses > 0) simulated.losses--
      else client.receive(answer)
    })
    return simulated
  }

  inject(fault: MemberFault): void {
    groupRow(memberRows, fault).apply(fault, this.#members)
  }

  /** Ends all faults. */
  heal(): void {
    undoGroupFaults(memberRows, this.#members)
  }

  get #members(): MemberGroup {
    return { network: this.#network, members: this.hosts, member: (id) => this.host(id), leader: () => this.leader() }
  }

  noteElections(): void {
    for (const { name, driver } of this.hosts) {
      const status = driver?.status()
      if (status?.role !== "leader") continue
      const isKnown = this.elections.findLast(({ leader }) => leader === name)?.term === status.term
      if (!isKnown) this.elections.push({ at: this.queue.now, term: status.term, leader: name })
    }
  }

  view(): RaftView {
    const members = this.hosts.map(({ name, driver }): RaftMemberView => {
      const { role = "stopped", term = 0, leader = none, commit = 0, lastIndex = 0 } = driver?.status() ?? {}
      return {
        name,
        role,
        term,
        leader: leader === none ? undefined : memberName(leader),
        commitIndex: commit,
        lastIndex,
      }
    })
    const leader = this.leader()
    const helps = ({ name, canWrite }: Host, from: string): boolean =>
      canWrite && (name === from || (this.#network.connected(from, name) && this.#network.connected(name, from)))
    const helpers = leader?.canWrite ? this.hosts.filter((host) => helps(host, leader.name)) : []
    return {
      term: Math.max(...members.map(({ term }) => term)),
      leader: leader?.name,
      canCommit: helpers.length * 2 > this.hosts.length,
      members,
      elections: [...this.elections],
    }
  }
}
