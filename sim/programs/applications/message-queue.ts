import { SystemError } from "../../docker/files/error.ts"
import { ClientLocks, type LockTable, type Waker } from "./sql/locks.ts"

/** What a database's protocol does with the messages of one connection. */
export interface MessageHandler {
  /** The length of the message with which these bytes begin. Undefined: it cannot be told. */
  readonly lengthOf: (received: string) => number | undefined
  readonly handle: (message: string) => void
  /** The database's files could not be written. */
  readonly fail: (error: SystemError) => void
}

/** The messages of a client of a database, handled in their order: while one waits for a lock, the later ones wait too. */
export class MessageQueue {
  readonly locks: ClientLocks
  readonly #handler: MessageHandler
  #received = ""
  #resume: (() => void) | undefined

  constructor(table: LockTable, after: Waker["after"], handler: MessageHandler) {
    this.locks = new ClientLocks(table, { after, retry: () => this.#retry() })
    this.#handler = handler
  }

  take(data: string): void {
    this.#received += data
    this.#proceed()
  }

  /** The present message waits for a lock. `resume` goes on with it, and may wait again. */
  wait(resume: () => void): void {
    this.#resume = resume
  }

  /** Ends the wait of the present message with `instead`, and goes on with the next. */
  interrupt(instead: () => void): void {
    if (this.#resume === undefined) return
    this.#resume = instead
    this.#retry()
  }

  /** Drops what waits, and gives up the client's locks. */
  close(): void {
    this.#received = ""
    this.#resume = undefined
    this.locks.close()
  }

  #proceed(): void {
    while (this.#resume === undefined) {
      const length = this.#handler.lengthOf(this.#received)
      if (length === undefined || this.#received.length < length) return
      const message = this.#received.slice(0, length)
      this.#received = this.#received.slice(length)
      this.#attempt(() => this.#handler.handle(message))
    }
  }

  #retry(): void {
    const resume = this.#resume
    if (resume === undefined) return
    this.#resume = undefined
    this.#attempt(resume)
    this.#proceed()
  }

  #attempt(act: () => void): void {
    try {
      act()
    } catch (error) {
      if (!(error instanceof SystemError)) throw error
      this.#handler.fail(error)
    }
  }
}
