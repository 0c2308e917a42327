import type { EngineCommand, EngineEvent } from "../../../../nodes/engine/engine.ts"
import type { LogEntry } from "../../../../nodes/protocol/log-entry.ts"
import type { ContainerLogs } from "./container-logs.ts"

/** The most entries in one event. */
const entriesMax = 500

/** Readers of container logs, including those that follow them. */
export class LogReaders {
  readonly #outputs: ContainerLogs
  /** Commands that the engine has accepted but not begun. */
  readonly #expected = new Set<number>()
  /** The container that each command follows, by the command's number. */
  readonly #following = new Map<number, string>()

  constructor(outputs: ContainerLogs) {
    this.#outputs = outputs
  }

  expect(command: number): void {
    this.#expected.add(command)
  }

  begin(
    number: number,
    command: Extract<EngineCommand, { readonly op: "logs" }>,
    running: boolean,
  ): ReadonlyArray<EngineEvent> {
    if (!this.#expected.delete(number)) return []
    const { containerId, follow, since, tail } = command
    const events = this.#batches(number, this.#outputs.read(containerId, since, tail))
    if (!follow || !running) return [...events, done(number)]
    this.#following.set(number, containerId)
    return events
  }

  append(containerId: string, entries: ReadonlyArray<LogEntry>): ReadonlyArray<EngineEvent> {
    return this.#of(containerId).flatMap((number) => this.#batches(number, entries))
  }

  ended(containerId: string): ReadonlyArray<EngineEvent> {
    return this.#of(containerId).map((number) => {
      this.#following.delete(number)
      return done(number)
    })
  }

  stop(number: number): ReadonlyArray<EngineEvent> {
    return this.#expected.delete(number) || this.#following.delete(number) ? [done(number)] : []
  }

  /** Ends a reader instead of pausing it, because a simulated log costs nothing to open again. */
  cut(command: number): ReadonlyArray<EngineEvent> {
    return this.#following.delete(command) ? [{ type: "done", command, reply: { op: "logs", isCut: true } }] : []
  }

  #of(containerId: string): ReadonlyArray<number> {
    return [...this.#following].filter(([, id]) => id === containerId).map(([number]) => number)
  }

  #batches(command: number, entries: ReadonlyArray<LogEntry>): ReadonlyArray<EngineEvent> {
    const events: Array<EngineEvent> = []
    for (let at = 0; at < entries.length; at += entriesMax) {
      events.push({ type: "log", command, entries: entries.slice(at, at + entriesMax) })
    }
    return events
  }
}

const done = (command: number): EngineEvent => ({ type: "done", command, reply: { op: "logs" } })
