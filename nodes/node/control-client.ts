import * as Result from "effect/Result"
import type { Answer } from "../../core/errors.ts"
import type { ControlRequest } from "../manager/controlapi/request.ts"
import type { ManagerInput } from "../manager/io.ts"
import type { LogChunk } from "../manager/log-broker/chunk.ts"
import type { LogOptions, LogSelector } from "../protocol/log-broker.ts"
import * as words from "./errors.ts"

export type Reply = (answer: Answer<unknown>) => void

/** The client's side of a log stream. */
export interface LogReader {
  /** Call this when the client has taken the chunk with this ticket, so that the next may come. */
  readonly taken: (ticket: string) => void
  readonly stop: () => void
}

interface ManagerPort {
  readonly input: (input: ManagerInput) => void
}

/**
 * Sends requests to the cluster through the local manager. The manager is a state machine whose replies are numbered
 * outputs, so this class keeps each caller's callback until its reply arrives.
 */
export class ControlClient {
  #manager: ManagerPort | undefined
  readonly #replies = new Map<number, Reply>()
  readonly #readers = new Map<number, (chunk: LogChunk) => void>()
  #lastNumber = 0

  /**
   * Sends a request to the cluster. With `streams`, the answer to a list is a Listing. Errors: 503 where no manager
   * runs; otherwise those of the cluster.
   */
  request(request: ControlRequest, reply: Reply, { streams = false } = {}): void {
    if (this.#manager === undefined) {
      reply(Result.fail(words.noManager))
      return
    }
    const number = ++this.#lastNumber
    this.#replies.set(number, reply)
    this.#manager.input({ type: "request", number, request, ...(streams && { streams }) })
  }

  /** Reads the logs of tasks, wherever they run. `onChunk` gets every chunk, and none after one of type `end`. */
  readLogs(selector: LogSelector, options: LogOptions, onChunk: (chunk: LogChunk) => void): LogReader {
    const number = ++this.#lastNumber
    this.#readers.set(number, onChunk)
    this.#manager?.input({ type: "logs", number, selector, options })
    return {
      taken: (ticket) => this.#manager?.input({ type: "logs-taken", number, ticket }),
      stop: () => {
        if (this.#readers.delete(number)) this.#manager?.input({ type: "logs-stop", number })
      },
    }
  }

  /** Connects the client to a manager that has started on this node. */
  connect(manager: ManagerPort): void {
    this.#manager = manager
  }

  /**
   * Disconnects from the manager, which has stopped. When the whole process stops, requests get no reply, as after a
   * crash. Log streams end in any case.
   */
  disconnect({ halted }: { readonly halted: boolean }): void {
    this.#manager = undefined
    const replies = [...this.#replies.values()]
    this.#replies.clear()
    const readers = [...this.#readers.values()]
    this.#readers.clear()
    for (const onChunk of readers) onChunk({ type: "end", error: words.noManager.message })
    if (!halted) for (const reply of replies) reply(Result.fail(words.noManager))
  }

  /** Passes on the manager's reply to request `number`. */
  replied(number: number, answer: Answer<unknown>): void {
    const reply = this.#replies.get(number)
    this.#replies.delete(number)
    reply?.(answer)
  }

  /** Passes on the next chunk of log stream `number`. */
  logged(number: number, chunk: LogChunk): void {
    this.#readers.get(number)?.(chunk)
    if (chunk.type === "end") this.#readers.delete(number)
  }
}
