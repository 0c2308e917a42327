import { textOf } from "../../../core/files/bytes.ts"
import type { Instant } from "../../../core/instant.ts"
import { seconds } from "../../../core/instant.ts"
import { importEndAfter } from "../../../core/model/data/databases.ts"
import { afterBothFailed, isLogin, isRefusal } from "../../../core/registry-errors.ts"
import {
  type EngineCommand,
  type EngineOp,
  type EngineReply,
  hookOutput_max,
  type PullCommand,
  pullStall_s,
  pullStopped,
} from "../../../nodes/engine/engine.ts"
import { anonymousVolumes, isUp, type SimulatedContainer, summaryOf } from "./containers/container.ts"
import { containerFiles } from "./containers/container-kernel.ts"
import type { ContainerLifecycle } from "./containers/container-lifecycle.ts"
import type { ContainerLogs } from "./containers/container-logs.ts"
import type { ContainerRuntime } from "./containers/container-runtime.ts"
import type { ExecResult, Execs } from "./containers/exec.ts"
import type { LogReaders } from "./containers/log-readers.ts"
import type { ImageRequestHandler } from "./images/image-request-handler.ts"
import type { LatencyModel, LaterCommand } from "./latency-model.ts"
import type { Outbox } from "./outbox.ts"
import type { RequestHandler } from "./request-handler.ts"
import { firstStartOf } from "./volumes/folders.ts"
import { type FileStores, ProjectFiles } from "./volumes/project-files.ts"
import { withVolumesFrom } from "./volumes/volumes-from.ts"

/** A command that is to be carried out later. */
export interface CommandDue {
  readonly kind: "finish"
  readonly number: number
  readonly command: LaterCommand
}

interface EngineParts extends FileStores {
  readonly imageRequests: ImageRequestHandler
  readonly lifecycle: ContainerLifecycle
  readonly requests: RequestHandler
  readonly runtime: ContainerRuntime
  readonly execs: Execs
  readonly logs: ContainerLogs
  readonly readers: LogReaders
  readonly latency: LatencyModel
  readonly outbox: Outbox
  readonly timers: { add(at: Instant, item: CommandDue): void }
}

const slowDownload_ms = seconds(60)

/**
 * The agent's connection to the engine. Its requests take time and can be made to fail; it also lists tasks and streams
 * their logs.
 */
export class AgentConnection {
  readonly projectFiles: ProjectFiles
  /**
   * The pulls in progress, by the number of their command. `until` is when the wait for a slow or stalled download
   * ends.
   */
  readonly pulls = new Map<number, { readonly image: string; readonly until?: Instant }>()
  readonly #engine: EngineParts
  /** The injected errors for the next commands of each kind. */
  readonly #failNext = new Map<EngineOp, Array<string>>()
  /** The running hooks, by the number of their command. */
  readonly #hooks = new Map<number, ExecResult>()

  constructor(engine: EngineParts) {
    this.#engine = engine
    this.projectFiles = new ProjectFiles(engine)
  }

  /** Makes the next command of this kind fail with this message. */
  failNext(op: EngineOp, error: string): void {
    this.#failNext.set(op, [...(this.#failNext.get(op) ?? []), error])
  }

  failNone(): void {
    this.#failNext.clear()
  }

  get failsNext(): boolean {
    return [...this.#failNext.values()].some((errors) => errors.length > 0)
  }

  begin(now: Instant, number: number, command: EngineCommand): void {
    const { readers, outbox, timers, latency, imageRequests } = this.#engine
    const refused = (this.#failNext.get(command.op)?.length ?? 0) > 0
    if (command.op === "stop" && !refused && this.#signal(now, number, command)) return
    if (command.op === "hook") {
      this.#exec(now, number, command)
      return
    }
    if (command.op === "fence") {
      this.#answer(number, this.#failNext.get("fence")?.shift() ?? this.#fence(command.containerId))
      return
    }
    if (command.op === "import") {
      this.#answer(number, this.#importEnd(command.containerId))
      return
    }
    if (command.op === "activity") {
      this.#answer(number, this.#failNext.get("activity")?.shift() ?? this.#activity(command.containerId))
      return
    }
    if (command.op === "logs-stop" || command.op === "logs-pause") {
      if (command.op === "logs-stop") outbox.emitAll(readers.stop(command.command))
      else if (command.isPaused) outbox.emitAll(readers.cut(command.command))
      outbox.emit({ type: "done", command: number, reply: { op: command.op } })
      return
    }
    if (command.op === "pull-stop") {
      if (this.pulls.has(command.command)) this.#answer(command.command, pullStopped)
      this.#answer(number, { op: "pull-stop" })
      return
    }
    if (command.op === "pull") this.pulls.set(number, { image: command.image })
    if (command.op === "logs") readers.expect(number)
    timers.add(now + latency.of(command, imageRequests), { kind: "finish", number, command })
  }

  finish(now: Instant, { number, command }: CommandDue): void {
    if (command.op === "pull" && !this.pulls.has(number)) return
    this.#answer(number, this.#failNext.get(command.op)?.shift() ?? this.#execute(now, number, command))
  }

  #answer(number: number, result: EngineReply | string | undefined): void {
    const { outbox } = this.#engine
    if (result !== undefined) this.pulls.delete(number)
    if (typeof result === "string") outbox.emit({ type: "failed", command: number, error: result })
    else if (result !== undefined) outbox.emit({ type: "done", command: number, reply: result })
  }

  /** Reports first writes, and replies for the hooks that have exited, or have been killed with their container. */
  settle(): void {
    this.projectFiles.reportWrites()
    for (const [number, { containerId, prints, exitCode }] of this.#hooks) {
      const container = this.#engine.containers.get(containerId)
      if (exitCode === undefined && container && isUp(container.State)) continue
      this.#hooks.delete(number)
      const output = textOf(
        prints
          .map(({ data }) => data)
          .join("")
          .slice(-hookOutput_max),
      )
      this.#engine.outbox.emit({
        type: "done",
        command: number,
        reply: { op: "hook", exitCode: exitCode ?? 137, output },
      })
    }
  }

  #exec(now: Instant, number: number, { containerId, hook }: Extract<EngineCommand, { readonly op: "hook" }>): void {
    const { execs, outbox } = this.#engine
    const {
      Cmd: argv = [],
      Env: env = [],
      User: user = "",
      WorkingDir: directory = "",
      Privileged: privileged = false,
    } = hook
    const execId = `hook ${containerId} ${now} ${number}`
    const refusal = this.#failNext.get("hook")?.shift()
    if (refusal === undefined)
      execs.run(now, { op: "exec", execId, containerId, argv, env, user, directory, privileged })
    const result = execs.get(execId)
    if (result) this.#hooks.set(number, result)
    else outbox.emit({ type: "failed", command: number, error: refusal ?? `container ${containerId} is not running` })
  }

  /** Executes a command. Returns the reply, an error, or undefined if the answer comes later. */
  #execute(now: Instant, number: number, command: LaterCommand): EngineReply | string | undefined {
    const { containers, requests, runtime, readers, outbox } = this.#engine
    switch (command.op) {
      case "create": {
        const { volumesFrom, ...request } = command.container
        if (volumesFrom === undefined)
          return this.projectFiles.create(request, (container) => requests.execute(now, { op: "create", container }))
        const container = withVolumesFrom(request, [volumesFrom], (id) => containers.get(id))
        return this.projectFiles.renew(volumesFrom, "start") ?? requests.execute(now, { op: "create", container })
      }
      case "pull":
        return this.#pull(now, number, command)
      case "unpack":
        // Simulated files take no time to copy.
        return { op: "unpack" }
      case "retime":
        this.projectFiles.retime(command.containerId, command.mounts)
        return { op: "retime" }
      case "start":
        return this.projectFiles.renew(command.containerId, "start") ?? this.#start(now, command)
      case "stop":
        return this.#signal(now, number, command) ? undefined : this.#stopped(command.containerId)
      case "remove":
        return this.#remove(now, command)
      case "health": {
        const container = containers.get(command.containerId)
        return container ? runtime.healthOf(container) : `No such container: ${command.containerId}`
      }
      case "list":
        return {
          op: "list",
          containers: containers
            .list()
            .filter(isOfTask)
            .map((container) => ({ ...summaryOf(container), ...this.projectFiles.observe(container) })),
        }
      case "logs": {
        const container = containers.get(command.containerId)
        if (container === undefined) return `No such container: ${command.containerId}`
        outbox.emitAll(readers.begin(number, command, runtime.has(container.Id)))
        return undefined
      }
    }
  }

  #pull(now: Instant, number: number, command: PullCommand): EngineReply | string | undefined {
    const { requests, imageRequests, timers } = this.#engine
    const { image, auth, orLocal } = command
    const condition = imageRequests.downloadCondition(image, auth)
    if (condition === "stalled" || (condition === "slow" && this.pulls.get(number)?.until === undefined)) {
      const shared = [...this.pulls.values()].find((other) => other.image === image && (other.until ?? now) > now)
      const until = shared?.until ?? now + (condition === "slow" ? slowDownload_ms : seconds(pullStall_s))
      this.pulls.set(number, { image, until })
      timers.add(until, { kind: "finish", number, command })
      return undefined
    }

    let reply = requests.execute(now, command)
    if (typeof reply === "string" && isLogin(auth) && isRefusal(reply)) {
      const again = requests.execute(now, { op: "pull", image })
      reply = typeof again === "string" ? afterBothFailed(reply, again) : again
    }
    return orLocal && imageRequests.has(image) ? { op: "pull" } : reply
  }

  #start(
    now: Instant,
    { containerId, mayImport }: Extract<EngineCommand, { readonly op: "start" }>,
  ): EngineReply | string {
    const { containers, disks, lifecycle } = this.#engine
    const container = mayImport && containers.get(containerId)
    const firstStart = container && firstStartOf(container, () => containerFiles(container, disks, () => now))
    const reply = lifecycle.start(now, containerId)
    return typeof reply === "string" ? reply : { ...reply, ...(firstStart && { firstStart }) }
  }

  /** Removes a container. An anonymous volume that the managers have adopted has a mark, and is kept. */
  #remove(
    now: Instant,
    { containerId, keepsVolumes }: Extract<EngineCommand, { readonly op: "remove" }>,
  ): EngineReply | string | undefined {
    const { containers, requests, lifecycle } = this.#engine
    const container = containers.get(containerId)
    const isAdopted = container && anonymousVolumes(container).some((name) => lifecycle.volumeMarks.has(name))
    const reply = requests.execute(now, { op: "remove", containerId, volumes: !isAdopted && !keepsVolumes })
    if (container) this.projectFiles.sweep(container)
    return reply
  }

  /** Sends the stop signal to a container. Returns false if it is not running. */
  #signal(now: Instant, number: number, command: Extract<EngineCommand, { readonly op: "stop" }>): boolean {
    const { containerId, signal, grace_ms } = command
    return this.#engine.runtime.stop(now, number, containerId, signal, grace_ms)
  }

  #fence(id: string): EngineReply | string {
    const container = this.#engine.containers.get(id)
    if (container === undefined) return `No such container: ${id}`
    const isRunning = isUp(container.State)
    if (!isRunning) this.#engine.containers.set(container, { IsFenced: true })
    return { op: "fence", isRunning }
  }

  #importEnd(id: string): EngineReply | string {
    const { containers, logs } = this.#engine
    if (containers.get(id) === undefined) return `No such container: ${id}`
    const lines = logs.read(id, undefined, undefined).map(({ data }) => data)
    return { op: "import", end: lines.reduce(importEndAfter, "unknown") }
  }

  #activity(id: string): EngineReply | string {
    const { containers, runtime, execs } = this.#engine
    if (containers.get(id) === undefined) return `No such container: ${id}`
    const { failures = 0, retries = 0 } = runtime.probeOf(id) ?? {}
    return { op: "activity", runsCommand: execs.runsCommand(id), failures, retries }
  }

  #stopped(id: string): EngineReply | string {
    const container = this.#engine.containers.get(id)
    if (container === undefined) return `No such container: ${id}`
    return { op: "stop", exitCode: container.State.ExitCode }
  }
}

const isOfTask = (container: SimulatedContainer): boolean =>
  container.Request.labels["com.docker.swarm.task.id"] !== undefined
