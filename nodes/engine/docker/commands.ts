import * as Effect from "effect/Effect"
import { isOptionalMount } from "../../../core/model/labels/project-labels.ts"
import { orReport } from "../../../core/or-report.ts"
import type { LogEntry } from "../../protocol/log-entry.ts"
import {
  type ContainerRequest,
  type ContainerSummary,
  type EngineCommand,
  type EngineEvent,
  type EngineReply,
  fenceNetwork,
  healthRunOf,
} from "../engine.ts"
import { mountsError } from "../mounts-error.ts"
import { type ApiSockets, hasDeadSocket, withApiSocket, writeSocketLink } from "./api-socket.ts"
import type { ContainerInspect, ContainerListItem } from "./api-types.ts"
import type { ContainerObservation, ContainerTracker } from "./container-tracker.ts"
import { type Attachment, createBody } from "./create-body.ts"
import { EngineError } from "./error.ts"
import { missingSource, type TaskFiles } from "./files.ts"
import { firstStartOf, readImportEnd } from "./first-import.ts"
import { readActivity, withEarlyChecks } from "./health.ts"
import { runHook } from "./hook.ts"
import { LogReaders } from "./log-readers.ts"
import { LogRotation } from "./log-rotation.ts"
import type { Networks } from "./networks.ts"
import { Processes } from "./processes.ts"
import { hasAdoptedVolume, ProjectFiles, type ProjectFilesOptions } from "./project-files.ts"
import { Pulls } from "./pulls.ts"
import { rootOf } from "./remapped-root.ts"
import { canReplaceFiles } from "./single-files.ts"
import { addressOf, healthOf, hostPorts, summaryOf } from "./summary.ts"

/** Limit of concurrent inspections. */
const inspections_max = 16

/**
 * How long to wait for the engine to report an exit. A container that the engine keeps showing as running must not
 * block all updates on the node.
 */
const exitReport_ms_max = 10_000

export interface CommandsOptions extends ProjectFilesOptions {
  readonly tracker: ContainerTracker
  readonly networks: Networks
  readonly files: TaskFiles
  readonly sockets?: ApiSockets
  /** Labels that mark this daemon's containers. */
  readonly labels?: Readonly<Record<string, string>>
  /** Completes once containers may be created, because nothing is in their way any more. */
  readonly cleared?: Effect.Effect<void>
}

/** The address at which a host reaches a task's container. */
interface Place {
  readonly containerId: string
  readonly address: string
}

/**
 * Carries out the agent's engine commands (engine.ts) on a Docker engine. Several commands may run at the same time.
 */
export class Commands {
  readonly #options: CommandsOptions
  readonly #logs: LogReaders
  readonly #rotation: LogRotation
  readonly #pulls: Pulls
  readonly #projectFiles: ProjectFiles
  readonly #places = new Map<string, Place>()
  readonly #processes = new Processes()
  #swept = false
  /**
   * Whether the engine accepts only one network when it creates a container, so that the others are connected later.
   * Engines before API version 1.44 do.
   */
  #connectsApart = false

  constructor(options: CommandsOptions) {
    this.#options = options
    this.#logs = new LogReaders(options.docker)
    this.#rotation = new LogRotation(options.docker, options.nodeId)
    this.#pulls = new Pulls(options.docker)
    this.#projectFiles = new ProjectFiles(options)
  }

  /** Runs a command. Emits its result, and then the events that had to wait for that result. */
  execute(number: number, command: EngineCommand): Effect.Effect<void> {
    const { emit } = this.#options
    const answer = (reply: EngineReply): void => emit({ type: "done", command: number, reply })
    const tell = (entries: ReadonlyArray<LogEntry>): void => emit({ type: "log", command: number, entries })
    return this.#run(number, command, answer, tell).pipe(
      Effect.catch((error) => Effect.sync(() => emit({ type: "failed", command: number, error: error.message }))),
    )
  }

  /** Where a task's container is reached from this host, while it runs. */
  addressOf(taskId: string): string | undefined {
    return this.#places.get(taskId)?.address
  }

  ended(containerId: string): void {
    this.#options.networks.stopped(containerId)
    this.#processes.ended(containerId)
    for (const [taskId, place] of this.#places) if (place.containerId === containerId) this.#places.delete(taskId)
  }

  /** Reports exited containers from the host's process table, while the engine is down. */
  lookAtProcesses(): void {
    for (const containerId of this.#processes.takeGone()) {
      this.ended(containerId)
      this.#options.emit({ type: "vanished", containerId })
    }
  }

  /** Inspects the containers that should be running, after events may have been missed. */
  get catchUp(): Effect.Effect<void, EngineError> {
    const { tracker, emit } = this.#options
    return Effect.suspend(() => {
      this.#rotation.forget()
      const asked = tracker.running()
      return Effect.forEach(asked, (id) => this.#observe(id), { concurrency: inspections_max }).pipe(
        thenDo((found) => {
          for (const event of tracker.seen(asked, found.flat())) {
            if (event.type === "exited") this.ended(event.containerId)
            emit(event)
          }
        }),
        Effect.andThen(this.#findRevived),
      )
    })
  }

  /**
   * Waits for the engine to report the exits of processes that are gone. An engine that is busy, or was hanging, shows
   * a container as running for a while after its process has exited.
   */
  get #awaitExits(): Effect.Effect<void> {
    const { tracker } = this.#options
    return Effect.gen({ self: this }, function* () {
      const gone = new Set(this.#processes.goneAmong(tracker.running()))
      while (tracker.running().some((id) => gone.has(id))) yield* Effect.sleep("50 millis")
    }).pipe(Effect.timeoutOption(exitReport_ms_max), Effect.asVoid)
  }

  get #findRevived(): Effect.Effect<void, EngineError> {
    const { docker, nodeId, tracker } = this.#options
    const query = { filters: { label: [`com.docker.swarm.node.id=${nodeId}`] } }
    return Effect.gen({ self: this }, function* () {
      for (const { Id } of yield* docker.call<ReadonlyArray<ContainerListItem>>({ path: "/containers/json", query })) {
        // The container is inspected again, because it may have exited since it was listed.
        const [found] = tracker.isIdle(Id) ? yield* this.#look(Id) : []
        if (found?.State.Running) this.#emitAll(tracker.runs(Id))
      }
    })
  }

  #run(
    number: number,
    command: EngineCommand,
    answer: (reply: EngineReply) => void,
    tell: (entries: ReadonlyArray<LogEntry>) => void,
  ): Effect.Effect<void, EngineError> {
    switch (command.op) {
      case "pull":
        return Effect.map(this.#pulls.pull(number, command), () => answer({ op: "pull" }))
      case "pull-stop":
        return Effect.map(this.#pulls.stop(command.command), () => answer({ op: "pull-stop" }))
      case "unpack":
        return Effect.map(this.#projectFiles.unpack(command.taskId, command.files), () => answer({ op: "unpack" }))
      case "create":
        return Effect.map(
          this.#rotation.apply(command.container).pipe(
            Effect.flatMap((container) => withEarlyChecks(this.#options.docker, container)),
            Effect.flatMap((container) =>
              this.#projectFiles.with(container, (request) => this.#createWithPresentPaths(request)),
            ),
            Effect.tap(({ containerId }) => this.#noteCreated(containerId, command.container)),
          ),
          (created) => answer({ op: "create", ...created }),
        )
      case "retime":
        return Effect.map(this.#projectFiles.retime(command.containerId, command.mounts), () =>
          answer({ op: "retime" }),
        )
      case "start":
        return this.#options.networks.beforeStart(command.containerId).pipe(
          Effect.andThen(() => this.#projectFiles.beforeStart(command.containerId)),
          Effect.andThen(
            command.mayImport ? firstStartOf(this.#options.docker, command.containerId) : Effect.succeed(undefined),
          ),
          Effect.flatMap((firstStart) =>
            this.#start(command.containerId, (reply) => answer({ ...reply, ...(firstStart && { firstStart }) })),
          ),
          Effect.andThen(this.#projectFiles.afterStart),
        )
      case "stop":
        return this.#stop(command, answer)
      case "fence":
        return Effect.map(this.#fence(command.containerId), answer)
      case "remove":
        return Effect.andThen(this.#remove(command, answer), this.#sweep)
      case "health": {
        const exits = command.afterExits ? this.#awaitExits : Effect.void
        return Effect.map(Effect.tap(this.#inspect(command.containerId), exits), ({ State }) => {
          const failed = State.Health?.Log?.findLast(({ ExitCode }) => ExitCode !== 0)
          const runs = (State.Health?.Log ?? []).map(healthRunOf)
          answer({
            op: "health",
            runs,
            failedCheck: failed?.Output ?? "",
            ...(failed && { exitCode: failed.ExitCode }),
          })
        })
      }
      case "activity":
        return Effect.map(readActivity(this.#options.docker, command.containerId), answer)
      case "import":
        return Effect.map(readImportEnd(this.#options.docker, command.containerId), (end) =>
          answer({ op: "import", end }),
        )
      case "hook":
        return Effect.map(runHook(this.#options.docker, command.containerId, command.hook), answer)
      case "list":
        return Effect.flatMap(this.#list, (containers) => {
          answer({ op: "list", containers })
          if (this.#swept) return Effect.void
          this.#swept = true
          return this.#sweep
        })
      case "logs":
        return Effect.map(this.#logs.read(number, command, tell), answer)
      case "logs-pause":
        this.#logs.pause(command.command, command.isPaused)
        return Effect.sync(() => answer({ op: "logs-pause" }))
      case "logs-stop":
        this.#logs.stop(command.command)
        return Effect.map(Effect.yieldNow, () => answer({ op: "logs-stop" }))
    }
  }

  /**
   * Creates a container without the optional mounts whose paths are missing. Only the engine knows which paths it sees,
   * and it names one missing path at a time.
   */
  #createWithPresentPaths(request: ContainerRequest): Effect.Effect<string, EngineError> {
    return Effect.catch(this.#create(request), (failed) => {
      const container = request.spec.ContainerSpec ?? {}
      const { Mounts: all = [] } = container
      const Mounts = all.filter(
        (mount) => !(isOptionalMount(container, mount) && failed.message.endsWith(`${missingSource}: ${mount.Source}`)),
      )
      if (Mounts.length === all.length) return Effect.fail(failed)
      return this.#createWithPresentPaths({
        ...request,
        spec: { ...request.spec, ContainerSpec: { ...container, Mounts } },
      })
    })
  }

  #create(asked: ContainerRequest): Effect.Effect<string, EngineError> {
    const { request, links } = withApiSocket(asked, this.#options.sockets)
    const { networks, files, labels, cleared = Effect.void } = this.#options
    const error = mountsError(asked.spec.ContainerSpec?.Mounts ?? [])
    if (error !== undefined) return Effect.fail(new EngineError({ message: error, status: 400 }))
    const make = files.write(request, rootOf(this.#options.docker, request)).pipe(
      Effect.flatMap((mounts) =>
        networks
          .with(request.networks ?? [], (attachments) => {
            const make = (isMainAlone: boolean): Effect.Effect<string, EngineError> => {
              const body = createBody(request, { attachments, files: mounts, isMainAlone, ...(labels && { labels }) })
              const call = { method: "POST", path: "/containers/create", query: { name: request.name }, body } as const
              return Effect.map(this.#options.docker.call<{ readonly Id: string }>(call), ({ Id }) => Id)
            }
            // Connecting networks later is only the fallback for old engines, because newer ones then choose the MAC
            // address themselves.
            const apart = Effect.tap(make(true), (id) => this.#connect(id, attachments.slice(1)))
            if (this.#connectsApart) return apart
            return Effect.catch(make(false), (failed) => {
              if (!failed.message.includes("cannot be connected to network endpoints")) return Effect.fail(failed)
              this.#connectsApart = true
              return apart
            })
          })
          .pipe(Effect.tap((id) => (mounts.length > 0 ? this.#relabel(id, request.name) : Effect.void))),
      ),
      Effect.tap((id) => this.#link(id, links)),
      Effect.mapError((failed) => files.explained(failed)),
      // On a name conflict, the files belong to the existing container.
      Effect.tapError((failed) => (failed.status === 409 ? Effect.void : files.remove(request.name))),
    )
    return files.whileCreating(request.name, Effect.andThen(cleared, make))
  }

  /**
   * Records a new container. The name server has to know before the start whether there is a health check, which may be
   * the image's.
   */
  #noteCreated(containerId: string, { labels, spec, networks = [] }: ContainerRequest): Effect.Effect<void> {
    return Effect.gen({ self: this }, function* () {
      this.#options.tracker.created(containerId)
      const container =
        networks.length > 0
          ? yield* this.#inspect(containerId).pipe(orReport("cannot inspect a new container", 404))
          : undefined
      const nameServers = spec.ContainerSpec?.DNSConfig?.Nameservers ?? []
      this.#options.networks.created(containerId, labels, nameServers, container?.Config)
    })
  }

  #discard(containerId: string): Effect.Effect<void> {
    return this.#delete(containerId).pipe(orReport("cannot remove an unfinished container"))
  }

  /**
   * Gives a container's secrets and configs its SELinux label, which the engine chooses when it creates the container.
   */
  #relabel(containerId: string, name: string): Effect.Effect<void, EngineError> {
    return this.#inspect(containerId).pipe(
      Effect.flatMap(({ MountLabel }) => (MountLabel ? this.#options.files.relabel(name, MountLabel) : Effect.void)),
      Effect.tapError(() => this.#discard(containerId)),
    )
  }

  #link(containerId: string, links: ReadonlyArray<string>): Effect.Effect<unknown, EngineError> {
    const { docker, sockets } = this.#options
    if (sockets === undefined || links.length === 0) return Effect.void
    return Effect.forEach(links, (link) => writeSocketLink(docker, containerId, link, sockets)).pipe(
      Effect.tapError(() => this.#discard(containerId)),
    )
  }

  #connect(containerId: string, attachments: ReadonlyArray<Attachment>): Effect.Effect<void, EngineError> {
    const { docker } = this.#options
    return Effect.forEach(attachments, ({ network, endpoint }) =>
      docker.call({
        method: "POST",
        path: `/networks/${network}/connect`,
        body: { Container: containerId, EndpointConfig: endpoint },
      }),
    ).pipe(
      Effect.asVoid,
      // A container with only some of its networks would look like a complete one.
      Effect.tapError(() => this.#discard(containerId)),
    )
  }

  #start(containerId: string, answer: (reply: EngineReply) => void): Effect.Effect<void, EngineError> {
    const { docker, tracker } = this.#options
    return Effect.suspend(() => {
      tracker.starting(containerId)
      return docker.call({ method: "POST", path: `/containers/${containerId}/start` })
    }).pipe(
      Effect.andThen(this.#inspect(containerId)),
      Effect.tap((container) => this.#options.networks.started(container)),
      Effect.flatMap((container) => this.#withVolumes(container)),
      Effect.tapError((error) =>
        Effect.sync(() => this.#forgetMissing(containerId, error) || tracker.notStarted(containerId)),
      ),
      thenDo(({ container, ...volumes }) => {
        const ports = hostPorts(container)
        const isChecked = healthOf(container.State.Health?.Status) !== undefined
        this.#place(container)
        answer({
          op: "start",
          pid: container.State.Pid,
          ...volumes,
          ...(isChecked && { health: "starting" }),
          ...(ports.length > 0 && { ports }),
        })
        // The health of a container that has already exited is ignored, because only its exit matters.
        const health = container.State.Running ? healthOf(container.State.Health?.Status) : undefined
        this.#emitAll(tracker.started(containerId, health ?? (isChecked ? "starting" : undefined)))
      }),
    )
  }

  #stop(
    { containerId, grace_ms, signal }: Extract<EngineCommand, { readonly op: "stop" }>,
    answer: (reply: EngineReply) => void,
  ): Effect.Effect<void, EngineError> {
    const { docker, tracker } = this.#options
    const askedAt = Date.now()
    return Effect.suspend(() => {
      tracker.stopping(containerId)
      // The stop signal is the container's own, set when it was created. The engine counts in whole seconds, as Swarm
      // does.
      return docker.call({
        method: "POST",
        path: `/containers/${containerId}/stop`,
        query: { t: Math.floor(grace_ms / 1_000), ...(signal === "SIGKILL" && { signal }) },
      })
    }).pipe(
      Effect.andThen(this.#inspect(containerId)),
      Effect.tapError((error) =>
        Effect.sync(() => {
          const events = tracker.notStopped(containerId)
          if (!this.#forgetMissing(containerId, error)) this.#emitAll(events)
        }),
      ),
      thenDo(({ State }) => {
        const events = tracker.stopped(containerId)
        this.ended(containerId)
        // Only a health check from before the stop counts. A later one may have failed because the container was
        // stopping.
        const checks = State.Health?.Log ?? []
        const check = checks.findLast(({ End }) => Date.parse(End) <= askedAt) ?? checks[0]
        const failed = check !== undefined &&
          check.ExitCode !== 0 && { failedCheck: { exitCode: check.ExitCode, output: check.Output } }
        answer({ op: "stop", exitCode: State.ExitCode, ...failed })
        this.#emitAll(events)
      }),
    )
  }

  /**
   * Fences a container, so that it cannot be started. The engine connects and starts a container under one lock, so no
   * start can slip through.
   */
  #fence(containerId: string): Effect.Effect<EngineReply, EngineError> {
    const { docker, warn } = this.#options
    const isFenced = ({ NetworkSettings }: ContainerInspect): boolean =>
      fenceNetwork in (NetworkSettings.Networks ?? {})
    const path = `/networks/${fenceNetwork}/connect`
    return Effect.gen({ self: this }, function* () {
      const before = yield* this.#inspect(containerId)
      if (before.State.Running || isFenced(before)) return { op: "fence", isRunning: before.State.Running } as const

      const refusal = yield* docker
        .call({ method: "POST", path, body: { Container: containerId, EndpointConfig: {} } })
        .pipe(
          Effect.as(undefined),
          Effect.catch((error) => (error.isUnreachable ? Effect.fail(error) : Effect.succeed(error.message))),
        )
      const { State, Name } = yield* this.#inspect(containerId)
      const isRunning = State.Running || State.StartedAt !== before.State.StartedAt
      // An engine that refuses, perhaps because of a plugin, must not keep the service down for good.
      if (refusal !== undefined && !isRunning)
        warn?.(
          `cannot keep the replaced container ${Name.slice(1)} from starting, and will kill it if it does: ${refusal}`,
        )
      return { op: "fence", isRunning } as const
    })
  }

  #remove(
    { containerId, keepsVolumes }: Extract<EngineCommand, { readonly op: "remove" }>,
    answer: (reply: EngineReply) => void,
  ): Effect.Effect<void, EngineError> {
    const { tracker, files } = this.#options
    return this.#inspect(containerId).pipe(
      Effect.tap((container) =>
        Effect.flatMap(hasAdoptedVolume(this.#options.disk, container), (isAdopted) =>
          this.#delete(containerId, !isAdopted && !keepsVolumes),
        ),
      ),
      Effect.tapError((error) => Effect.sync(() => this.#forgetMissing(containerId, error))),
      Effect.tap(({ Name, Config }) => files.remove(givenName(Config.Labels, Name))),
      thenDo(() => {
        tracker.forget(containerId)
        this.#projectFiles.forget(containerId)
        this.ended(containerId)
        answer({ op: "remove" })
      }),
    )
  }

  get #list(): Effect.Effect<ReadonlyArray<ContainerSummary>, EngineError> {
    const { docker, nodeId, tracker } = this.#options
    const filters = { label: [`com.docker.swarm.node.id=${nodeId}`] }
    return Effect.suspend(() => {
      tracker.listing()
      return docker.call<ReadonlyArray<ContainerListItem>>({ path: "/containers/json", query: { all: true, filters } })
    }).pipe(
      Effect.flatMap((found) => Effect.forEach(found, ({ Id }) => this.#look(Id), { concurrency: inspections_max })),
      Effect.tap((found) => Effect.forEach(found.flat(), (container) => this.#adoptNetworks(container))),
      Effect.flatMap((found) => Effect.forEach(found.flat(), (container) => this.#withVolumes(container))),
      Effect.tapError(() => Effect.sync(() => tracker.listingOver())),
      Effect.map((found) => {
        for (const { container } of found) this.#place(container)
        return tracker.listed(found.map(({ container, ...volumes }) => ({ ...this.#summarize(container), ...volumes })))
      }),
    )
  }

  #adoptNetworks(container: ContainerInspect): Effect.Effect<void, EngineError> {
    const { networks } = this.#options
    const { Id, State, Config, HostConfig } = container
    if (State.Status !== "created") return networks.started(container)
    return Effect.sync(() => networks.created(Id, Config.Labels, HostConfig.Dns ?? [], Config))
  }

  /**
   * Pairs a container with the volumes to report for it. A failure is only a warning, because one unreadable manifest
   * must not keep the agent from listing all its containers.
   */
  #withVolumes(
    container: ContainerInspect,
  ): Effect.Effect<{ readonly container: ContainerInspect } & Pick<ContainerSummary, "volumes">> {
    return this.#projectFiles.observe(container).pipe(
      Effect.catch(({ message }) => Effect.sync(() => void this.#options.warn?.(message))),
      Effect.map((volumes) => ({ container, ...volumes })),
    )
  }

  #summarize(container: ContainerInspect): ContainerSummary {
    const summary: ContainerSummary = {
      ...summaryOf(container),
      ...(canReplaceFiles(container) && { isUnsafe: true }),
      ...(hasDeadSocket(container, this.#options.sockets) && { hasDeadSocket: true }),
    }
    return summary.state === "created" && this.#options.files.areLost(container)
      ? { ...summary, lacksFiles: true }
      : summary
  }

  /**
   * Removes the cluster's networks after the node has left the swarm. Containers that are not tasks stay, but are
   * disconnected from them.
   */
  get leaveNetworks(): Effect.Effect<void> {
    const { docker, networks, cleared = Effect.void } = this.#options
    return docker.call<ReadonlyArray<ContainerListItem>>({ path: "/containers/json", query: { all: true } }).pipe(
      Effect.tap(() => cleared),
      Effect.flatMap((all) => networks.leave(all.filter(({ Labels }) => !("com.docker.swarm.task.id" in Labels)))),
      Effect.andThen(this.#sweep),
      orReport("cannot leave the swarm's networks"),
    )
  }

  /**
   * Removes the networks and files that no container needs any more. What fails now is tried after the next removal.
   */
  get #sweep(): Effect.Effect<void> {
    const { docker, networks, files } = this.#options
    const list = docker.call<ReadonlyArray<ContainerListItem>>({ path: "/containers/json", query: { all: true } })
    const names = Effect.map(list, (containers) => containers.map(({ Labels, Names }) => givenName(Labels, Names[0])))
    return networks.sweep.pipe(
      Effect.andThen(this.#projectFiles.sweep),
      Effect.andThen(files.sweep(names)),
      orReport("cannot remove what tasks have left"),
    )
  }

  #inspect(containerId: string): Effect.Effect<ContainerInspect, EngineError> {
    return this.#options.docker.call({ path: `/containers/${containerId}/json` })
  }

  #delete(containerId: string, withAnonymousVolumes = true): Effect.Effect<unknown, EngineError> {
    return this.#options.docker.call({
      method: "DELETE",
      path: `/containers/${containerId}`,
      query: { v: withAnonymousVolumes },
    })
  }

  /** Inspects a container. The result is empty if it is gone. */
  #look(containerId: string): Effect.Effect<ReadonlyArray<ContainerInspect>, EngineError> {
    return this.#inspect(containerId).pipe(
      Effect.map((container) => [container]),
      Effect.catch((error) => (error.status === 404 ? Effect.succeed([]) : Effect.fail(error))),
    )
  }

  #observe(containerId: string): Effect.Effect<ReadonlyArray<ContainerObservation>, EngineError> {
    return Effect.map(this.#look(containerId), (found) => found.map(summaryOf))
  }

  #place(container: ContainerInspect): void {
    const taskId = container.Config.Labels["com.docker.swarm.task.id"]
    const address = addressOf(container)
    if (taskId === undefined || !container.State.Running) return
    this.#processes.started(container.Id, container.State.Pid)
    if (address !== undefined) this.#places.set(taskId, { containerId: container.Id, address })
  }

  /** Stops tracking a container if the error is a 404, and returns whether it is. */
  #forgetMissing(containerId: string, error: EngineError): boolean {
    if (error.status !== 404) return false
    this.#options.tracker.forget(containerId)
    this.ended(containerId)
    return true
  }

  #emitAll(events: ReadonlyArray<EngineEvent>): void {
    for (const event of events) this.#options.emit(event)
  }
}

/** A container's original name, even if it was renamed. */
const givenName = (labels: Readonly<Record<string, string>>, name = ""): string =>
  labels["com.docker.swarm.task.name"] ?? name.replace(/^\//, "")

/** Runs a step synchronously, so that nothing can happen in the middle of it. */
const thenDo =
  <A>(step: (value: A) => void) =>
  <E>(effect: Effect.Effect<A, E>): Effect.Effect<void, E> =>
    Effect.flatMap(effect, (value) => Effect.sync(() => step(value)))
