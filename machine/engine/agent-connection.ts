import type { Instant } from "../../core/instant.ts"
import type { EngineCommand, EngineOp, EngineReply } from "../../nodes/engine/engine.ts"
import { type SimulatedContainer, summaryOf } from "./container.ts"
import type { ContainerRuntime } from "./container-runtime.ts"
import type { Containers } from "./containers.ts"
import type { ImageRequestHandler } from "./image-request-handler.ts"
import type { LatencyModel, LaterCommand } from "./latency-model.ts"
import type { LogReaders } from "./log-readers.ts"
import type { Outbox } from "./outbox.ts"
import type { RequestHandler } from "./request-handler.ts"

/** A command that is to be carried out later. */
export interface CommandDue {
  readonly kind: "finish"
  readonly number: number
  readonly command: LaterCommand
}

interface EngineParts {
  readonly containers: Containers
  readonly imageRequests: ImageRequestHandler
  readonly requests: RequestHandler
  readonly runtime: ContainerRuntime
  readonly readers: LogReaders
  readonly latency: LatencyModel
  readonly outbox: Outbox
  readonly timers: { add(at: Instant, item: CommandDue): void }
}

/** The agent's connection to the engine. Its requests take time and can be made to fail; it also lists tasks and streams their logs. */
export class AgentConnection {
  readonly #engine: EngineParts
  /** Errors that are to come, whatever is asked. */
  readonly #failNext = new Map<EngineOp, Array<string>>()

  constructor(engine: EngineParts) {
    this.#engine = engine
  }

  /** The next command of this kind fails with these words. */
  failNext(op: EngineOp, error: string): void {
    this.#failNext.set(op, [...(this.#failNext.get(op) ?? []), error])
  }

  begin(now: Instant, number: number, command: EngineCommand): void {
    const { readers, outbox, timers, latency, imageRequests } = this.#engine
    const refused = (this.#failNext.get(command.op)?.length ?? 0) > 0
    if (command.op === "stop" && !refused && this.#signal(now, number, command)) return
    if (command.op === "logs-stop") {
      outbox.emitAll(readers.stop(command.command))
      outbox.emit({ type: "done", command: number, reply: { op: "logs-stop" } })
      return
    }
    if (command.op === "logs") readers.expect(number)
    timers.add(now + latency.of(command, imageRequests), { kind: "finish", number, command })
  }

  finish(now: Instant, { number, command }: CommandDue): void {
    const { outbox } = this.#engine
    const error = this.#failNext.get(command.op)?.shift()
    const result = error ?? this.#execute(now, number, command)
    if (typeof result === "string") outbox.emit({ type: "failed", command: number, error: result })
    else if (result !== undefined) outbox.emit({ type: "done", command: number, reply: result })
  }

  /** The reply, an error, or nothing when the answer comes later. */
  #execute(now: Instant, number: number, command: LaterCommand): EngineReply | string | undefined {
    const { containers, requests, runtime, readers, outbox } = this.#engine
    switch (command.op) {
      case "pull":
      case "create":
      case "start":
        return requests.execute(now, command)
      case "stop":
        return this.#signal(now, number, command) ? undefined : this.#stopped(command.containerId)
      case "remove":
        return requests.execute(now, { ...command, volumes: true })
      case "list":
        return { op: "list", containers: containers.list().filter(isOfTask).map(summaryOf) }
      case "logs": {
        const container = containers.get(command.containerId)
        if (container === undefined) return `No such container: ${command.containerId}`
        outbox.emitAll(readers.begin(number, command, runtime.has(container.Id)))
        return undefined
      }
    }
  }

  /** Sends the stop signal to a container that runs; false when it does not run. */
  #signal(now: Instant, number: number, command: Extract<EngineCommand, { readonly op: "stop" }>): boolean {
    const { containerId, signal, grace_ms } = command
    return this.#engine.runtime.stop(now, number, containerId, signal, grace_ms)
  }

  #stopped(id: string): EngineReply | string {
    const container = this.#engine.containers.get(id)
    if (container === undefined) return `No such container: ${id}`
    return { op: "stop", exitCode: container.State.ExitCode }
  }
}

const isOfTask = (container: SimulatedContainer): boolean =>
  container.Request.labels["com.docker.swarm.task.id"] !== undefined
