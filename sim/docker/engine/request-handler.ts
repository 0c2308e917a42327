import { bytesOf, textOf } from "../../../core/files/bytes.ts"
import type { Instant } from "../../../core/instant.ts"
import type { ContainerNetwork, EngineReply } from "../../../nodes/engine/engine.ts"
import type { Disks } from "../files/disks.ts"
import { extract } from "../files/extract.ts"
import { FileSystem } from "../files/file-system.ts"
import { dirname } from "../files/paths.ts"
import { filesOfArchive } from "../files/unpacked.ts"
import { isUp, type SimulatedContainer } from "./containers/container.ts"
import { makePlace } from "./containers/container-kernel.ts"
import type { ContainerLifecycle } from "./containers/container-lifecycle.ts"
import type { ContainerRuntime } from "./containers/container-runtime.ts"
import type { ContainerServers } from "./containers/container-servers.ts"
import type { Containers } from "./containers/containers.ts"
import type { Execs } from "./containers/exec.ts"
import type { EngineRequest, ReplyOrError } from "./engine-request.ts"
import type { EngineFault } from "./fault.ts"
import type { ImageRequestHandler } from "./images/image-request-handler.ts"
import type { Attached, OverlayAttachments } from "./networks/overlay-attachments.ts"
import type { Outbox } from "./outbox.ts"
import { remember } from "./remember.ts"
import { installCopies } from "./volumes/install-copies.ts"

type AtConsole = Extract<EngineRequest, { readonly op: "input" | "resize" }>

/** How many console requests are kept for a container that has not started yet. */
const early_max = 1_000

interface EngineParts {
  readonly containers: Containers
  readonly runtime: ContainerRuntime
  readonly execs: Execs
  readonly lifecycle: ContainerLifecycle
  readonly attachments: OverlayAttachments
  readonly now: () => Instant
  readonly imageRequests: ImageRequestHandler
  readonly disks: Disks
  readonly outbox: Outbox
  readonly files: (container: SimulatedContainer) => FileSystem
  readonly servers: ContainerServers
  readonly fault: (fault: EngineFault) => void
}

/** The outcome of a request that takes time: undefined until there is one. */
type Pending = () => ReplyOrError | undefined

/** Carries out requests, and replies to each. */
export class RequestHandler {
  readonly #engine: EngineParts
  /** The requests that wait for their outcome, by number. */
  readonly #pending = new Map<number, Pending>()
  /** The console requests for containers that have not started yet. */
  readonly #early = new Map<string, ReadonlyArray<AtConsole>>()

  constructor(engine: EngineParts) {
    this.#engine = engine
  }

  /** Carries out a request. One without a number gets no reply. */
  handle(now: Instant, request: EngineRequest, number: number | undefined): void {
    const outcome = this.execute(now, request)
    if (number !== undefined) this.#pending.set(number, typeof outcome === "function" ? outcome : () => outcome)
  }

  /** Replies to the requests that have their outcome by now. */
  settle(): void {
    for (const [number, pending] of this.#pending) {
      const outcome = pending()
      if (outcome === undefined) continue
      this.#pending.delete(number)
      this.#engine.outbox.reply(number, outcome)
    }
  }

  execute(now: Instant, request: EngineRequest & { readonly op: "pull" | "create" | "remove" }): EngineReply | string
  execute(now: Instant, request: EngineRequest): ReplyOrError | Pending
  execute(now: Instant, request: EngineRequest): ReplyOrError | Pending {
    const { containers, runtime, execs, lifecycle, imageRequests } = this.#engine
    switch (request.op) {
      case "create":
        return this.#create(now, request)
      case "start":
        return this.#whenAttached(now, request, (at, overlays) => this.#start(at, request.containerId, overlays))
      case "remove":
        return lifecycle.remove(now, request.containerId, request.volumes === true)
      case "networks":
        return this.#whenAttached(now, request, (at, overlays) => {
          if (typeof overlays === "string") return overlays
          lifecycle.reconnect(at, request.containerId, request.networks, request.settings, overlays)
          return { op: request.op }
        })
      case "plugins":
        lifecycle.plugins = request.plugins
        break
      case "create-volume":
        lifecycle.volumes.set(request.volume.Name, request.volume)
        if (request.archive)
          this.#engine.disks.volume(request.volume.Name).set("", filesOfArchive(Buffer.from(request.archive, "base64")))
        break
      case "install-copies":
        return installCopies(this.#engine, now, request.copies)
      case "remove-volume":
        lifecycle.removeVolume(request.name)
        break
      case "create-network":
        lifecycle.networks = [...lifecycle.networks, request.network]
        break
      case "remove-network":
        lifecycle.networks = lifecycle.networks.filter(({ Id }) => Id !== request.id)
        break
      case "pull":
      case "upload":
      case "make-image":
      case "load-image":
      case "push-image":
      case "tag-image":
      case "remove-image":
        return imageRequests.handle(now, request)
      case "kill":
        runtime.signal(now, request.containerId, request.signal)
        break
      case "stop":
        runtime.signal(now, request.containerId, request.signal, request.grace_ms)
        return () => this.#stopped(request.containerId)
      case "fault":
        this.#engine.fault(request.fault)
        break
      case "pause":
        runtime.pause(now, request.containerId)
        break
      case "unpause":
        runtime.unpause(now, request.containerId)
        break
      case "rename":
      case "update":
        this.#change(now, request)
        break
      case "exec":
        execs.run(now, request)
        break
      case "visit": {
        const { answer } = this.#engine.servers.answering(containers.get(request.containerId))
        return answer ? { op: "visit", response: answer(request.request) } : "connection refused"
      }
      case "connect":
        this.#engine.servers.connect(request.id, request.containerId, request.port)
        break
      case "send":
        this.#engine.servers.send(request.id, request.data)
        break
      case "disconnect":
        this.#engine.servers.disconnect(request.id)
        break
      case "input":
      case "resize":
        this.#atConsole(now, request)
        break
      case "extract": {
        const { containerId, path, archive, appends } = request
        const container = containers.get(containerId ?? "")
        const files = containerId === undefined ? this.#hostFiles(now) : container && this.#engine.files(container)
        const lost = files && extract(files, bytesOf(path), archive, appends)
        if (lost) return `write ${textOf(lost)}: no space left on device: a simulated container holds 64 MB`
      }
    }
    return { op: request.op }
  }

  /**
   * Runs `act` once a standalone container has its overlay addresses. A network that the engine does not have may be
   * the swarm's, so this waits for the managers.
   */
  #whenAttached(
    now: Instant,
    { containerId, networks }: { readonly containerId: string; readonly networks?: ReadonlyArray<ContainerNetwork> },
    act: (now: Instant, overlays?: Attached) => ReplyOrError,
  ): ReplyOrError | Pending {
    const { containers, lifecycle, attachments } = this.#engine
    const container = containers.get(containerId)
    if (container?.Settings === undefined) return act(now)
    const overlays = (networks ?? container.Request.networks ?? []).filter(
      ({ name }) => !lifecycle.networks.some(({ Name, Id }) => Name === name || Id === name),
    )
    // A stopped container that leaves a network attaches to none, so it can also leave one that was removed.
    const isLeaving = networks !== undefined && networks.length < (container.Request.networks?.length ?? 0)
    if (overlays.length === 0 || (isLeaving && !isUp(container.State))) return act(now)
    return attachments.attach(container, overlays, (attached) => act(this.#engine.now(), attached))
  }

  /** Starts a container. If it belongs to a task, the agent is notified. */
  #start(now: Instant, containerId: string, overlays?: Attached): ReplyOrError {
    const { containers, lifecycle, outbox } = this.#engine
    const before = containers.get(containerId)
    const isIdleTask = before !== undefined && before.Settings === undefined && !isUp(before.State)
    const outcome = lifecycle.start(now, containerId, overlays)
    if (isIdleTask && typeof outcome !== "string") outbox.emit({ type: "revived", containerId })
    return outcome
  }

  #stopped(id: string): ReplyOrError | undefined {
    const state = this.#engine.containers.get(id)?.State
    if (state && isUp(state)) return undefined
    return { op: "stop", exitCode: state?.ExitCode ?? this.#engine.lifecycle.exitCodes.get(id) ?? 0 }
  }

  /** Gives a container that has started the input that was typed before. */
  started(now: Instant, containerId: string): void {
    for (const request of this.#early.get(containerId) ?? []) this.#atConsole(now, request)
    this.#early.delete(containerId)
  }

  #hostFiles(now: Instant): FileSystem {
    return new FileSystem([{ path: "/", tree: this.#engine.disks.host }], () => now)
  }

  #create(now: Instant, request: Extract<EngineRequest, { readonly op: "create" }>): ReplyOrError {
    const { lifecycle, disks } = this.#engine
    for (const [source, archive] of Object.entries(request.files ?? {})) {
      const path = bytesOf(source)
      const above = dirname(path)
      const before = disks.host.get(path)
      // An empty folder may have been created to mount a missing path, which may be a file by now.
      if (before?.type === "folder" && before.entries.size === 0) disks.host.delete(path)
      makePlace(disks.host, above, true)
      extract(this.#hostFiles(now), above, archive)
    }
    return lifecycle.create(now, request.container, request.containerId, request.settings)
  }

  #change(now: Instant, request: Extract<EngineRequest, { readonly op: "rename" | "update" }>): void {
    const container = this.#engine.containers.get(request.containerId)
    if (container === undefined) return
    if (request.op === "rename") {
      const changed = this.#engine.containers.replace({ ...container, Name: request.name })
      this.#engine.outbox.emitContainerMessage(now, changed, "rename", { oldName: `/${container.Name}` })
      return
    }
    const { container: Request, settings: Settings } = request
    const { MemoryBytes, NanoCPUs } = Request.spec.Resources?.Limits ?? {}
    const kernel = this.#engine.runtime.kernel(container.Id)
    if (kernel && MemoryBytes) kernel.memoryLimit = MemoryBytes
    if (kernel && NanoCPUs) kernel.cpus = NanoCPUs / 1e9
    this.#engine.outbox.emitContainerMessage(
      now,
      // A task's container gets no settings, so that it still belongs to the swarm.
      this.#engine.containers.replace({ ...container, Request, ...(container.Settings && { Settings }) }),
      "update",
    )
  }

  /** Handles input or a resize for a container or an exec. */
  #atConsole(now: Instant, request: AtConsole): void {
    const { id } = request
    const console = this.#engine.execs.console(id) ?? this.#engine.runtime.console(id)
    if (console === undefined) {
      const early = [...(this.#early.get(id) ?? []), request].slice(-early_max)
      if (this.#engine.containers.get(id)?.State.Status === "created") remember(this.#early, id, early)
      return
    }
    if (request.op === "resize") console.resize(request.rows, request.columns)
    else {
      console.input(request.data)
      if (request.ends) console.end()
    }
    this.#engine.runtime.operate(now, this.#engine.execs.get(id)?.containerId ?? id, () => {})
  }
}
