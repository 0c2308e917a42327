import * as Effect from "effect/Effect"
import type { LogEntry } from "../../protocol/log-entry.ts"
import type { EngineCommand } from "../engine.ts"
import type { ContainerInspect } from "./api-types.ts"
import type { DockerClient } from "./client.ts"
import type { EngineError } from "./error.ts"
import { LogLines } from "./log-lines.ts"

type LogsCommand = Extract<EngineCommand, { readonly op: "logs" }>

/** The logs commands under way. */
export class LogReaders {
  readonly #docker: DockerClient
  readonly #stops = new Map<number, () => void>()

  constructor(docker: DockerClient) {
    this.#docker = docker
  }

  /** Emits entries until the log ends or the reader is stopped. */
  read(
    number: number,
    command: LogsCommand,
    tell: (entries: ReadonlyArray<LogEntry>) => void,
  ): Effect.Effect<void, EngineError> {
    const path = `/containers/${command.containerId}`
    const query = {
      stdout: true,
      stderr: true,
      timestamps: true,
      follow: command.follow,
      tail: command.tail,
      since: command.since && seconds(command.since),
    }
    const told = (entries: ReadonlyArray<LogEntry>): void => {
      if (entries.length > 0) tell(entries)
    }
    const read = (tty: boolean): Effect.Effect<void, EngineError> => {
      const lines = new LogLines(tty)
      return Effect.map(
        this.#docker.stream({ path: `${path}/logs`, query }, (chunk) => told(lines.take(chunk))),
        () => told(lines.end()),
      )
    }
    const stopped = Effect.callback<void>((resume) => {
      this.#stops.set(number, () => resume(Effect.void))
    })
    return this.#docker.call<ContainerInspect>({ path: `${path}/json` }).pipe(
      Effect.flatMap(({ Config }) => read(Config.Tty)),
      Effect.raceFirst(stopped),
      Effect.ensuring(Effect.sync(() => this.#stops.delete(number))),
    )
  }

  stop(number: number): void {
    this.#stops.get(number)?.()
  }
}

/** The engine takes seconds with nine places and shows what came at that time or later. */
const seconds = (since: number): number => Number((since / 1_000).toFixed(3))
