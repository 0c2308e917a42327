import * as Effect from "effect/Effect"
import * as Latch from "effect/Latch"
import type { LogEntry } from "../../protocol/log-entry.ts"
import type { EngineCommand, EngineReply } from "../engine.ts"
import type { ContainerInspect } from "./api-types.ts"
import type { DockerClient } from "./client.ts"
import { EngineError } from "./error.ts"
import { LogLines } from "./log-lines.ts"
import { LogSkips } from "./log-skips.ts"

type LogsCommand = Extract<EngineCommand, { readonly op: "logs" }>

/** Runs the `logs` commands, and pauses or stops those in progress. */
export class LogReaders {
  readonly #docker: DockerClient
  readonly #readers = new Map<number, { readonly flowing: Latch.Latch; readonly stopped: Latch.Latch }>()

  constructor(docker: DockerClient) {
    this.#docker = docker
  }

  /** Emits entries until the log ends or the reader is stopped. */
  read(
    number: number,
    command: LogsCommand,
    tell: (entries: ReadonlyArray<LogEntry>) => void,
  ): Effect.Effect<EngineReply, EngineError> {
    const reader = { flowing: Latch.makeUnsafe(true), stopped: Latch.makeUnsafe(false) }
    this.#readers.set(number, reader)
    const emit = (entries: ReadonlyArray<LogEntry>): void => {
      if (entries.length > 0 && !reader.stopped.isOpen()) tell(entries)
    }

    return this.#stream(command, reader.flowing, emit).pipe(
      Effect.raceFirst(Effect.as(reader.stopped.await, ended)),
      Effect.ensuring(Effect.sync(() => this.#readers.delete(number))),
    )
  }

  /**
   * Pauses or resumes a reader. The stream stays open, because the engine would have to search the whole log to
   * continue it.
   */
  pause(number: number, isPaused: boolean): void {
    const flowing = this.#readers.get(number)?.flowing
    if (isPaused) flowing?.closeUnsafe()
    else flowing?.openUnsafe()
  }

  stop(number: number): void {
    this.#readers.get(number)?.stopped.openUnsafe()
  }

  #stream(
    command: LogsCommand,
    flowing: Latch.Latch,
    emit: (entries: ReadonlyArray<LogEntry>) => void,
  ): Effect.Effect<EngineReply, EngineError> {
    const path = `/containers/${command.containerId}`
    const query = {
      stdout: true,
      stderr: true,
      timestamps: true,
      follow: command.follow,
      tail: command.tail,
      since: command.since && seconds(command.since),
    }

    return Effect.gen({ self: this }, function* () {
      const { Config, HostConfig } = yield* this.#docker.call<ContainerInspect>({ path: `${path}/json` })
      const lines = new LogLines(Config.Tty)
      const skips = command.follow ? new LogSkips(HostConfig.LogConfig, Date.now()) : undefined
      const next = yield* this.#docker.reader({ path: `${path}/logs`, query })

      for (let chunk = yield* next; chunk !== undefined; chunk = yield* next) {
        const entries = lines.take(chunk)
        const certain = skips?.beforeSkip(entries, Date.now()) ?? entries
        emit(certain)
        if (certain.length < entries.length) return cut
        yield* flowing.await
      }

      emit(lines.end())
      return lines.error === undefined ? ended : yield* new EngineError({ message: lines.error, status: 500 })
    }).pipe(Effect.scoped)
  }
}

const ended: EngineReply = { op: "logs" }
const cut: EngineReply = { op: "logs", isCut: true }

/**
 * Converts `since` to seconds. The engine accepts nine decimal places, and returns what was logged at that time or
 * later.
 */
const seconds = (since: number): number => Number((since / 1_000).toFixed(3))
