import { newId } from "../../core/id.ts"
import { hours, type Instant } from "../../core/instant.ts"
import type { Orchestrator } from "../../core/model/differences.ts"
import type { Role } from "../../core/model/node.ts"
import { Random } from "../../core/random.ts"
import { type Policy, policies } from "../../core/store/policy.ts"
import type { ClusterStore } from "../../core/store/store.ts"
import type { EngineMessage } from "../../nodes/engine/event-message.ts"
import type { ManagerOutput } from "../../nodes/manager/io.ts"
import type { Limits, Timing } from "../../raft/index.ts"
import { SharedEntries } from "../disk/shared-entries.ts"
import { MemoryBudget } from "../docker/engine/containers/memory-budget.ts"
import type { HostSize } from "../docker/engine/description.ts"
import type { ImageBehaviour } from "../docker/engine/images/image-behaviour.ts"
import type { FileUse } from "../docker/files/disks.ts"
import { Network } from "../network/network.ts"
import { OutsideClients } from "../ports/outside-clients.ts"
import { EventQueue } from "../time/event-queue.ts"
import { Trace } from "../trace.ts"
import { FailureDetector } from "./failure-detector.ts"
import { Host, type HostEnvironment, type HostOptions } from "./host.ts"
import { initialIdentities } from "./initial-identities.ts"
import { messageType, type Packet } from "./packet.ts"
import { QuietTime } from "./quiet-time.ts"

/** The sizes of hosts, by name. */
export type HostSizes = Readonly<Record<string, HostSize>>

export interface WorldOptions {
  /**
   * The number of managers. With 0, there is no swarm yet, only `workers` hosts that belong to none. By default there
   * are 3 managers and 3 workers.
   */
  readonly managers: number
  readonly workers: number
  /** The value from which all random choices follow. The same seed gives the same run. */
  readonly seed: string | number
  /** What the clock shows at first; milliseconds since the epoch. */
  readonly start?: Instant
  /** Whether to keep a hash of everything that happens, which slows the run down. */
  readonly trace?: boolean
  /** The nodes by name, in place of `managers` and `workers`. */
  readonly nodes?: ReadonlyArray<{ readonly name: string; readonly role: Role }> | undefined
  /** What each host has. NanoCPUs: 1e9 is one CPU. Default: 4 CPUs, 8 GiB. */
  readonly size?: HostSize
  /** The sizes of the hosts that differ from `size`, by name. */
  readonly sizes?: HostSizes | undefined
  /** Raft's limits, such as `snapshotInterval_entries`. */
  readonly raftLimits?: Partial<Limits> | undefined
  /** Raft's timeouts, in place of the orchestrator's. */
  readonly raftTiming?: Partial<Timing> | undefined
  /** For the checkers of `drydock/chaos`: sees each step of each manager's Raft member. */
  readonly observeRaft?: HostEnvironment["observeRaft"]
  /** What to simulate: "drydock", the default, or "swarm" for Docker's. */
  readonly orchestrator?: Orchestrator | undefined
  /** Whether tasks fail where real ones would. Default: true. With `false`, they keep running. */
  readonly strict?: boolean | undefined
  /** How images behave that the engines do not know, or that should differ from their defaults. */
  readonly images?: ReadonlyArray<ImageBehaviour> | undefined
}

/** Raft's timeouts in Docker's swarm, whose managers elect after 10 to 20 s without a leader. */
export const swarmTiming: Partial<Timing> = { heartbeat_ms: 1_000, election_ms_min: 10_000, election_ms_max: 20_000 }

/** The start time of runs that set none: Thursday, 2026-01-01 09:00 UTC. */
export const defaultStart: Instant = Date.UTC(2026, 0, 1) + hours(9)

/** Hosts in a network, on one virtual clock. */
export class World {
  readonly seed: string
  readonly policy: Policy
  readonly start: Instant
  readonly queue: EventQueue
  readonly quietTime: QuietTime
  readonly network: Network<Packet>
  readonly wire: HostEnvironment["wire"] = { refused: () => {}, bytes: 0 }
  readonly detector: FailureDetector
  readonly clients: OutsideClients
  readonly trace: Trace | undefined
  readonly rules: HostEnvironment["rules"]
  /** Published ports that cannot be opened on the user's machine, each with its error. They have no effect on the run. */
  readonly closedPorts = new Map<number, string>()
  /** The published ports that need root on the user's machine, each with the port that is open in its place. */
  readonly movedPorts = new Map<number, number>()
  /** By stack, the lines with the assumptions and warnings of `drydock sim FILE`. They have no effect on the run. */
  readonly assumed = new Map<string, ReadonlyArray<string>>()
  /** The aliases of `links` and the values of `container_name` in the deployed files, which no task can resolve. */
  readonly ignoredNames = new Set<string>()
  /** The databases that have started empty, each with a sentence about that. */
  readonly leftData = new Map<string, string>()
  /**
   * Tries a port on the user's machine, and resolves with the error that opening it would give, if any. It is only set
   * while published ports are opened there.
   */
  tryPort: ((port: number) => Promise<string | undefined>) | undefined
  readonly #observers = new Set<(host: Host, output: ManagerOutput) => void>()
  readonly #listeners = new Set<(host: Host, message: EngineMessage) => void>()
  readonly #fileObservers = new Set<(host: Host, use: FileUse) => void>()
  readonly #hosts: Array<Host> = []
  readonly #byName = new Map<string, Host>()
  readonly #byAddr = new Map<string, Host>()
  /** A cache of each node's host, by node ID. It can be outdated, because hosts join and leave. */
  readonly #byNode = new Map<string, Host>()
  /** The hosts on which a manager ran at some time. */
  readonly #withManager = new Set<Host>()
  readonly #random: Random
  readonly #raft: Pick<HostOptions, "raftLimits" | "raftTiming">
  readonly #environment: HostEnvironment
  #machines = 0

  constructor(options: WorldOptions) {
    this.seed = String(options.seed)
    this.start = options.start ?? defaultStart
    this.#random = new Random(this.seed)
    this.policy = policies[options.orchestrator === "swarm" ? "swarm" : "drydock"]
    this.#raft = {
      raftLimits: options.raftLimits,
      raftTiming: options.raftTiming ?? (this.policy.electsQuickly ? undefined : swarmTiming),
    }

    this.queue = new EventQueue(this.start)
    this.quietTime = new QuietTime(this.queue, this.#hosts)
    const detector = new FailureDetector(this)
    this.detector = detector
    this.network = new Network(this.queue, this.#random.fork("network"), {}, () => detector.look())
    this.network.messageFaults.typeOf = messageType
    this.clients = new OutsideClients(this)
    this.trace = options.trace ? new Trace() : undefined

    this.rules = {
      strict: options.strict ?? true,
      built: new Set(),
      origins: new Map(),
      initialised: new Set(),
    }
    this.#environment = {
      policy: this.policy,
      images: options.images ?? [],
      rules: this.rules,
      ignoredNames: this.ignoredNames,
      entries: new SharedEntries(),
      packets: new Random(`${this.seed}/packets`),
      memory: new MemoryBudget(),
      queue: this.queue,
      network: this.network,
      detector,
      trace: this.trace,
      endpointAt: (ip) => this.#byAddr.get(ip)?.name,
      wire: this.wire,
      dialling: new Map(),
      hosts: () => this.#hosts,
      observe: (host, output) => {
        this.#withManager.add(host)
        for (const observer of this.#observers) observer(host, output)
      },
      observeRaft: options.observeRaft,
      hear: (host, message) => {
        for (const listener of this.#listeners) listener(host, message)
      },
      observeFiles: (host, use) => {
        for (const observer of this.#fileObservers) observer(host, use)
      },
    }

    this.#makeHosts(options)
    for (const host of this.hosts) host.start()
  }

  get now(): Instant {
    return this.queue.now
  }

  get hosts(): ReadonlyArray<Host> {
    return this.#hosts
  }

  get managers(): ReadonlyArray<Host> {
    return this.hosts.filter((host) => host.role === "manager")
  }

  /** A host by its name or its node's ID. */
  host(name: string): Host | undefined {
    if (name === "") return undefined
    return this.#byName.get(name) ?? this.#withNode(name)
  }

  #withNode(nodeId: string): Host | undefined {
    const known = this.#byNode.get(nodeId)
    if (known?.nodeId === nodeId && this.#byName.get(known.name) === known) return known
    const found = this.#hosts.find((host) => host.nodeId === nodeId)
    if (found) this.#byNode.set(nodeId, found)
    return found
  }

  /** The host whose manager leads in the highest term: an old leader that is cut off may still believe that it does. */
  leader(): Host | undefined {
    let leader: Host | undefined
    let term = -1
    for (const host of this.#withManager) {
      const state = host.role === "manager" ? host.manager?.softState : undefined
      if (state?.role === "leader" && state.term > term) {
        leader = host
        term = state.term
      }
    }
    return leader
  }

  /** The manager that knows the cluster best: the leader, or while none leads the one that has applied most. */
  mostUpToDateManager(): Host | undefined {
    const indexOf = ({ manager }: Host): number => manager?.store.index ?? 0
    return this.leader() ?? this.managers.filter((host) => host.running).sort((a, b) => indexOf(b) - indexOf(a))[0]
  }

  /** The store of the most up-to-date manager, or undefined while none is up. */
  bestStore(): ClusterStore | undefined {
    return this.mostUpToDateManager()?.manager?.store
  }

  /** Observes the outputs of every manager. Returns a function that stops it. */
  observe(observer: (host: Host, output: ManagerOutput) => void): () => void {
    this.#observers.add(observer)
    return () => this.#observers.delete(observer)
  }

  /** Receives every engine's container and image events. Returns a function that stops it. */
  listen(listener: (host: Host, message: EngineMessage) => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /** Observes what every container does with files. Returns a function that stops it. */
  observeFiles(observer: (host: Host, use: FileUse) => void): () => void {
    this.#fileObservers.add(observer)
    return () => this.#fileObservers.delete(observer)
  }

  /** Adds a host that is switched off, and belongs to no swarm yet. */
  addHost(name: string, size: HostSize = {}): Host {
    if (this.#byName.has(name)) throw new Error(`machine ${name} already exists`)
    const host = new Host(
      {
        name,
        addr: addressOf(this.#machines++),
        random: this.#random.fork(name),
        secrets: new Random(`${this.seed}/secrets/${name}`),
        size,
        raftLimits: this.#raft.raftLimits,
        raftTiming: this.#raft.raftTiming,
      },
      this.#environment,
    )
    this.network.setLink(name, name, { latency_ms_min: 0, latency_ms_max: 0 })
    this.#hosts.push(host)
    this.#byName.set(name, host)
    this.#byAddr.set(host.addr, host)
    return host
  }

  /** Takes a host that is off out of the world. */
  removeHost(name: string): void {
    const host = this.#byName.get(name)
    if (host === undefined) return
    this.#hosts.splice(this.#hosts.indexOf(host), 1)
    this.#byName.delete(name)
    this.#withManager.delete(host)
    for (const [nodeId, known] of this.#byNode) if (known === host) this.#byNode.delete(nodeId)
    this.#environment.memory.release(host)
    this.#byAddr.delete(host.addr)
  }

  #makeHosts({ managers, workers, nodes: named, size, sizes = {} }: WorldOptions): void {
    // Without managers there is no swarm yet: only hosts.
    const planned =
      named ??
      (managers === 0
        ? numbered("node", undefined, workers)
        : [...numbered("manager", "manager", managers), ...numbered("worker", "worker", workers)])
    const plan = planned.map(({ name, role }) => ({ name, role, nodeId: newId(this.#random) }))
    const made = plan.map((machine) => ({ ...machine, host: this.addHost(machine.name, sizes[machine.name] ?? size) }))
    const nodes = made.flatMap(({ role, nodeId, host }) => (role ? [{ role, nodeId, addr: host.addr }] : []))
    if (nodes.length === 0) return
    const identities = initialIdentities(nodes, new Random(`${this.seed}/secrets`), this.start, this.policy)
    for (const { host, nodeId } of made) {
      const identity = identities.get(nodeId)
      if (identity) host.presetIdentity(identity)
    }
  }
}

/** The address of the host with this number, counted from 0: 10.77.0.11 and up. There is room for 65,000. */
const addressOf = (machine: number): string => {
  const number = 11 + machine
  return `10.77.${number >>> 8}.${number & 255}`
}

const numbered = (name: string, role: Role | undefined, count: number) =>
  Array.from({ length: count }, (_, i) => ({ name: `${name}${i + 1}`, role }))

/** The time since the world's start, such as "+12.345s". */
export const sinceStart = ({ start }: World, at: Instant): string => `+${((at - start) / 1_000).toFixed(3)}s`
