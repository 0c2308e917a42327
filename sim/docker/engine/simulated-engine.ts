import { bytesOf } from "../../../core/files/bytes.ts"
import { type Entry, type Folder, folder } from "../../../core/files/entry.ts"
import { type Instant, type Millis, toRfc3339 } from "../../../core/instant.ts"
import type { FolderFacts } from "../../../core/model/data/folders.ts"
import { pathKey } from "../../../core/model/data/project-files.ts"
import type { CopyMark } from "../../../core/model/data/volume-mark.ts"
import type { Random } from "../../../core/random.ts"
import type { StateMachine, Wake } from "../../../core/state-machine.ts"
import { TimerQueue } from "../../../core/timer-queue.ts"
import type { Work } from "../../../core/work.ts"
import type { ContainerRequest, EngineCommand } from "../../../nodes/engine/engine.ts"
import type { VolumeFiles } from "../../../nodes/engine/project-files/volume-files.ts"
import type { NetworkView } from "../../../nodes/network/view.ts"
import type { LogEntry } from "../../../nodes/protocol/log-entry.ts"
import { Disks, type FileUse, type StoredFiles } from "../files/disks.ts"
import type { FileSystem } from "../files/file-system.ts"
import { type Layer, layerBetween } from "../files/layer.ts"
import type { Kernel } from "../kernel/kernel.ts"
import type { HostAccess } from "../kernel/system.ts"
import { AgentConnection, type CommandDue } from "./agent-connection.ts"
import type { ServerProcess } from "./containers/application.ts"
import { afterCrash, type SimulatedContainer } from "./containers/container.ts"
import { containerFiles } from "./containers/container-kernel.ts"
import { ContainerLifecycle } from "./containers/container-lifecycle.ts"
import { ContainerLogs } from "./containers/container-logs.ts"
import type { RuntimeEvent } from "./containers/container-run.ts"
import { ContainerRuntime } from "./containers/container-runtime.ts"
import { ContainerServers } from "./containers/container-servers.ts"
import { Containers } from "./containers/containers.ts"
import { type ExecResult, Execs } from "./containers/exec.ts"
import type { HealthProbe } from "./containers/health.ts"
import { hostAccess } from "./containers/host-access.ts"
import { LogReaders } from "./containers/log-readers.ts"
import { type EngineBudget, MemoryBudget } from "./containers/memory-budget.ts"
import type { TaskRules } from "./containers/policy.ts"
import type { Print } from "./containers/program.ts"
import type { HostSize } from "./description.ts"
import type { EngineRequest } from "./engine-request.ts"
import { type EngineFault, injectFault } from "./fault.ts"
import { ImageCatalogue } from "./images/catalogue.ts"
import type { SimulatedImage } from "./images/image.ts"
import type { ImageBehaviour } from "./images/image-behaviour.ts"
import { ImageRequestHandler } from "./images/image-request-handler.ts"
import { ImageStore } from "./images/image-store.ts"
import type { StoredLayer } from "./images/layer-store.ts"
import { RegistryClient } from "./images/registry-client.ts"
import type { Latencies } from "./latencies.ts"
import { LatencyModel } from "./latency-model.ts"
import { type LocalNetwork, localNetworks } from "./networks/networks.ts"
import { OverlayAttachments, type OverlayNews } from "./networks/overlay-attachments.ts"
import type { ConnectToHost, NetworkSandbox, Server } from "./networks/sandbox.ts"
import { type EngineOutput, Outbox } from "./outbox.ts"
import type { InstalledPlugin } from "./plugin.ts"
import { RequestHandler } from "./request-handler.ts"
import { defaultHostPath, type LocalVolume } from "./volumes/mounts.ts"

export type EngineInput =
  | { readonly type: "command"; readonly number: number; readonly command: EngineCommand }
  | { readonly type: "fault"; readonly fault: EngineFault }
  | { readonly type: "overlays"; readonly news: OverlayNews }
  /** A request from a client of the API. The reply has the same number. */
  | { readonly type: "request"; readonly request: EngineRequest; readonly number?: number }

export type { EngineOutput }

/** Everything that the engine has on disk. It survives a crash. */
export interface DurableEngine {
  /** Distinguishes the engine's folders from those of other hosts. Without it, the host's name is used. */
  readonly diskId?: string
  readonly images: ReadonlyArray<SimulatedImage>
  readonly layers?: ReadonlyArray<StoredLayer>
  readonly containers: ReadonlyArray<SimulatedContainer>
  readonly volumes: ReadonlyArray<LocalVolume>
  readonly volumeMarks?: ReadonlyArray<readonly [string, CopyMark]>
  readonly networks: ReadonlyArray<LocalNetwork>
  readonly outputs: ReadonlyMap<string, ReadonlyArray<LogEntry>>
  readonly files?: StoredFiles
  readonly plugins?: ReadonlyArray<InstalledPlugin>
  /** For a live restore within one simulation, by the IDs of containers. No file has them. */
  readonly processes?: ReadonlyMap<string, ServerProcess>
}

export interface SimulatedEngineOptions {
  readonly random: Random
  readonly now: Instant
  /** The name of the engine's host. */
  readonly hostname?: string
  /** The ID of a new disk. A restored engine keeps its own. */
  readonly diskId?: string
  /** Images whose behaviour is to differ from what the catalogue knows. */
  readonly images?: ReadonlyArray<ImageBehaviour>
  /** References of the images that the engine has from the start. */
  readonly cached?: ReadonlyArray<string>
  readonly rules?: TaskRules
  readonly latencies?: Partial<Latencies>
  /** Whether a path of the host exists, for bind mounts. */
  readonly hostPath?: (path: string) => boolean
  /** The size of the engine's host. */
  readonly size?: HostSize
  /** The engine's share of the real computer's memory. By default, it shares that with no other engine. */
  readonly budget?: EngineBudget
  /** The state on disk to start from. Without `liveRestore`, the containers that were running have exited with 137. */
  readonly restored?: DurableEngine
  /** A container's network. Without one, network programs succeed silently. */
  readonly sandbox?: (container: SimulatedContainer) => NetworkSandbox
  /** What the engine's node knows of the swarm's networks. Undefined outside a swarm. */
  readonly view?: () => NetworkView | undefined
  /** How standalone containers reach the ports of hosts. */
  readonly connectToHost?: ConnectToHost
  /** Finds the server at a host's port. Undefined if there is no such host. By default only "localhost" exists. */
  readonly machine?: (name: string, port: number) => { readonly answer?: Server["answer"] } | undefined
  /**
   * The time, and a way to ask for a step. Sockets to other hosts need them, because those are written between steps.
   */
  readonly driver?: { readonly now: () => Instant; readonly wakeAfter: (delay_ms: Millis) => void }
  /** How far the host's wall clock is ahead. Containers see it; the engine's own timestamps do not. */
  readonly wallOffset?: () => Millis
  /** When to repeat a health check that has passed. Default: when it is due. */
  readonly postponeCheck?: (due: Instant) => Instant
  /** Is told what containers do with files. It has no effect on the run. */
  readonly observeFiles?: (use: FileUse) => void
  /** Whether restored containers have kept running in the meantime. */
  readonly liveRestore?: boolean
}

/** What the engine has to do later. */
type Due = RuntimeEvent | CommandDue | { readonly kind: "attach-timeout" }

/**
 * A deterministic container engine that starts no real process. Its images, latencies, exit codes and errors are like a
 * real engine's and follow from a seed.
 */
export class SimulatedEngine implements StateMachine<EngineInput, EngineOutput> {
  readonly #registries: RegistryClient
  readonly #catalogue: ImageCatalogue
  readonly #images: ImageStore
  readonly #imageRequests: ImageRequestHandler
  readonly #latency: LatencyModel
  readonly #containers = new Containers()
  readonly #logs: ContainerLogs
  readonly #runtime: ContainerRuntime
  readonly #timers = new TimerQueue<Due>()
  readonly #outbox = new Outbox()
  readonly #execs: Execs
  readonly #agent: AgentConnection
  readonly #requests: RequestHandler
  readonly #lifecycle: ContainerLifecycle
  readonly #disks: Disks
  readonly #hostname: string
  readonly #diskId: string | undefined
  readonly #attachments: OverlayAttachments
  readonly servers: ContainerServers
  #now: Instant
  #isStepping = false
  /** A counter that grows whenever the state of a container may have changed. */
  steps = 0

  constructor(options: SimulatedEngineOptions) {
    this.#now = options.now
    const {
      machine = (name, port) =>
        name === "localhost" ? this.servers.answering(this.servers.published(port)) : undefined,
    } = options
    const registryAt = (name: string, port: number) => machine(name.replace(/^127(\.\d+){3}$/, "localhost"), port)
    const { restored, rules = {}, budget = new MemoryBudget().share(this) } = options
    const catalogue = ImageCatalogue.of(options.images)
    this.#catalogue = catalogue
    this.#registries = new RegistryClient(catalogue, registryAt, rules)
    this.#images = new ImageStore(
      { containers: this.#containers, catalogue, outbox: this.#outbox },
      restored?.images,
      restored?.layers,
      budget.layers,
    )
    this.#hostname = options.hostname ?? "localhost"
    this.#diskId = restored ? restored.diskId : options.diskId
    this.#disks = new Disks((id) => this.#images.files(id), restored?.files, budget.files, options.observeFiles)
    this.#latency = new LatencyModel(options.random, options.latencies)
    const at = toRfc3339(options.now)
    this.#logs = new ContainerLogs(restored?.outputs, budget)
    const clock = options.driver?.now ?? (() => this.#now)
    // All parts share this one object, which grows with them, because a large cluster has thousands of engines.
    const base = {
      random: options.random,
      containers: this.#containers,
      catalogue,
      images: this.#images,
      registries: this.#registries,
      disks: this.#disks,
      heap: budget.heap,
      logs: this.#logs,
      readers: new LogReaders(this.#logs),
      outbox: this.#outbox,
      latency: this.#latency,
      timers: this.#timers,
      hostPath: options.hostPath ?? defaultHostPath,
      rules,
      size: options.size ?? {},
      taskSandbox: options.sandbox,
      view: options.view ?? (() => undefined),
      wakeAt: (at: Instant) => void this.#timers.add(at, { kind: "attach-timeout" }),
      connectToHost: options.connectToHost,
      hostname: this.#hostname,
      host: (container: SimulatedContainer): HostAccess => hostAccess(parts, container),
      now: () => this.#now,
      clock,
      wallOffset: options.wallOffset,
      postponeCheck: options.postponeCheck,
      after: (delay_ms: Millis, item: RuntimeEvent) => {
        this.#timers.add(clock() + delay_ms, item)
        this.steps++
        if (!this.#isStepping) options.driver?.wakeAfter(delay_ms)
      },
      fault: (fault: EngineFault) => this.#fault(fault),
      files: (container: SimulatedContainer) => this.files(container),
      sandbox: (container: SimulatedContainer) => this.servers.sandbox(container),
      changes: (id: string) => {
        const container = this.container(id)
        return container ? this.changes(container) : new Map()
      },
      started: (now: Instant, id: string) => this.#requests.started(now, id),
      ended: (container: SimulatedContainer) => this.#lifecycle.ended(this.#now, container, container.State.ExitCode),
    }
    this.#imageRequests = new ImageRequestHandler(base)
    this.#runtime = new ContainerRuntime(base)
    this.#execs = new Execs(this.#outbox, this.#runtime)
    const running = Object.assign(base, {
      runtime: this.#runtime,
      imageRequests: this.#imageRequests,
      execs: this.#execs,
    })
    this.servers = new ContainerServers(running)
    const networks = restored?.networks ?? localNetworks(options.random, at)
    this.#lifecycle = new ContainerLifecycle(running, restored?.volumes ?? [], networks)
    for (const [name, mark] of restored?.volumeMarks ?? []) this.volumeMarks.set(name, mark)
    this.#lifecycle.plugins = restored?.plugins ?? []
    this.#attachments = new OverlayAttachments(base, restored?.containers ?? [])
    const parts = Object.assign(running, {
      servers: this.servers,
      lifecycle: this.#lifecycle,
      attachments: this.#attachments,
    })
    this.#requests = new RequestHandler(parts)
    this.#agent = new AgentConnection(Object.assign(parts, { requests: this.#requests }))
    for (const image of options.cached ?? []) this.#images.addKnown(image)
    // All containers are added first, because a program that is replayed may look for any of them.
    if (options.liveRestore) for (const container of restored?.containers ?? []) this.#containers.add(container)
    for (const container of restored?.containers ?? []) {
      const { Status } = container.State
      const now = options.liveRestore ? container : afterCrash(container, at)
      this.#containers.add(now)
      if (options.liveRestore && Status === "running") {
        this.#runtime.resume(options.now, container)
        this.servers.resume(container, restored?.processes?.get(container.Id))
      }
      // `docker stop` lasts only until the engine's next start, unless the policy is `unless-stopped`.
      const returns = Status === "exited" && container.Settings?.RestartPolicy?.Name === "always"
      const isDue = Status === "restarting" || (!options.liveRestore && (Status === "running" || returns))
      if (isDue) this.#runtime.recover(options.now, now)
    }
  }

  step(now: Instant, input: EngineInput | Wake): ReadonlyArray<EngineOutput> {
    this.#isStepping = true
    this.steps++
    for (let due = this.#timers.take(now); due !== undefined; due = this.#timers.take(now)) {
      this.#now = now
      if (due.item.kind === "finish") this.#agent.finish(now, due.item)
      else if (due.item.kind !== "attach-timeout") this.#runtime.handle(now, due.item)
    }
    this.#now = now
    if (input.type === "command") this.#agent.begin(now, input.number, input.command)
    else if (input.type === "fault") this.#fault(input.fault)
    else if (input.type === "overlays") this.#attachments.receive(input.news)
    else if (input.type === "request") this.#requests.handle(now, input.request, input.number)
    this.#requests.settle()
    this.#agent.settle()
    this.#attachments.report()
    this.#isStepping = false
    return this.#outbox.take()
  }

  nextWake(): Instant | undefined {
    return this.#timers.next()
  }

  durable(): DurableEngine {
    return {
      ...(this.#diskId && { diskId: this.#diskId }),
      images: this.#images.held(),
      layers: this.#images.layers.list(),
      containers: this.containers(),
      volumes: this.volumes(),
      volumeMarks: [...this.volumeMarks],
      networks: this.#lifecycle.networks,
      outputs: this.#logs.stored(),
      files: this.#disks.stored(),
      plugins: this.plugins(),
      processes: this.#runtime.processes(),
    }
  }

  images(): ReadonlyArray<SimulatedImage> {
    return this.#images.list().filter(({ IsCache }) => !IsCache)
  }

  /** What BuildKit keeps of builds, the oldest first. */
  buildCache(): ReadonlyArray<SimulatedImage> {
    return this.#images.list().filter(({ IsCache }) => IsCache)
  }

  containers(): ReadonlyArray<SimulatedContainer> {
    return this.#containers.list()
  }

  container(id: string): SimulatedContainer | undefined {
    return this.#containers.get(id)
  }

  /** Whether a container does its work: its server accepts connections, or it has none and runs. */
  works(now: Instant, containerId: string): boolean {
    return this.#runtime.works(now, containerId)
  }

  /** Finds an image by its reference, its ID or a prefix of that. */
  image(name: string): SimulatedImage | undefined {
    return this.#images.find(name)
  }

  hasLayer(diffId: string): boolean {
    return this.#images.layers.get(diffId) !== undefined
  }

  imageFiles(id: string): Folder {
    return this.#images.files(id)
  }

  /** Unpacks an image's layers in steps, and returns its files. */
  unpackImage(image: SimulatedImage): Work<Folder> {
    return this.#images.layers.unpack(image)
  }

  layerPieces(image: SimulatedImage, diffId: string): Iterable<Buffer> {
    return this.#images.layers.pieces(image, diffId)
  }

  layerArchive(image: SimulatedImage, diffId: string): Buffer {
    return this.#images.layers.archive(image, diffId)
  }

  /** The error of a pull with this X-Registry-Auth header, if it would fail. */
  pullError(image: string, auth?: string): string | undefined {
    return this.#registries.pullError(image, auth)
  }

  /** The error if the registry refuses the login. */
  loginError(server: string, auth: string): string | undefined {
    return this.#registries.loginError(server, auth)
  }

  /** The digest of an image in its registry: "sha256:...". */
  digest(image: string, auth?: string): string {
    return this.#registries.digest(image, auth)
  }

  /** A container's log: since a time, its tail, or after a number of lines. */
  logs(
    containerId: string,
    options: { readonly since?: Instant | undefined; readonly tail?: number | undefined; readonly after?: number },
  ): ReadonlyArray<LogEntry> {
    if (options.after !== undefined) return this.#logs.after(containerId, options.after)
    return this.#logs.read(containerId, options.since, options.tail)
  }

  logLineCount(containerId: string): number {
    return this.#logs.count(containerId)
  }

  /** The output and exit code of an exec. */
  execResult(execId: string): ExecResult | undefined {
    return this.#execs.get(execId)
  }

  /**
   * Subscribes to the output of a container or an exec, without affecting the run. Returns a function that
   * unsubscribes.
   */
  listen(id: string, listener: (print: Print) => void): () => void {
    return this.#runtime.listen(id, listener)
  }

  dropListener(id: string): boolean {
    return this.#runtime.dropListener(id)
  }

  /** A running container's kernel. Undefined until something needs it. */
  kernel(containerId: string): Kernel | undefined {
    return this.#runtime.kernel(containerId)
  }

  /** The exit code of a standalone container, which may have been removed. */
  exitCode(containerId: string): number | undefined {
    return this.#lifecycle.exitCodes.get(containerId)
  }

  /** Why a container cannot be created from a request, in the engine's words. */
  createError(request: ContainerRequest): string | undefined {
    return this.#lifecycle.createError(request)
  }

  /** The ports that an image exposes, such as "80/tcp". */
  imagePorts(image: string): ReadonlyArray<string> {
    return Object.keys(this.#images.find(image)?.Settings.ExposedPorts ?? {})
  }

  /** What is wrong with a running container although its state does not show it. */
  hiddenState(containerId: string): "hangs" | "is being stopped" | undefined {
    const run = this.#runtime.run(containerId)
    if (run?.isHung) return "hangs"
    return run !== undefined && run.stops.length > 0 ? "is being stopped" : undefined
  }

  /** The images that the agent is pulling. */
  get pulling(): ReadonlyArray<string> {
    return [...this.#agent.pulls.values()].map(({ image }) => image)
  }

  /** The injected faults that are still in effect. */
  get faults(): { readonly isSlow: boolean; readonly isOffline: boolean; readonly failsNext: boolean } {
    return {
      isSlow: this.#latency.factor !== 1,
      isOffline: !this.#registries.isOnline || this.#registries.condition !== "working",
      failsNext: this.#agent.failsNext,
    }
  }

  healthLog(containerId: string): HealthProbe["log"] {
    return this.#runtime.healthLog(containerId)
  }

  /** Lets each server save its data. Call it before an orderly stop that sends no signals. */
  flush(): void {
    this.#runtime.flush()
  }

  /** The files of a container, with what is mounted there. */
  files(container: SimulatedContainer): FileSystem {
    const kernel = this.#runtime.kernel(container.Id)
    return kernel?.files ?? containerFiles(container, this.#disks, () => this.#now)
  }

  /** What a container has changed in the files of its image. */
  changes(container: SimulatedContainer): Layer {
    return layerBetween(this.#images.files(container.ImageID), this.#disks.container(container).snapshot())
  }

  isDescribed(image: string): boolean {
    return this.#catalogue.has(image)
  }

  plugins(): ReadonlyArray<InstalledPlugin> {
    return this.#lifecycle.plugins
  }

  volumes(): ReadonlyArray<LocalVolume> {
    return [...this.#lifecycle.volumes.values()]
  }

  /** What the daemon keeps beside each volume's files, by the volume's name. */
  get volumeMarks(): Map<string, CopyMark> {
    return this.#lifecycle.volumeMarks
  }

  /** All volumes, with what the daemon keeps beside them. */
  get volumeFolder(): VolumeFiles {
    return this.#agent.projectFiles.files
  }

  volumeFiles(name: string): Folder {
    return this.#lifecycle.volumes.has(name) ? this.#disks.volume(name).snapshot() : folder()
  }

  /** What a bind mount of this path would show. */
  hostEntry(path: string): Entry | undefined {
    return this.#disks.host.get(path)
  }

  /** The facts of a host's folder. It is on the host's own disk, unless `putHostFolder` has said otherwise. */
  hostFacts(path: string): FolderFacts {
    const Inode = pathKey(`${this.#diskId ?? this.#hostname} ${path}`)
    return { RealPath: path, ...(this.#disks.hostFacts.get(path) ?? { Inode, Storage: "local" }) }
  }

  /** Replaces or removes a folder of the host. With `facts`, it is on a disk or a share that is mounted there. */
  putHostFolder(path: string, files: Entry | undefined, facts?: FolderFacts): void {
    const { host, hostFacts } = this.#disks
    host.makeFolders(bytesOf(path))
    if (files) host.set(bytesOf(path), files)
    else host.delete(bytesOf(path))
    if (facts) hostFacts.set(path, facts)
    else hostFacts.delete(path)
  }

  /** The files at a path of the host, which later writes do not change. */
  copyHostFolder(path: string): Entry | undefined {
    return this.#disks.copyOfHost(bytesOf(path))
  }

  /** Creates a volume with these files, or replaces its files. */
  putVolume(volume: LocalVolume, files: Folder): void {
    this.#lifecycle.volumes.set(volume.Name, volume)
    this.#disks.volume(volume.Name).set("", files)
  }

  removeVolume(name: string): void {
    this.#lifecycle.removeVolume(name)
  }

  networks(): ReadonlyArray<LocalNetwork> {
    return this.#lifecycle.networks
  }

  #fault(fault: EngineFault): void {
    this.steps++
    injectFault(
      { runtime: this.#runtime, agent: this.#agent, latency: this.#latency, registries: this.#registries },
      this.#now,
      fault,
    )
  }
}
