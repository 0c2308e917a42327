import * as Effect from "effect/Effect"
import type { Fiber } from "effect/Fiber"
import * as FiberSet from "effect/FiberSet"
import type * as Scope from "effect/Scope"
import * as Semaphore from "effect/Semaphore"
import { orReport } from "../../../core/or-report.ts"
import { reportUnless } from "../../../core/unexpected.ts"
import { bridgesWithoutNat, missingNatAdvice } from "../host/engine-nat.ts"
import { FirewalldZone } from "../host/firewalld.ts"
import { HostKeeper } from "../host/keeper.ts"
import { type HostKernel, hostKernel } from "../host/kernel.ts"
import { endSession } from "../host/nft-sessions.ts"
import { startShells } from "../host/shells.ts"
import type { HostState, WantedHost } from "../host/state.ts"
import type { HostEvent } from "../host/watch.ts"
import type { IngressRoute } from "../ingress/routes.ts"
import type { AttachedContainer, CreatedContainer } from "../names/names.ts"
import type { RecordChanges } from "../record.ts"
import { NetworkView } from "../view.ts"
import { describeBridge } from "./bridge.ts"
import { HostNetworkError } from "./commands.ts"
import { ConnectionLimits } from "./connection-limits.ts"
import { ContainerNames } from "./container-names.ts"
import { ContainerRules } from "./container-rules.ts"
import type { Bridge, NetworkDriver, NetworkDriverOptions } from "./driver.ts"
import { detectFailures, FailureDetector, type PeerAddresses, type Probe } from "./failure-detector.ts"
import { FlowMover } from "./flow-mover.ts"
import { HostNames } from "./host-names.ts"
import { HostWarnings } from "./host-warnings.ts"
import { type IngressNetwork, ingressBridge, ingressDevice, makeIngressNetwork } from "./ingress-network.ts"
import { isMislearnt } from "./learnt-macs.ts"
import { bridgeName, deviceName, strayBridges } from "./overlay.ts"
import { PendingChanges } from "./pending-changes.ts"
import { type ProbedPeers, probedPeers } from "./probed-peers.ts"
import { Standby } from "./standby.ts"
import { routingToManagers, type Underlay } from "./underlay.ts"
import { type KeptHost, keepUp } from "./upkeep.ts"
import { emptyHost, hostPlaces, ownPeer, wantedHost } from "./wanted-host.ts"

/**
 * How often connection limits are checked. A check reads a file for each container. The kernel tracks a closed
 * connection for two minutes.
 */
const limitsCheck_ms = 20_000
/**
 * How often the engine's NAT rules are checked. A check starts a few programs, but only after a change of the host, or
 * while a rule is missing.
 */
const natCheck_ms = 10_000
/** How long a container counts as starting. The driver is not notified of a start that fails. */
const start_ms_max = 3_000
const hostItself = "this host"
const standbyRules = "the virtual IPs of this host"

export const makeNetworkDriver: (options: NetworkDriverOptions) => Effect.Effect<NetworkDriver, never, Scope.Scope> =
  Effect.fnUntraced(function* (options) {
    const kernel = options.kernel ?? hostKernel(hostPlaces)
    if (options.kernel === undefined) startShells()
    const networks = new HostNetworks(options, kernel, yield* FiberSet.makeRuntime())
    yield* Effect.addFinalizer(() => Effect.sync(() => networks.close()))
    yield* Effect.forkScoped(keepUp(networks, kernel))
    const avoid = (nodes: ReadonlyArray<string>): void => networks.avoid(nodes)
    yield* Effect.forkScoped(detectFailures(networks.detector, () => networks.peers, networks.probe, avoid))
    const checkLimits = Effect.sync(() => networks.checkLimits())
    yield* Effect.forkScoped(Effect.forever(Effect.andThen(Effect.sleep(limitsCheck_ms), checkLimits)))
    yield* Effect.forkScoped(Effect.forever(Effect.andThen(Effect.sleep(natCheck_ms), networks.checkNat)))
    return networks
  })

/** Starts work that ends with the driver's scope. */
type Fork = (work: Effect.Effect<void>) => Fiber<void>

class HostNetworks implements NetworkDriver, KeptHost {
  readonly view = new NetworkView()
  readonly detector = new FailureDetector()
  readonly #options: NetworkDriverOptions
  readonly #kernel: HostKernel
  readonly #fork: Fork
  readonly #keeper: HostKeeper
  readonly #warnings: HostWarnings
  readonly #rules: ContainerRules
  readonly #standby: Standby
  readonly #ingress: IngressNetwork
  readonly #names: HostNames
  readonly #containerNames: ContainerNames
  readonly #flows: FlowMover
  readonly #limits: ConnectionLimits
  /** Keeps the ingress bridge in firewalld's zone. Undefined if the options name another kernel than this host's. */
  readonly #zone: FirewalldZone | undefined
  /** The engine's bridge of each network that containers here are on, by network ID. */
  readonly #bridges = new Map<string, string>()
  /** The interface index that each network's bridge had when it was connected, by network ID. */
  readonly #connected = new Map<string, number | undefined>()
  /** Networks that no container here needs any more. */
  readonly #unused = new Set<string>()
  readonly #containers = new Map<string, AttachedContainer>()
  /** When the engine was asked to start each task's container that it has not reported yet. */
  readonly #starting = new Map<string, number>()
  /** Locks: one for changing devices, and one for applying changes of the view. */
  readonly #devices = Semaphore.makeUnsafe(1)
  readonly #settling = Semaphore.makeUnsafe(1)
  /** Changes of the view that are not applied to the host yet. */
  #pending = new PendingChanges()
  /** The published ports that the kernel is to forward. Undefined until they are known. */
  #forwarded: ReadonlyArray<IngressRoute> | undefined
  /** The numbers of the last reconciliation that was requested, and of the last that has finished. */
  #asked = 0
  #kept = 0
  /** Whether the next reconciliation has to read the host. */
  #mustRead = false
  updatedAt = Number.NEGATIVE_INFINITY
  /**
   * `#mayLackNat` is whether the host was repaired since the engine's NAT rules were last read. `#withoutNat` are the
   * bridges that lacked their rule then.
   */
  #mayLackNat = false
  #withoutNat: ReadonlyArray<string> = []
  #isOwnHost = false
  #hasLeft = false
  /** The devices, routing and underlay (as JSON) at the last reconciliation. */
  #present: HostState["devices"] = new Map()
  #routing: Pick<HostState, "rules" | "routes"> = { rules: new Set(), routes: new Set() }
  #keptUnderlay = ""
  /** The nodes that the failure detector probes, cached until the view or the devices change. */
  #peers: ProbedPeers | undefined

  constructor(options: NetworkDriverOptions, kernel: HostKernel, fork: Fork) {
    const { view } = this
    const { nodeId, tunnel, features, warn } = options
    this.#options = options
    this.#kernel = kernel
    this.#fork = fork
    this.#warnings = new HostWarnings(warn)
    this.#keeper = new HostKeeper({ kernel, restored: (changes) => this.#warnings.restored(changes) })
    const warnings = this.#warnings
    const isRunning = ({ id }: AttachedContainer): boolean => this.#containers.has(id)
    this.#rules = new ContainerRules({ view, nodeId, warnings, isRunning })
    this.#standby = new Standby(view, nodeId, kernel)
    const own = (id: string) => ownPeer(view, nodeId, id)
    this.#ingress = makeIngressNetwork({ view, own, tunnel, host: options.publishAddr, hasZones: features.hasZones })
    this.#names = new HostNames(view, options)
    this.#containerNames = new ContainerNames({ view, nodeId, warnings, isRunning })
    this.#flows = new FlowMover(view, features)
    this.#limits = new ConnectionLimits({ warn })
    this.#zone = options.kernel ? undefined : new FirewalldZone(ingressBridge, warn)
  }

  readonly bridge = (networkId: string): Bridge | undefined => describeBridge(this.view, networkId, this.#options)

  get #probed(): ProbedPeers {
    this.#peers ??= probedPeers(this.view, this.#options.nodeId, this.#present, this.#options.underlay().nat)
    return this.#peers
  }

  get peers(): PeerAddresses {
    return this.#probed.addresses
  }

  readonly probe = async ({ nodeId, address }: Probe): Promise<boolean> =>
    (await this.#probed.probers.get(address)?.mayBeReachable(this.#probed.lost.includes(nodeId))) ?? false

  /** Runs work in the driver's scope. Resolves when it has ended, even if the driver was closed meanwhile. */
  #run(work: Effect.Effect<void>): Promise<void> {
    const reported = Effect.catchDefect(work, (defect) =>
      Effect.sync(() => reportUnless("cannot update the networks", defect)),
    )
    return new Promise((resolve) => this.#fork(reported).addObserver(() => resolve()))
  }

  /**
   * Warns if the engine's NAT rules are missing. Whatever has changed the host's rules may have removed them, and only
   * the engine can restore them.
   */
  get checkNat(): Effect.Effect<void> {
    return Effect.gen({ self: this }, function* () {
      // A kernel that was passed in is not the one whose rules this would read.
      if (this.#options.kernel !== undefined || !(this.#mayLackNat || this.#withoutNat.length > 0)) return
      this.#mayLackNat = false
      const networks = [...this.#bridges.keys()].flatMap((id) => this.view.network(id) ?? [])
      const bridges = yield* bridgesWithoutNat(networks)
      // Bridges that no longer exist are left out, because the engine removes a NAT rule together with its bridge.
      const lacking = bridges.filter((bridge) => this.#kernel.indexOf(bridge) !== undefined)
      if (lacking.some((bridge) => !this.#withoutNat.includes(bridge)))
        this.#options.warn(`containers on ${lacking.join(", ")} ${missingNatAdvice}`)
      this.#withoutNat = lacking
    })
  }

  readonly faults: NetworkDriver["faults"] = () => ({
    nat: [...this.#bridges.keys()].filter((id) => this.#withoutNat.includes(bridgeName(id))),
    dns: this.#names.service.failedNetworks,
    rules: this.isUsed ? this.#warnings.lastingFailure(performance.now()) : undefined,
  })

  readonly answers = (nodeId: string): boolean => this.detector.answers(this.peers, nodeId)

  /**
   * Excludes these nodes from new connections. A node that the managers consider down is also excluded if it misses its
   * probes, even if it has never answered one.
   */
  avoid(unreachable: ReadonlyArray<string>): void {
    const { lost } = this.#probed
    const missing = lost.filter((id) => this.detector.isMissing(id) && !this.answers(id))
    const nodes = [...new Set([...unreachable, ...missing])]
    const { revision } = this.view
    this.#pending.note(this.view, this.view.setUnreachable(nodes))
    if (this.view.revision !== revision) {
      this.#names.service.send({ type: "unreachable", nodes })
      void this.#run(this.#settle)
    }
    this.#options.unreachable?.(nodes, this.detector.silent(this.peers), lost.filter(this.answers))
  }

  readonly apply = (changes: RecordChanges, complete = false): void => {
    const applied = this.view.apply(changes, complete)
    this.#peers = undefined
    this.#mustRead ||= complete
    this.#pending.note(this.view, applied)
    this.#names.apply(changes, complete, applied, this.#run(this.#settle))
    if (!this.#hasLeft) void this.#run(this.#names.startEarly(applied))
  }

  readonly forward = async (routes: ReadonlyArray<IngressRoute>): Promise<void> => {
    this.#forwarded = routes
    const moveFlows = this.#flows.setRoutes(routes)
    await this.#run(Effect.andThen(this.#isWaiting ? this.#reachManagers : this.#keepOrWarn, this.#attachAll))
    void this.#run(moveFlows)
    this.#keepZone()
  }

  get #isZoneDue(): boolean {
    return this.#zone?.isDue === true && this.#present.has(ingressBridge)
  }

  /** Updates the firewalld zone. Nothing waits for this, because firewalld is slow. */
  #keepZone(): void {
    if (this.#zone && this.#isZoneDue) void this.#run(this.#zone.keep)
  }

  get applied(): Effect.Effect<void> {
    return Effect.andThen(this.#settling.withPermit(Effect.void), this.#devices.withPermit(Effect.void))
  }

  readonly connect = (networkId: string, bridge: string): Effect.Effect<void, HostNetworkError> =>
    Effect.suspend(() => {
      // Nothing watches a host without networks, so what is known of it may be old.
      this.#mustRead ||= !this.isUsed
      this.updatedAt = performance.now()
      this.#unused.delete(networkId)
      this.#bridges.set(networkId, bridge)
      if (ownPeer(this.view, this.#options.nodeId, networkId) === undefined) return Effect.void
      const index = this.#kernel.indexOf(bridge)
      const connect = Effect.gen({ self: this }, function* () {
        const isRecreated = this.#connected.has(networkId) && this.#connected.get(networkId) !== index
        this.#mustRead ||= index === undefined || isRecreated
        if (!this.#mustRead && !this.#connected.has(networkId)) yield* this.#keeper.addBridge(bridge)
        yield* this.#reconcile
        if (!this.#present.has(bridge))
          return yield* new HostNetworkError({ command: "connect", message: `Cannot find device "${bridge}"` })
        if (isRecreated) yield* this.#names.service.repair
        this.#connected.set(networkId, index)
      })
      return this.#devices.withPermit(connect)
    })

  readonly disconnect = (networkId: string): Effect.Effect<void> =>
    Effect.suspend(() => {
      this.#bridges.delete(networkId)
      this.#connected.delete(networkId)
      this.#mustRead = true
      this.#unused.add(networkId)
      this.#options.tunnel.leave(networkId)
      return this.#keepOrWarn
    })

  readonly keepBridges = (known: ReadonlySet<string>): Effect.Effect<void> =>
    Effect.suspend(() => {
      const lines = this.#isOwnHost ? strayBridges(this.#present, known).map((name) => `link del ${name}`) : []
      // A missing device is no error: most often the engine has just removed that bridge.
      return lines.length === 0
        ? Effect.void
        : this.#kernel
            .change({ program: "ip", lines })
            .pipe(orReport("cannot remove a stray bridge", /Cannot find device|No such device/))
    }).pipe(this.#devices.withPermit)

  readonly leave: Effect.Effect<void> = Effect.suspend(() => {
    // A node that is known to have no place here, as one on a loopback address, leaves another node's devices alone.
    if (this.view.revision > 0 && !this.#isOwnHost) return Effect.void
    this.#hasLeft = true
    this.#mustRead = true
    this.#bridges.clear()
    return Effect.forEach([...this.#containers.values()], (container) => this.#containerNames.restore(container)).pipe(
      Effect.andThen(this.#devices.withPermit(this.#names.service.stop)),
      Effect.andThen(this.#keepOrWarn),
      Effect.andThen(this.#warnings.attempt(standbyRules, this.#standby.leave)),
      Effect.andThen(this.#zone?.leave ?? Effect.void),
    )
  })

  readonly created = (container: CreatedContainer): void => this.#names.created(container)

  readonly beforeStart = (containerId: string): Effect.Effect<void, HostNetworkError> =>
    Effect.gen({ self: this }, function* () {
      const taskId = this.#names.createdFor(containerId)
      if (taskId === undefined) return
      if (!this.#standby.routesFor(taskId, this.#routing) || this.#names.service.isBroken)
        yield* Effect.retry(this.#keep, { times: 1 })
      if (!this.#standby.balancesFor(taskId)) yield* this.#standby.update
      this.#starting.set(containerId, performance.now())
    })

  readonly started = (container: AttachedContainer): Effect.Effect<void> =>
    Effect.gen({ self: this }, function* () {
      this.#containers.set(container.id, container)
      if (this.#starting.delete(container.id)) this.updatedAt = performance.now()
      const give = Effect.map(this.#rules.give(container), () => {
        if (this.#containers.get(container.id) === container) this.#names.started(container)
        void this.#run(this.#flows.cleanContainer(container))
      })
      // A task that was just started does not wait for its own rules, because the host's standby rules serve it
      // meanwhile.
      const rules = Effect.andThen(give, this.#containerNames.update(this.#containers))
      if (this.#names.createdFor(container.id)) void this.#run(rules)
      else yield* rules
      yield* this.#devices.withPermit(this.#attach(container))
    })

  readonly containerAddresses = (): ReadonlyArray<string> =>
    [...this.#containers.values()].flatMap(({ addresses }) => addresses)

  readonly stopped = (containerId: string): void => {
    const container = this.#containers.get(containerId)
    this.#containers.delete(containerId)
    this.#starting.delete(containerId)
    if (container) endSession(container.pid)
    this.#names.stopped(containerId)
    this.#rules.forget(containerId)
    this.#warnings.succeeded(portsOf(containerId))
    if (container) void this.#run(this.#containerNames.restore(container))
  }

  readonly joined = (containerId: string, network: string): void => {
    const container = this.#containers.get(containerId)
    // The engine's network has the ID as a suffix where the plain name was taken.
    const isKnown = (id: string): boolean => network === this.view.network(id)?.Spec.Name || network.endsWith(`.${id}`)
    if (container === undefined || container.networkIds.some(isKnown)) return
    const joined = { ...container, hasEngineOnlyNames: true }
    this.#containers.set(containerId, joined)
    void this.#run(Effect.andThen(this.#settle, this.#moveLookups([joined])))
  }

  readonly setEngineAway = (isAway: boolean): void => {
    this.#containerNames.isEngineAway = isAway
    if (this.#hasLeft) return
    const redirect = this.#containerNames.update(this.#containers)
    void this.#run(Effect.andThen(redirect, this.#moveLookups([...this.#containers.values()])))
  }

  #moveLookups(containers: ReadonlyArray<AttachedContainer>): Effect.Effect<void> {
    const move = (container: AttachedContainer): Effect.Effect<void> => {
      const asksCluster = this.#containerNames.asksCluster(container)
      return asksCluster === undefined ? Effect.void : this.#flows.moveLookups(container, asksCluster)
    }
    return Effect.suspend(() => Effect.forEach(containers, move, { concurrency: 2, discard: true }))
  }

  readonly underlay = (): Underlay => {
    const { nodeAddresses, ...rest } = this.#options.underlay()
    const peers = this.view.networks.flatMap((id) => this.view.peers(id).map(({ dataPathAddr }) => dataPathAddr))
    return { ...rest, nodeAddresses: [...new Set([...nodeAddresses, ...peers])] }
  }

  close(): void {
    this.#names.service.close()
  }

  checkLimits(): void {
    if ((this.#forwarded ?? []).length === 0) return
    const pids = [...this.#containers.values()].filter(this.#ingress.isAttached).map(({ pid }) => pid)
    this.#limits.check(performance.now(), pids, this.#ingress.dividesSourcePorts())
  }

  get isStarting(): boolean {
    return [...this.#starting.values()].some((since) => performance.now() < since + start_ms_max)
  }

  get isUsed(): boolean {
    if (this.#hasLeft) return false
    const hasBridges = [...this.#present.keys()].some((name) => name.startsWith("dd-"))
    return hasBridges || this.#bridges.size > 0 || (this.#forwarded ?? []).length > 0
  }

  get isDue(): boolean {
    if (this.#warnings.isFailing || this.#names.service.isBroken || this.#isZoneDue) return true
    return JSON.stringify(this.#options.underlay()) !== this.#keptUnderlay
  }

  readonly isAffectedBy = (event: HostEvent): boolean => {
    if (event.type === "firewalld") {
      this.#zone?.changed()
      return this.#isZoneDue
    }
    if (event.type !== "unrouted") return event.type === "changed" || isMislearnt(this.view, event)
    return this.view.networks.some((id) => this.view.endpointAt(id, event.address)?.nodeId === this.#options.nodeId)
  }

  /** Undoes external changes to the devices and rules of this host, and retries what has failed. */
  get repair(): Effect.Effect<void> {
    return Effect.gen({ self: this }, function* () {
      if (this.#isWaiting) return yield* this.#reachManagers
      this.#mustRead = true
      this.#mayLackNat = true
      yield* this.#keepOrWarn
      this.#keepZone()
      yield* this.#devices.withPermit(this.#names.service.repair)
      yield* this.#attachAll
      yield* this.#warnings.attempt(standbyRules, this.#standby.repair)
      if (this.#warnings.isFailing) yield* this.#settle
    })
  }

  get #attachAll(): Effect.Effect<void> {
    const attach = () => Effect.forEach([...this.#containers.values()], this.#attach, { concurrency: 4, discard: true })
    return this.#devices.withPermit(Effect.suspend(attach))
  }

  /** Whether the first records have yet to arrive from the leader. Until then, the host keeps its devices and rules. */
  get #isWaiting(): boolean {
    return this.view.revision === 0 && !this.#hasLeft
  }

  get #reachManagers(): Effect.Effect<void> {
    const wanted = (have: HostState): WantedHost => {
      this.#keptUnderlay = JSON.stringify(this.#options.underlay())
      return { devices: new Map(), tables: new Map(), ...routingToManagers(this.underlay(), have) }
    }
    return this.#warnings.attempt(hostItself, this.#devices.withPermit(this.#keeper.keep(wanted)))
  }

  /** Attaches a container to the ingress network. */
  readonly #attach = (container: AttachedContainer): Effect.Effect<void> =>
    Effect.suspend(() =>
      this.#warnings.attempt(portsOf(container.id), this.#ingress.attach(container), () =>
        this.#containers.has(container.id),
      ),
    )

  /** Reconciles the host with the view. One run serves all requests that were made before it began. */
  get #keep(): Effect.Effect<void, HostNetworkError> {
    return Effect.suspend(() => {
      if (this.#isWaiting) return Effect.void
      const asked = ++this.#asked
      return this.#devices.withPermit(Effect.suspend(() => (this.#kept >= asked ? Effect.void : this.#reconcile)))
    })
  }

  /**
   * Brings the host's devices and rules to the wanted state. The caller must hold the lock for devices. If the host is
   * as wanted and need not be read, this starts no program.
   */
  get #reconcile(): Effect.Effect<void, HostNetworkError> {
    return Effect.gen({ self: this }, function* () {
      const last = this.#asked
      const apply = this.#mustRead ? this.#keeper.keep : this.#keeper.update
      if (!this.#mustRead) this.updatedAt = performance.now()
      this.#mustRead = false
      const state = yield* apply((have) => this.#wanted(have))
      this.#present = state.devices
      this.#routing = state
      this.#peers = undefined

      yield* this.#names.serve({ bridges: this.#bridges, unused: this.#unused, devices: this.#present })
      for (const id of this.#unused)
        if (!this.view.network(id) && !this.#present.has(bridgeName(id))) this.#unused.delete(id)
      this.#kept = last
    })
  }

  get #keepOrWarn(): Effect.Effect<void> {
    // A failure is retried once, because the engine may have removed a network's bridge meanwhile.
    return this.#warnings.attempt(hostItself, Effect.retry(this.#keep, { times: 1 }))
  }

  #wanted(have: HostState): WantedHost {
    if (this.#hasLeft) return emptyHost(this.#ingress, have)
    const { view } = this
    const { nodeId, tunnel } = this.#options
    this.#isOwnHost ||= view.networks.some((id) => ownPeer(view, nodeId, id) !== undefined)
    this.#keptUnderlay = JSON.stringify(this.#options.underlay())
    const uses = {
      view,
      nodeId,
      tunnel,
      isOwnHost: this.#isOwnHost,
      bridges: this.#bridges,
      unused: this.#unused,
      ingress: this.#ingress,
      routes: this.#forwarded,
      underlay: this.underlay(),
      flowRules: this.#flows.hostRules,
    }
    this.#warnings.reportCollisions(uses, have)
    return wantedHost(uses, have)
  }

  #deviceOf(networkId: string): string {
    return this.view.network(networkId)?.Spec.Ingress ? ingressDevice : deviceName(networkId)
  }

  /**
   * Reconciles after the nodes of these networks have changed. The host is read again, because only that shows which
   * MAC addresses VXLAN has learnt at those nodes.
   */
  #followPeers(networkIds: ReadonlySet<string>): Effect.Effect<void> {
    this.#mustRead ||= [...networkIds].some((id) => this.#present.has(this.#deviceOf(id)))
    return this.#keepOrWarn
  }

  #distrust(moved: PendingChanges["moved"]): Effect.Effect<void> {
    return Effect.sync(() => {
      for (const [id, macs] of moved) this.#keeper.distrust(this.#deviceOf(id), macs)
    }).pipe(this.#devices.withPermit)
  }

  /** Applies the pending changes of the view. */
  get #settle(): Effect.Effect<void> {
    return Effect.gen({ self: this }, function* () {
      const { overlays, left, moved, virtualIps, cutOff, staleFlows, hasOtherServices } = this.#pending
      this.#pending = new PendingChanges()
      const containers = [...this.#containers.values()]
      // New nodes are connected before they get traffic, and old ones lose their traffic before they are disconnected.
      if (overlays.size > 0) yield* this.#followPeers(overlays)
      const standby = this.#warnings.attempt(standbyRules, this.#standby.update)
      yield* Effect.all([this.#rules.change(containers, { virtualIps, cutOff }), standby], { concurrency: 2 })
      yield* this.#flows.moveInContainers(containers, staleFlows)
      if (moved.size > 0) yield* this.#distrust(moved)
      if (left.size + moved.size + cutOff.size > 0 || hasOtherServices) yield* this.#followPeers(left)
      yield* this.#containerNames.update(this.#containers)
    }).pipe(this.#settling.withPermit)
  }
}

const portsOf = (containerId: string): string => `the published ports of container ${containerId.slice(0, 12)}`
