import { SqlError, type SqlLocks } from "./catalog.ts"

/** A statement cannot go on before another client gives up a lock. */
export class LockWait extends Error {}

interface Hold {
  readonly owner: ClientLocks
  /** How often it was taken for the session. */
  count: number
  lastsTransaction: boolean
}

/** The advisory locks of a running server. */
export class LockTable {
  readonly holds = new Map<string, Hold>()
  /** The clients that wait, in the order in which they came, each with the name of its lock. */
  readonly waiting = new Map<ClientLocks, string>()
  readonly after: (delay_ms: number, act: () => void) => void

  constructor(after: LockTable["after"]) {
    this.after = after
  }
}

/** What one connection holds and waits for. */
export class ClientLocks implements SqlLocks {
  readonly #table: LockTable
  readonly #retry: () => void
  #wait: { isOver: boolean } | undefined

  /** `retry`: executes the statement that waits again. */
  constructor(table: LockTable, retry: () => void) {
    this.#table = table
    this.#retry = retry
  }

  /** False: another client has kept it for `timeout_ms`. Errors: LockWait, SqlError. */
  take(name: string, span: "session" | "transaction", timeout_ms: number): boolean {
    const { holds, waiting, after } = this.#table
    const hold = holds.get(name) ?? { owner: this, count: 0, lastsTransaction: false }
    const isOwn = hold.owner === this
    if (isOwn) {
      if (span === "session") hold.count++
      else hold.lastsTransaction = true
      holds.set(name, hold)
    }
    if (isOwn || timeout_ms === 0 || this.#wait?.isOver) {
      this.#stopWaiting()
      return isOwn
    }
    if (this.#isAwaitedBy(hold.owner)) {
      this.#stopWaiting()
      throw new SqlError("deadlock")
    }
    const wait = this.#wait ?? { isOver: false }
    if (this.#wait === undefined && Number.isFinite(timeout_ms))
      after(timeout_ms, () => {
        wait.isOver = true
        if (this.#wait === wait) this.#retry()
      })
    this.#wait = wait
    waiting.set(this, name)
    throw new LockWait()
  }

  /** False: it is not this session's. Null: it is nobody's. */
  release(name: string): boolean | null {
    const hold = this.#table.holds.get(name)
    if (hold === undefined) return null
    if (hold.owner !== this || hold.count === 0) return false
    hold.count--
    this.#free(name, hold)
    return true
  }

  /** Gives up all that it has taken for one of these. */
  end(span: "session" | "transaction"): void {
    for (const [name, hold] of this.#table.holds) {
      if (hold.owner !== this) continue
      if (span === "session") hold.count = 0
      else hold.lastsTransaction = false
      this.#free(name, hold)
    }
  }

  close(): void {
    this.#stopWaiting()
    this.end("transaction")
    this.end("session")
  }

  #free(name: string, { count, lastsTransaction }: Hold): void {
    const { holds, waiting, after } = this.#table
    if (count > 0 || lastsTransaction) return
    holds.delete(name)
    for (const [client, wanted] of waiting) if (wanted === name) after(0, client.#retry)
  }

  /** Directly or through others. The chain ends: no circle is ever closed. */
  #isAwaitedBy(other: ClientLocks): boolean {
    const name = this.#table.waiting.get(other)
    const next = name === undefined ? undefined : this.#table.holds.get(name)?.owner
    return next !== undefined && (next === this || this.#isAwaitedBy(next))
  }

  #stopWaiting(): void {
    this.#wait = undefined
    this.#table.waiting.delete(this)
  }
}
