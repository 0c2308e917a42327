import type { AppHost } from "../../../docker/engine/containers/application.ts"
import { type Changes, type LockMode, type Snapshot, SqlError, type SqlLocks } from "./catalog.ts"

/** A statement cannot go on before another client gives up a lock. */
export class LockWait extends Error {}

interface Wait {
  readonly name: string
  readonly mode: LockMode
  isOver: boolean
}

/** The locks of a running server. */
export class LockTable {
  readonly clients = new Set<ClientLocks>()
  /** In the order in which they came. */
  readonly waiting = new Map<ClientLocks, Wait>()
}

const tables = new WeakMap<object, LockTable>()

/** Client libraries and command line clients share one table, which ends with the server's run. */
export function lockTableOf({ run = {} }: AppHost): LockTable {
  const table = tables.get(run) ?? new LockTable()
  tables.set(run, table)
  return table
}

/** Resumes a client on a socket. A command line client polls instead. */
export interface Waker {
  readonly after: (delay_ms: number, act: () => void) => void
  /** Executes the statement that waits again. */
  readonly retry: () => void
}

/** What one connection holds and waits for. */
export class ClientLocks implements SqlLocks {
  snapshot: Snapshot | undefined
  readonly table: LockTable
  readonly #waker: Waker | undefined
  /** How often each lock was taken for the session. */
  readonly #ofSession = new Map<string, number>()
  /** The mode and name of each lock, oldest first. */
  #ofTransaction = new Set<string>()

  constructor(table: LockTable, waker?: Waker) {
    this.table = table
    this.#waker = waker
    table.clients.add(this)
  }

  get hasSocket(): boolean {
    return this.#waker !== undefined
  }

  get count(): number {
    return this.#ofTransaction.size
  }

  /** The names of the exclusive locks that it holds. */
  get held(): ReadonlyArray<string> {
    const ofTransaction = [...this.#ofTransaction].flatMap((lock) => /^exclusive (.*)/s.exec(lock)?.[1] ?? [])
    return [...this.#ofSession.keys(), ...ofTransaction]
  }

  take(
    name: string,
    span: "session" | "transaction" | "instant",
    timeout_ms: number,
    mode: LockMode = "exclusive",
  ): boolean {
    const { waiting } = this.table
    const earlier = waiting.get(this)?.name === name ? waiting.get(this) : undefined
    const blockers = this.#blockers({ name, mode })
    if (blockers.length === 0) {
      if (span === "session") this.#ofSession.set(name, (this.#ofSession.get(name) ?? 0) + 1)
      if (span === "transaction") this.#ofTransaction.add(`${mode} ${name}`)
      return true
    }

    if (timeout_ms === 0 || earlier?.isOver) return false
    if (this.#isAwaitedBy(blockers)) throw new SqlError(span === "session" ? "deadlock" : "rowDeadlock")

    const wait = earlier ?? { name, mode, isOver: false }
    waiting.set(this, wait)
    if (earlier === undefined && Number.isFinite(timeout_ms))
      this.#waker?.after(timeout_ms, () => {
        wait.isOver = true
        if (waiting.get(this) === wait) this.#waker?.retry()
      })
    throw new LockWait()
  }

  release(name: string): boolean | null {
    const count = this.#ofSession.get(name)
    if (count === undefined) return this.#blockers({ name, mode: "exclusive" }).length > 0 ? false : null

    if (count > 1) this.#ofSession.set(name, count - 1)
    else this.#ofSession.delete(name)
    this.#wakeOthers()
    return true
  }

  end(span: "session" | "transaction", kept = 0): void {
    if (span === "session") this.#ofSession.clear()
    else this.#ofTransaction = new Set([...this.#ofTransaction].slice(0, kept))
    this.#wakeOthers()
  }

  endStatement(): void {
    this.snapshot = undefined
    this.table.waiting.delete(this)
  }

  announce(changes: Changes): void {
    if (changes.size > 0) for (const { snapshot } of this.table.waiting.keys()) snapshot?.commits.push(changes)
  }

  close(): void {
    this.endStatement()
    this.table.clients.delete(this)
    this.#wakeOthers()
  }

  #blockers({ name, mode }: Pick<Wait, "name" | "mode">): ReadonlyArray<ClientLocks> {
    const conflicts = (other: ClientLocks): boolean =>
      other.#ofSession.has(name) ||
      other.#ofTransaction.has(`exclusive ${name}`) ||
      (mode === "exclusive" && other.#ofTransaction.has(`shared ${name}`))
    return [...this.table.clients].filter((other) => other !== this && conflicts(other))
  }

  #wakeOthers(): void {
    for (const [client, wait] of this.table.waiting)
      if (client.#blockers(wait).length === 0) client.#waker?.after(0, client.#waker.retry)
  }

  /** Directly or through others. */
  #isAwaitedBy(others: ReadonlyArray<ClientLocks>): boolean {
    const reached = new Set(others)
    for (const client of reached) {
      const wait = this.table.waiting.get(client)
      for (const next of wait ? client.#blockers(wait) : []) reached.add(next)
    }
    return reached.has(this)
  }
}
