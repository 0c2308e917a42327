import * as Result from "effect/Result"
import type { Answer } from "../../core/errors.ts"
import type { Millis } from "../../core/instant.ts"
import { ignoresLabels, offerLabels } from "../../core/model/labels/values/offer.ts"
import type { NodeDescription, Role } from "../../core/model/node.ts"
import type { Random } from "../../core/random.ts"
import type { Policy } from "../../core/store/policy.ts"
import type { NetworkOutline, NodeNetworks } from "../../nodes/agent/node-networks.ts"
import type { EngineMessage } from "../../nodes/engine/event-message.ts"
import type { ControlRequest } from "../../nodes/manager/controlapi/request.ts"
import type { ManagerOutput } from "../../nodes/manager/io.ts"
import type { Manager } from "../../nodes/manager/manager.ts"
import type { RaftObserver } from "../../nodes/manager/raft-store.ts"
import type { NetworkView } from "../../nodes/network/view.ts"
import * as words from "../../nodes/node/errors.ts"
import { withdraw_ms } from "../../nodes/node/graceful-stop.ts"
import type { Identity } from "../../nodes/node/identity.ts"
import type { MemberStorage } from "../../nodes/node/platform.ts"
import { SwarmNode } from "../../nodes/node/swarm-node.ts"
import type { OwnImages } from "../../nodes/shipping/host.ts"
import { type Limits, MemoryLogStorage, type Timing } from "../../raft/index.ts"
import { RaftDisk } from "../disk/disk.ts"
import type { SharedEntries } from "../disk/shared-entries.ts"
import { EngineClients, engineDown } from "../docker/engine/clients.ts"
import type { MemoryBudget } from "../docker/engine/containers/memory-budget.ts"
import type { TaskRules } from "../docker/engine/containers/policy.ts"
import { describeHost, type HostSize } from "../docker/engine/description.ts"
import type { EngineRequest, Reply } from "../docker/engine/engine-request.ts"
import type { CleanStop, EngineFault } from "../docker/engine/fault.ts"
import type { ImageBehaviour } from "../docker/engine/images/image-behaviour.ts"
import { DataPlane } from "../docker/engine/networks/data-plane.ts"
import type { Server } from "../docker/engine/networks/sandbox.ts"
import { type DurableEngine, SimulatedEngine } from "../docker/engine/simulated-engine.ts"
import type { FileUse } from "../docker/files/disks.ts"
import { serverOf } from "../docker/http/stream.ts"
import type { Network } from "../network/network.ts"
import type { EventQueue } from "../time/event-queue.ts"
import type { Trace } from "../trace.ts"
import { containerLinks } from "./container-links.ts"
import { EngineProcess } from "./engine-process.ts"
import { type DiskFaults, HostConditions } from "./host-conditions.ts"
import { simulatedShipping } from "./host-shipping.ts"
import { HostVolumes } from "./host-volumes.ts"
import { IdentityDisk } from "./identity-disk.ts"
import type { Packet } from "./packet.ts"
import { SimulatedPlatform, type WireObserver } from "./platform.ts"

export interface HostOptions {
  readonly name: string
  /** An IP address. */
  readonly addr: string
  readonly random: Random
  /**
   * The random source of the host's secrets. It is separate, so that drawing them does not change other random choices.
   */
  readonly secrets: Random
  readonly size: HostSize
  readonly raftLimits?: Partial<Limits> | undefined
  readonly raftTiming?: Partial<Timing> | undefined
}

/** What a host shares with the rest of its world. */
export interface HostEnvironment {
  readonly policy: Policy
  readonly queue: EventQueue
  readonly network: Network<Packet>
  readonly detector: { look(): void; announceStop(host: Host): void }
  /** The name of the host with this IP address. */
  readonly endpointAt: (ip: string) => string | undefined
  readonly ignoredNames: ReadonlySet<string>
  readonly wire: WireObserver
  readonly dialling: Map<string, SimulatedPlatform>
  readonly observe: (host: Host, output: ManagerOutput) => void
  readonly observeRaft: ((host: Host, ...seen: Parameters<RaftObserver>) => void) | undefined
  /** Receives an engine's events about its containers. */
  readonly hear: (host: Host, message: EngineMessage) => void
  readonly observeFiles: (host: Host, use: FileUse) => void
  readonly hosts: () => ReadonlyArray<Host>
  readonly images: ReadonlyArray<ImageBehaviour>
  readonly rules: TaskRules
  readonly entries: SharedEntries
  readonly memory: MemoryBudget
  /** Decides the delay and loss of packets between containers. */
  readonly packets: Random
  readonly trace?: Trace | undefined
}

/**
 * The state of a host's life.
 *
 *   from      to        when
 *   down      up        `start`, or its stopped engine starts again
 *   up        exiting   a clean stop has ended the node, and the engine can signal the tasks
 *   up        down      `crash`, or any other stop. A killed daemon passes through "down" when it starts again
 *   exiting   down      the tasks have exited, or `crash`
 */
type Life = Down | Up | Exiting

interface Down {
  readonly state: "down"
  /** Whether a stop of the engine has ended the node, as in Docker's swarm. */
  isEngineStopped: boolean
}

/** A host whose node runs. A crash loses all of this. Any of the three flags can hold together with another. */
interface Up {
  readonly state: "up"
  readonly node: SwarmNode
  readonly platform: SimulatedPlatform
  readonly engine: EngineProcess
  /** Whether the node was told to stop, and still withdraws its tasks or hands over. */
  isStopping: boolean
  isDaemonKilled: boolean
  /** Whether a hanging engine has frozen the node, as in Docker's swarm. */
  isFrozenByEngine: boolean
}

/** A host whose node has ended, while its tasks exit. */
interface Exiting extends Pick<Down, "isEngineStopped"> {
  readonly state: "exiting"
  readonly engine: EngineProcess
  /** Whether the host starts once the tasks have exited. */
  startsAgain: boolean
}

/**
 * A simulated host: a container engine, disks, a socket in the network, and its identity in a swarm, if it belongs to
 * one.
 */
export class Host {
  readonly name: string
  readonly addr: string
  readonly engineClients = new EngineClients()
  readonly conditions = new HostConditions()
  readonly volumes: HostVolumes
  readonly dataPlane: DataPlane
  /** The gzipped chunks of shipped images on the host's disk, by hash. */
  readonly chunks = new Map<string, Uint8Array>()
  /** The hashes of the chunks whose reads fail. */
  readonly unreadableChunks = new Set<string>()
  /** What a daemon would log about shipped images. */
  readonly shippingWarnings = new Set<string>()
  ownImages: OwnImages | undefined
  readonly #options: HostOptions
  readonly #world: HostEnvironment
  readonly #identity: IdentityDisk
  readonly #diskRandom: Random
  #disk: RaftDisk<MemoryLogStorage>
  #starts = 0
  #engine: SimulatedEngine
  #life: Life = { state: "down", isEngineStopped: false }
  /** Whether Docker's node has announced its stop, and has not got its networks from the managers since. */
  #hasLeftGossip = false
  #awaitsNetworks = false
  /** Whether a standalone container has ever asked for an overlay network. Other engines need no news of networks. */
  #hasAttached = false
  /**
   * The networks that a killed daemon has left in the kernel. They apply until the next daemon gets its own from the
   * leader.
   */
  #leftNetworks: NodeNetworks | undefined

  constructor(options: HostOptions, world: HostEnvironment) {
    this.name = options.name
    this.addr = options.addr
    this.#options = options
    this.#world = world
    this.volumes = new HostVolumes(this, world)
    this.#diskRandom = options.random.fork("disk")
    this.#disk = this.#newDisk()
    this.dataPlane = new DataPlane(this, {
      now: () => world.queue.now,
      after: (delay_ms, act) => void world.queue.after(delay_ms, act),
      hosts: world.hosts,
      ignoredNames: world.ignoredNames,
      ...containerLinks(world.network, world.packets),
    })
    this.#engine = this.#newEngine(undefined)
    this.#identity = new IdentityDisk(world.queue, options.secrets.fork("identity disk"))
  }

  get #running(): Up | undefined {
    return this.#life.state === "up" ? this.#life : undefined
  }

  get running(): boolean {
    return this.#running !== undefined
  }

  /** Whether the host was told to shut down and has not finished. */
  get isStopping(): boolean {
    return this.#life.state === "exiting" || this.#running?.isStopping === true
  }

  /** Whether the other nodes find the host alive, if the network lets them. */
  get answersProbes(): boolean {
    return this.running && !this.#hasLeftGossip
  }

  /** Whether the host's node has restarted, and has not got its networks from the managers since. */
  get awaitsNetworks(): boolean {
    return this.#awaitsNetworks
  }

  /** The host's swarm node, or undefined while the host is down. */
  get node(): SwarmNode | undefined {
    return this.#running?.node
  }

  /** The IDs of the containers that the agent has told the engine to start, with no answer yet. */
  get starting(): ReadonlyArray<string> {
    return this.#running?.engine.starting ?? []
  }

  /** The host's identity in the swarm, also while it is down. */
  get identity(): Identity | undefined {
    return this.#running?.node.identity ?? this.#identity.identity
  }

  /** The node's ID, or "" for a host that belongs to no swarm. */
  get nodeId(): string {
    return this.identity?.nodeId ?? ""
  }

  /** The node's role, or undefined for a host that belongs to no swarm. */
  get role(): Role | undefined {
    return this.identity?.role
  }

  /** The manager that runs here now. */
  get manager(): Manager | undefined {
    return this.#running?.node.manager
  }

  /** The node's view of its networks. */
  get view(): NetworkView | undefined {
    return this.#networks?.view
  }

  get outline(): NetworkOutline | undefined {
    return this.#networks
  }

  get #networks(): NodeNetworks | undefined {
    const own = this.node?.agent?.records
    if (this.#leftNetworks && own?.networks.length) this.#leftNetworks = undefined
    return this.#leftNetworks ?? own
  }

  get engine(): SimulatedEngine {
    return this.#engineProcess?.engine ?? this.#engine
  }

  get #engineProcess(): EngineProcess | undefined {
    return this.#life.state === "down" ? undefined : this.#life.engine
  }

  /** What a crash would leave of the host's Raft log. */
  get raftStorage(): MemoryLogStorage {
    return this.#disk.storage
  }

  /** Whether the host's engine responds. */
  get hasEngine(): boolean {
    return this.#running?.engine.isAway === false
  }

  /** Whether the host is down only because its engine was stopped, as a node of Docker's swarm is. */
  get isDownWithEngine(): boolean {
    return this.#life.state !== "up" && this.#life.isEngineStopped
  }

  /** The host's CPUs and memory. In NanoCPUs, 1e9 is one CPU. */
  get size(): NodeDescription["Resources"] {
    return describeHost(this.name, this.#options.size).Resources
  }

  get engineVersion(): string {
    return describeHost(this.name, this.#options.size).Engine.EngineVersion
  }

  /** Makes the host a member of a swarm that existed before the simulation began. */
  presetIdentity(identity: Identity): void {
    this.#identity.preset(identity)
  }

  start(): void {
    if (this.#life.state === "exiting") this.#life.startsAgain = true
    if (this.#life.state !== "down") return
    this.#awaitsNetworks = this.#starts > 0
    const random = this.#options.random.fork(`start ${++this.#starts}`)
    const engine = this.#process()
    const platform = this.#platform(random, engine)
    const node = new SwarmNode(platform)
    this.#life = {
      state: "up",
      node,
      platform,
      engine,
      isStopping: false,
      isDaemonKilled: false,
      isFrozenByEngine: false,
    }
    this.#world.network.attach(this.name, (from, packet) =>
      this.conditions.deliver(() => platform.receive(node, from, packet)),
    )
    node.runtime.setDisk(this.conditions.diskReport)
    node.start()
  }

  /**
   * Stops the host. On Drydock, a manager that leads hands over first, for as long as `timeout` allows. Without
   * `clean`, its servers then save their data, and its containers lose their power.
   */
  stop(timeout: Millis, clean?: CleanStop): void {
    if (!this.#world.policy.announcesStop) {
      this.#switchOff(clean)
      return
    }
    // A daemon must run in order to shut down.
    this.thaw()
    const stopping = this.#running
    if (stopping) stopping.isStopping = true
    const { nodeId } = this
    const followers = this.#world.hosts().filter((host) => host !== this && host.node?.manager?.leaderId === nodeId)
    stopping?.node.stop(timeout, () =>
      this.#world.queue.after(0, () => {
        if (this.#running !== stopping) return
        for (const { name } of followers) this.#world.network.send(this.name, name, { kind: "closed", nodeId })
        this.#switchOff(clean)
      }),
    )
  }

  /** Withdraws the host's tasks from traffic, as under systemd, and then stops the host. */
  shutDown(timeout: Millis, clean?: CleanStop): void {
    if (!this.#world.policy.announcesStop) this.#switchOff(clean)
    if (this.isStopping) return
    this.thaw()
    const stopping = this.#running
    if (stopping) stopping.isStopping = true
    stopping?.node.runtime.withdraw(withdraw_ms, () =>
      this.#world.queue.after(0, () => {
        if (this.#running === stopping) this.stop(timeout, clean)
      }),
    )
  }

  /**
   * Ends the node, and then the tasks, so the managers learn of their exits only when the host is back. Docker's node
   * first tells the other nodes, but not the managers' Raft, that it goes.
   */
  #switchOff(clean: CleanStop | undefined): void {
    if (this.#life.state === "exiting") this.#life.startsAgain = false
    const running = this.#running
    if (running === undefined) return
    if (this.#world.policy.announcesStop) running.engine.flush()
    // An engine that hangs or is down cannot signal anything.
    if (clean === undefined || !this.hasEngine || this.conditions.isFrozen) {
      this.crash()
      return
    }
    if (!this.#world.policy.announcesStop) {
      this.#hasLeftGossip = true
      this.#world.detector.announceStop(this)
    }
    const exiting: Exiting = { state: "exiting", engine: running.engine, startsAgain: false, isEngineStopped: false }
    this.#endNode(running, exiting)
    running.engine.stopTasks(clean, () => {
      if (this.#life !== exiting) return
      this.#endEngine(exiting.engine, false)
      if (exiting.startsAgain) this.start()
    })
  }

  /** Kills only the daemon. Its containers run on, and connections are forwarded as before. `thaw` starts it again. */
  killDaemon(): void {
    if (!this.#running) return
    this.#running.isDaemonKilled = true
    this.conditions.freeze(this.#world.queue.now)
    for (const { name } of this.#world.hosts().filter((host) => host !== this))
      this.#world.network.send(this.name, name, { kind: "closed", nodeId: this.nodeId })
  }

  thaw(): void {
    if (!this.#running?.isDaemonKilled) {
      this.conditions.thaw(this.#world.queue.now)
      return
    }
    const { hasEngine } = this
    const networks = this.#networks
    this.#end(true)
    this.#leftNetworks = networks
    this.start()
    if (!hasEngine) this.#running?.engine.stop(true)
  }

  /** Cuts the power: processes, containers and whatever was not yet on disk are lost. */
  crash(): void {
    this.#end(false)
  }

  #end(keepsContainers: boolean): void {
    const running = this.#running
    const engine = this.#engineProcess
    if (running) this.#endNode(running, { state: "down", isEngineStopped: false })
    if (engine) this.#endEngine(engine, keepsContainers)
  }

  #endNode({ platform, node }: Up, next: Down | Exiting): void {
    this.#life = next
    this.#leftNetworks = undefined
    this.volumes.copier = undefined
    this.conditions.crash()
    platform.end()
    node.halt()
    this.#world.network.detach(this.name)
    this.#disk.crash()
    this.#identity.crash()
  }

  #endEngine(process: EngineProcess, keepsContainers: boolean): void {
    this.#life = { state: "down", isEngineStopped: this.isDownWithEngine }
    process.end()
    this.#engine = this.#newEngine(process.engine.durable(), keepsContainers)
    this.engineClients.disconnect()
  }

  setDisk(faults: DiskFaults): void {
    this.conditions.disk = faults
    this.#disk.disk.conditions = this.conditions.diskConditions
    this.conditions.deliver(() => this.node?.runtime.setDisk(this.conditions.diskReport))
  }

  /** Replaces the host's Raft disk by an empty one. Call it while the host is down. Its identity stays. */
  loseRaftStorage(): void {
    this.#disk = this.#newDisk()
  }

  /** Sends a request to the host's engine, as `docker` on that host does. */
  engineRequest(request: EngineRequest, answer: (answer: Answer<Reply>) => void = () => {}): void {
    if (request.op === "fault") {
      this.injectEngineFault(request.fault)
      answer(Result.succeed({ op: "fault" }))
    } else if (this.hasEngine)
      this.#running?.engine.input({ type: "request", request, number: this.engineClients.expect(answer) })
    else answer(engineDown)
    if (request.op === "remove-volume" && this.hasEngine) {
      this.node?.agent?.expectRemoval(request.name, request.isWished === true)
      this.volumes.copier?.removed(request.name)
    }
    if (request.op === "plugins") this.#running?.node.runtime.describe()
  }

  /** Sends a client's request to this manager's API. `reply` is never called if the host crashes first. */
  request(request: ControlRequest, reply: (answer: Answer<unknown>) => void): void {
    const { node } = this.#running ?? {}
    if (node) this.conditions.deliver(() => node.control.request(withEngineNetworks(request, node), reply))
    else reply(Result.fail(words.noManager))
  }

  /** Gives the host's engine a fault, or ends one. */
  injectEngineFault(fault: EngineFault): void {
    const engine = this.#running?.engine
    if (fault.kind === "down") this.#stopEngine(fault.runs ?? false, fault.clean)
    else if (fault.kind === "up") this.#startEngine()
    else engine?.input({ type: "fault", fault })
  }

  #stopEngine(hangs: boolean, clean: CleanStop | undefined): void {
    if (this.#life.state === "exiting" && !hangs) this.#life.startsAgain = false
    if (this.#running && !this.#world.policy.outlivesEngine) {
      if (hangs) this.conditions.freeze(this.#world.queue.now)
      else this.#switchOff(clean)
      if (this.#life.state === "up") this.#life.isFrozenByEngine = true
      else this.#life.isEngineStopped = true
    }
    this.#running?.engine.stop(hangs)
  }

  #startEngine(): void {
    const life = this.#life
    // An exiting host stays marked, because another stop may still cancel the start for which it waits.
    if (this.isDownWithEngine) this.start()
    else if (life.state === "up" && life.isFrozenByEngine) {
      life.isFrozenByEngine = false
      this.conditions.thaw(this.#world.queue.now)
    }
    this.#running?.engine.start()
  }

  /** Makes another manager the leader, if this one leads. */
  transferLeadership(): void {
    this.conditions.deliver(() => this.#running?.node.runtime.handOver(0, () => {}))
  }

  #platform(random: Random, engine: EngineProcess): SimulatedPlatform {
    const { policy, queue, network, endpointAt, dialling, wire, trace } = this.#world
    const { name, addr, size, raftLimits, raftTiming } = this.#options
    // Clients and the scheduler learn from a node's description which keys it honours.
    const ofSwarm = !policy.honoursComposeKeys && {
      labels: { ...size?.labels, [offerLabels.features]: ignoresLabels },
    }
    return new SimulatedPlatform({
      endpoint: name,
      address: addr,
      queue,
      network,
      conditions: this.conditions,
      random,
      secrets: this.#options.secrets.fork(`start ${this.#starts}`),
      endpointAt,
      dialling,
      wire,
      cloneAddress: (nodeId, endpoint, linked) => this.#cloneAddress(nodeId, endpoint, linked),
      describe: () => describeHost(name, { ...size, ...ofSwarm }, engine.engine.plugins()),
      engine: (number, command) => engine.command(number, command),
      volumes: this.volumes.start().execute,
      shipping: simulatedShipping(this, queue),
      member: this.#member(),
      identity: this.#identity,
      raftLimits,
      raftTiming,
      policy,
      observeManager: (output) => this.#world.observe(this, output),
      observeAgent: (output) => {
        if (output.type === "networks") this.#awaitsNetworks = false
        if (output.type === "networks" && this.#hasLeftGossip) {
          this.#hasLeftGossip = false
          this.#world.detector.look()
        }
        if (!this.#hasAttached) return
        if (output.type === "networks") engine.input({ type: "overlays", news: { complete: output.complete } })
        if (output.type === "attachments-refused") engine.input({ type: "overlays", news: { refused: output.refused } })
      },
      trace: trace && {
        manager: (now, input, outputs) => trace.record(now, `${name}/manager`, input, outputs),
        agent: (now, input, outputs) => trace.record(now, `${name}/agent`, input, outputs),
      },
    })
  }

  #cloneAddress(nodeId: string, endpoint: string, linked: string | undefined): string | undefined {
    const { hosts, network } = this.#world
    const clones = hosts().filter((host) => host.nodeId === nodeId)
    // A real node keeps a link to every manager, also before it has sent anything.
    const first = clones.find(({ name }) => name === linked) ?? clones[0]
    if (!first?.running || first.name === endpoint || first.conditions.isFrozen) return undefined
    const responds = network.connected(this.name, first.name) && network.connected(first.name, this.name)
    return responds ? clones.find(({ name }) => name === endpoint)?.addr : undefined
  }

  #member(): MemberStorage {
    const { conditions } = this
    // `isRefusing` is true from a failed save until the manager has learned of it. A save in between would leave a gap
    // in the log.
    let isRefusing = false
    const refuse = (done: (durable: boolean) => void): void => {
      if (isRefusing) return
      isRefusing = true
      // An empty write comes back after the earlier ones, and not at all after a crash.
      this.#disk.barrier(() =>
        conditions.deliver(() => {
          isRefusing = false
          done(false)
        }),
      )
    }
    return {
      load: (loaded) => {
        isRefusing = false
        this.#disk.crash()
        loaded(this.#disk.load())
      },
      save: (save, done) => {
        if (isRefusing || conditions.disk.full) refuse(done)
        else this.#disk.save(save, () => conditions.deliver(() => done(true)))
      },
      wipe: () => {
        isRefusing = false
        this.#disk.crash()
        this.#disk = this.#newDisk()
      },
      observeRaft: this.#world.observeRaft?.bind(undefined, this),
      decode: this.#world.entries.decode,
      encode: this.#world.entries.encode,
    }
  }

  #newDisk(): RaftDisk<MemoryLogStorage> {
    return new RaftDisk(this.#world.queue, this.#diskRandom, new MemoryLogStorage(), this.conditions.diskConditions)
  }

  #newEngine(restored: DurableEngine | undefined, liveRestore = false): SimulatedEngine {
    const random = this.#options.random.fork("engine")
    return new SimulatedEngine({
      random,
      now: this.#world.queue.now,
      hostname: this.name,
      images: this.#world.images,
      rules: this.#world.rules,
      size: this.#options.size,
      budget: this.#world.memory.share(this),
      driver: {
        now: () => this.#world.queue.now,
        wakeAfter: (delay_ms) => this.#world.queue.after(delay_ms, () => this.#engineProcess?.wake()),
      },
      postponeCheck: this.conditions.postponeCheck,
      wallOffset: () => this.conditions.clock().wallOffset,
      sandbox: (container) => this.dataPlane.sandbox(container),
      view: () => this.view,
      connectToHost: (address, port) => this.dataPlane.connectToHost(address, port),
      machine: (name, port) => this.#machine(name, port),
      observeFiles: (use) => this.#world.observeFiles(this, use),
      ...(restored && { restored, liveRestore }),
    })
  }

  /** The registry that this host's engine finds at a port of a host. */
  #machine(name: string, port: number): { readonly answer?: Server["answer"] } | undefined {
    const hosts = this.#world.hosts()
    const host = name === "localhost" ? this : hosts.find((one) => one.name === name || one.addr === name)
    if (host === undefined) return undefined
    // Reads of the API get here too. They are not recorded, so they must not use up a turn.
    return serverOf(host.dataPlane.accept(port, { from: this, turn: 0, isLocal: name === "localhost" })) ?? {}
  }

  #process(): EngineProcess {
    const { queue, trace } = this.#world
    return new EngineProcess(this.#engine, {
      queue,
      clients: this.engineClients,
      restore: (restored, runs) => this.#newEngine(restored, runs),
      event: (event) => this.conditions.deliver(() => this.#running?.node.runtime.engineEvent(event)),
      message: (message) => this.#world.hear(this, message),
      attachments: (requests) => {
        this.#hasAttached = true
        this.conditions.deliver(() => this.#running?.node.runtime.attach(requests))
      },
      observe: trace && ((now, input, outputs) => trace.record(now, `${this.name}/engine`, input, outputs)),
    })
  }
}

/** Adds to a deploy the networks of the engine that receives it, as a real client does. */
function withEngineNetworks(request: ControlRequest, node: SwarmNode): ControlRequest {
  if (request.op !== "stack.deploy") return request
  const names = (node.agent?.engineNetworks() ?? []).map(({ Spec }) => Spec.Name)
  return names.length === 0 ? request : { ...request, localNetworks: [...(request.localNetworks ?? []), ...names] }
}
