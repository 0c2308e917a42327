import { StateMachineDriver } from "../../../core/driver.ts"
import type { Answer } from "../../../core/errors.ts"
import { newId } from "../../../core/id.ts"
import { type Instant, toRfc3339 } from "../../../core/instant.ts"
import type { Random } from "../../../core/random.ts"
import { Alarm } from "../../../nodes/daemon/driver/alarm.ts"
import type { EngineCommand, EngineEvent } from "../../../nodes/engine/engine.ts"
import type { EngineMessage } from "../../../nodes/engine/event-message.ts"
import type { AttachmentRequest } from "../../../nodes/protocol/dispatcher.ts"
import { EngineClients } from "../engine/clients.ts"
import { afterCrash } from "../engine/containers/container.ts"
import type { EngineRequest, Reply } from "../engine/engine-request.ts"
import type { OverlayNews } from "../engine/networks/overlay-attachments.ts"
import {
  type EngineInput,
  type EngineOutput,
  SimulatedEngine,
  type SimulatedEngineOptions,
} from "../engine/simulated-engine.ts"
import type { EngineFile } from "./engine-file.ts"
import { DaemonNetwork } from "./network.ts"

export interface SimulatedRunnerOptions {
  readonly now: () => Instant
  readonly random: Random
  /**
   * Receives the engine's events for the agent. It is called in a later turn, so that it never re-enters the sender of
   * a command.
   */
  readonly event: (event: EngineEvent) => void
  /** Receives the engine's messages for GET /events. */
  readonly message: (message: EngineMessage) => void
  /** Called in a later turn, with all addresses on overlay networks that standalone containers need. */
  readonly attachments?: (requests: ReadonlyArray<AttachmentRequest>) => void
  /** The file that keeps the engine's state. */
  readonly file: EngineFile
  readonly volumeRemoved?: (name: string) => void
}

/**
 * A simulated engine that runs on the wall clock. Its containers take as long to start as real ones.
 */
export class SimulatedRunner {
  readonly engine: SimulatedEngine
  readonly network: DaemonNetwork
  readonly engineClients = new EngineClients()
  readonly #driver: StateMachineDriver<EngineInput, EngineOutput>
  readonly #file: EngineFile
  readonly #volumeRemoved: SimulatedRunnerOptions["volumeRemoved"]

  constructor({ now, random, event, message, attachments, file, volumeRemoved }: SimulatedRunnerOptions) {
    this.network = new DaemonNetwork(() => this.engine, now)
    this.engine = new SimulatedEngine({
      random,
      now: now(),
      diskId: newId(random),
      sandbox: (container) => this.network.dataPlane.sandbox(container),
      view: () => (this.network.isInSwarm ? this.network.view : undefined),
      driver: { now, wakeAfter: (delay_ms) => void setTimeout(() => this.#driver.wake(), delay_ms).unref() },
      ...restoredFrom(file, now()),
    })
    this.#file = file
    this.#volumeRemoved = volumeRemoved
    const alarm = new Alarm(now, () => this.#driver.wake())
    this.#driver = new StateMachineDriver<EngineInput, EngineOutput>(this.engine, {
      now,
      setAlarm: alarm.set,
      // The state is saved before any listener is notified. A large one is at least saved before a client gets a reply.
      observe: () => {
        file.save(this.engine)
        this.engineClients.changed()
      },
      execute: (output) => {
        if (output.type === "reply") file.saveForClient(this.engine)
        if (output.type === "message") message(output.message)
        else if (output.type === "reply") this.engineClients.reply(output.number, output.outcome)
        else if (output.type === "attachments") setImmediate(() => attachments?.(output.requests))
        else setImmediate(() => event(output.event))
      },
    })
  }

  command(number: number, command: EngineCommand): void {
    this.#driver.input({ type: "command", number, command })
  }

  overlaysChanged(news: OverlayNews): void {
    this.#driver.input({ type: "overlays", news })
  }

  /** Passes a client's request to the engine. `answer` is called when the engine has finished its step. */
  request(request: EngineRequest, answer: (answer: Answer<Reply>) => void): void {
    const number = this.engineClients.expect((given) => queueMicrotask(() => answer(given)))
    this.#driver.input({ type: "request", request, number })
    if (request.op === "remove-volume") this.#volumeRemoved?.(request.name)
  }

  stop(): void {
    this.#driver.stop()
    this.engine.flush()
    this.#file.save(this.engine, true)
  }
}

/**
 * The engine's state from its file. A container whose secrets are lost exits instead of running without them, and its
 * task is replaced.
 */
function restoredFrom(file: EngineFile, now: Instant): Pick<SimulatedEngineOptions, "restored" | "liveRestore"> {
  const restored = file.load()
  if (restored === undefined) return {}
  const containers = restored.containers.map((one) =>
    file.withLostSecrets.has(one.Id) ? afterCrash(one, toRfc3339(now)) : one,
  )
  return { restored: { ...restored, containers }, liveRestore: true }
}
