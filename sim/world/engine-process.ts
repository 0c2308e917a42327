import { StateMachineDriver } from "../../core/driver.ts"
import { seconds } from "../../core/instant.ts"
import type { EngineCommand, EngineEvent } from "../../nodes/engine/engine.ts"
import type { EngineMessage } from "../../nodes/engine/event-message.ts"
import type { AttachmentRequest } from "../../nodes/protocol/dispatcher.ts"
import type { EngineClients } from "../docker/engine/clients.ts"
import { isUp } from "../docker/engine/containers/container.ts"
import type { EngineRequest } from "../docker/engine/engine-request.ts"
import type { CleanStop } from "../docker/engine/fault.ts"
import type { DurableEngine, EngineInput, EngineOutput, SimulatedEngine } from "../docker/engine/simulated-engine.ts"
import type { EventQueue } from "../time/event-queue.ts"
import { WakeTimer } from "../time/wake-timer.ts"

/** How long a command waits for an engine that does not respond, as with a real one (nodes/engine/docker/client.ts). */
const timeout_ms = seconds(30)

/** The time that a stopping Docker gives each task. It ignores the service's `stop_grace_period`. */
const shutdownGrace_ms = seconds(10)

export interface EngineProcessOptions {
  readonly queue: EventQueue
  /** Creates an engine from saved state. `runs`: its containers have gone on running meanwhile. */
  readonly restore: (restored: DurableEngine, runs: boolean) => SimulatedEngine
  readonly clients: EngineClients
  readonly event: (event: EngineEvent) => void
  readonly message: (message: EngineMessage) => void
  readonly attachments: (requests: ReadonlyArray<AttachmentRequest>) => void
  readonly observe?: ((now: number, input: unknown, outputs: ReadonlyArray<unknown>) => void) | undefined
}

/** The process of a host's engine. It may stop and start again while the host stays up, and commands wait for it. */
export class EngineProcess {
  readonly #options: EngineProcessOptions
  #engine: SimulatedEngine
  #driver: StateMachineDriver<EngineInput, EngineOutput>
  /** Commands that are not answered yet. */
  readonly #asked = new Map<number, EngineCommand>()
  /** While the engine is down: its last state, and whether its containers run without it. */
  #away: { readonly left: DurableEngine; readonly runs: boolean } | undefined
  #ended = false

  constructor(engine: SimulatedEngine, options: EngineProcessOptions) {
    this.#options = options
    this.#engine = engine
    this.#driver = this.#drive()
  }

  /** The engine's state, which can be read even while it does not respond. */
  get engine(): SimulatedEngine {
    return this.#engine
  }

  get isAway(): boolean {
    return this.#away !== undefined
  }

  /** The IDs of the containers whose start the agent has asked for, and that it has no answer about. */
  get starting(): ReadonlyArray<string> {
    return [...this.#asked.values()].flatMap((command) => (command.op === "start" ? command.containerId : []))
  }

  command(number: number, command: EngineCommand): void {
    this.#asked.set(number, command)
    if (this.#away === undefined) this.#driver.input({ type: "command", number, command })
    else this.#expire(number, command)
  }

  input(input: EngineInput): void {
    if (this.#away === undefined) this.#driver.input(input)
  }

  wake(): void {
    this.#driver.wake()
  }

  /** Stops the engine. `runs`: its containers do not stop with it, as under live-restore, or when it only hangs. */
  stop(runs: boolean): void {
    if (this.#away !== undefined) return
    this.#driver.stop()
    if (!runs) this.flush()
    const left = this.#engine.durable()
    this.#away = { left, runs }
    this.#engine = this.#options.restore(left, runs)
    this.#options.clients.disconnect()
    this.#tell({ type: "away", reason: "connect ECONNREFUSED /var/run/docker.sock" })
    for (const [number, command] of this.#asked) this.#expire(number, command)
    for (const { Id, State } of runs ? [] : left.containers)
      if (isUp(State)) this.#tell({ type: "vanished", containerId: Id })
  }

  start(): void {
    if (this.#away === undefined) return
    const { left, runs } = this.#away
    this.#away = undefined
    this.#engine = this.#options.restore(left, runs)
    this.#driver = this.#drive()
    for (const before of runs ? [] : left.containers) {
      const exitCode = this.#engine.container(before.Id)?.State.ExitCode ?? 137
      if (isUp(before.State)) this.#tell({ type: "exited", containerId: before.Id, exitCode })
    }
    for (const [number, command] of this.#asked) this.#driver.input({ type: "command", number, command })
    this.#tell({ type: "back" })
  }

  /** Sends each running task its stop signal, as a daemon that shuts down does. Calls `done` when all have exited. */
  stopTasks({ exitCode }: CleanStop, done: () => void): void {
    const { queue, clients } = this.#options
    const tasks = this.#engine.containers().filter(({ Settings, State }) => Settings === undefined && isUp(State))
    let left = tasks.length
    // The last reply comes in the middle of the engine's step.
    const exited = (): void => void (--left === 0 && queue.after(0, done))
    if (left === 0) done()
    for (const { Id: containerId } of tasks) {
      const request: EngineRequest =
        exitCode === undefined
          ? { op: "stop", containerId, grace_ms: shutdownGrace_ms }
          : { op: "fault", fault: { kind: "exit", containerId, exitCode } }
      this.input({ type: "request", request, number: clients.expect(exited) })
    }
  }

  /** Lets each server save its data, as its stop signal would. */
  flush(): void {
    this.#engine.flush()
  }

  /** Ends the process for good, because the host is off. */
  end(): void {
    this.#ended = true
    this.#driver.stop()
  }

  /**
   * Fails a command if the engine stays down. Logs and pulls fail at once, and everything else is retried for a while.
   */
  #expire(number: number, command: EngineCommand): void {
    const isStream = command.op === "pull" || command.op === "logs"
    this.#options.queue.after(isStream ? 0 : timeout_ms, () => {
      if (this.#away === undefined || !this.#asked.has(number)) return
      this.#tell({ type: "failed", command: number, error: "connect ECONNREFUSED /var/run/docker.sock" })
    })
  }

  #tell(event: EngineEvent): void {
    if (this.#ended) return
    if (event.type === "done" || event.type === "failed") this.#asked.delete(event.command)
    this.#options.event(event)
  }

  #drive(): StateMachineDriver<EngineInput, EngineOutput> {
    const { queue, clients, observe } = this.#options
    const timer = new WakeTimer(queue, () => driver.wake())
    const driver = new StateMachineDriver<EngineInput, EngineOutput>(this.#engine, {
      now: () => queue.now,
      execute: (output) => {
        if (output.type === "event") this.#tell(output.event)
        else if (output.type === "reply") clients.reply(output.number, output.outcome)
        else if (output.type === "attachments") this.#options.attachments(output.requests)
        else this.#options.message(output.message)
      },
      setAlarm: (at) => timer.set(at),
      observe: (now, input, outputs) => {
        observe?.(now, input, outputs)
        clients.changed()
      },
    })
    return driver
  }
}
