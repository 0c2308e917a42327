import { InvariantViolation } from "../errors.ts"
import { type Instant, type Millis, toRfc3339 } from "../instant.ts"
import type { AssertionSubject } from "../model/cluster.ts"
import { withFields } from "../with-fields.ts"
import { complete, scan, type Work } from "../work.ts"
import type { Applied, Change, ChangeSet } from "./change.ts"
import { KeyIndex } from "./key-index.ts"
import type { Reader } from "./reader.ts"
import type { SteadyTimes } from "./steady-time.ts"
import { reindex } from "./table.ts"
import { type IndexName, sameKeysOf, type TableName, type Tables } from "./tables.ts"

/** An object without the fields that the store assigns. */
export type Draft<T extends TableName> = Omit<Tables[T], "Version" | "CreatedAt" | "UpdatedAt">

interface Overlay {
  /** The changed objects by ID. A deleted one is undefined. */
  readonly rows: Map<string, Tables[TableName] | undefined>
  /** Indexes of the changed objects, created on demand. */
  readonly indexes: Map<string, KeyIndex<string>>
}

/** How the assertions of a real manager's transaction fail. See assertions.ts. */
export interface AssertionHandler {
  readonly note: (subject: AssertionSubject, violation: InvariantViolation) => void
  /** What the leader is working on, while that work is `unstoppable`. */
  unstoppable?: AssertionSubject | undefined
}

/** A point to which a transaction can be rolled back. */
export interface Savepoint {
  readonly steps: number
}

/**
 * Uncommitted writes over the store. Only reads through the transaction see them, until its changeSet() is replicated
 * and applied. Writes are recorded in order, so that controllers can follow them.
 */
export class Transaction implements Reader {
  readonly #store: Reader
  /** The leader's wall clock. Not for deadlines: it can jump. */
  readonly wallTime: Instant
  /** The wall time as a timestamp for objects. */
  readonly timestamp: string
  /** The handler of failed assertions, which only a real manager has. Without it, they are not caught. */
  assertions: AssertionHandler | undefined
  #clockSteps: Millis = 0
  readonly #overlays = new Map<TableName, Overlay>()
  readonly #steps: Array<Applied> = []

  constructor(store: Reader, wallTime: Instant) {
    this.#store = store
    this.wallTime = wallTime
    this.timestamp = toRfc3339(wallTime)
    for (const cluster of store.all("clusters")) this.#clockSteps = cluster.ClockStepSum ?? 0
  }

  /** The time to compare with `createdAt()` and `updatedAt()` of steady-time.ts. */
  get steadyTime(): Instant {
    return this.wallTime - this.#clockSteps
  }

  /** Records that the leader's wall clock was set by this much. Call it before any other write. */
  recordClockStep(step: Millis): void {
    for (const cluster of [...this.all("clusters")]) {
      this.#clockSteps += step
      this.update("clusters", { ...cluster, ClockStepSum: this.#clockSteps })
    }
  }

  get<T extends TableName>(table: T, id: string): Tables[T] | undefined {
    const overlay = this.#overlays.get(table)
    const changed = overlay?.rows.get(id)
    if (changed || overlay?.rows.has(id)) return changed as Tables[T] | undefined
    return this.#store.get(table, id)
  }

  all<T extends TableName>(table: T): Iterable<Tables[T]> {
    const overlay = this.#overlays.get(table)
    return overlay ? this.#allWith(table, overlay) : this.#store.all(table)
  }

  *#allWith<T extends TableName>(table: T, overlay: Overlay): Iterable<Tables[T]> {
    for (const object of this.#store.all(table)) if (!overlay.rows.has(object.ID)) yield object
    for (const object of overlay.rows.values()) if (object) yield object as Tables[T]
  }

  find<T extends TableName>(table: T, index: IndexName<T>, key: string): ReadonlyArray<Tables[T]> {
    const overlay = this.#overlays.get(table)
    if (!overlay) return this.#store.find(table, index, key)
    const found = this.#store.find(table, index, key).filter((object) => !overlay.rows.has(object.ID))
    for (const id of indexOf(overlay, table, index).get(key)) {
      const object = overlay.rows.get(id)
      if (object) found.push(object as Tables[T])
    }
    return found
  }

  count(table: TableName): number {
    let count = this.#store.count(table)
    for (const [id, object] of this.#overlays.get(table)?.rows ?? []) {
      const stored = this.#store.get(table, id) !== undefined
      if (object && !stored) count++
      else if (!object && stored) count--
    }
    return count
  }

  /** Throws InvariantViolation, except in `unstoppable` work of a real manager, where it only notes it. */
  failAssertion(message: string, state: unknown): void {
    const violation = new InvariantViolation(message, state)
    if (this.assertions?.unstoppable === undefined) throw violation
    this.assertions.note(this.assertions.unstoppable, violation)
  }

  /** Adds an object. If it exists, an assertion fails, and nothing is written. */
  create<T extends TableName>(table: T, draft: Draft<T>): Tables[T] {
    const before = this.get(table, draft.ID)
    if (before) {
      this.failAssertion(`${table}: ${draft.ID} is there already`, draft)
      return before
    }
    // Draft is Tables[T] without exactly these fields, which the compiler cannot infer.
    const object = withFields(draft, {
      Version: uncommitted,
      CreatedAt: this.timestamp,
      UpdatedAt: this.timestamp,
    }) as unknown as Tables[T]
    return this.#put(table, undefined, object)
  }

  /**
   * Replaces an existing object, which then has an internal version until it is committed. If the object does not
   * exist, an assertion fails, and nothing is written.
   */
  update<T extends TableName>(table: T, object: Tables[T]): Tables[T] {
    const before = this.get(table, object.ID)
    if (!before) {
      this.failAssertion(`${table}: ${object.ID} is not there to be updated`, object)
      return object
    }
    const after = withFields(object, { Version: uncommitted, CreatedAt: before.CreatedAt, UpdatedAt: this.timestamp })
    return this.#put(table, before, after)
  }

  #put<T extends TableName>(table: T, before: Tables[T] | undefined, object: Tables[T]): Tables[T] {
    const times: SteadyTimes | undefined = before
    const earlier = times?.ClockSteps
    let after = object
    if ((table === "tasks" || table === "requests") && (this.#clockSteps !== 0 || earlier !== undefined)) {
      const Created = before === undefined ? this.#clockSteps : (earlier?.Created ?? 0)
      after = withFields(object, { ClockSteps: { Created, Updated: this.#clockSteps } })
    }
    this.#write(table, after.ID, before, after)
    return after
  }

  delete(table: TableName, id: string): void {
    const before = this.get(table, id)
    if (before) this.#write(table, id, before, undefined)
  }

  /** All writes so far, in order. */
  get steps(): ReadonlyArray<Applied> {
    return this.#steps
  }

  savepoint(): Savepoint {
    return { steps: this.#steps.length }
  }

  /** Undoes all writes after a savepoint. */
  rollback(to: Savepoint): void {
    while (this.#steps.length > to.steps) {
      const step = this.#steps.pop()
      if (step) this.#undo(step)
    }
  }

  /** The net changes: the last version of each object, without those that were created and deleted within. */
  changeSet(): ChangeSet {
    return complete(this.collectChanges())
  }

  /** Like changeSet(), in portions. */
  *collectChanges(): Work<ChangeSet> {
    const changes: Array<Change> = []
    for (const [table, overlay] of this.#overlays) {
      yield* scan(overlay.rows, ([id, object]) => {
        if (object === this.#store.get(table, id)) return
        changes.push(object ? ({ op: "put", table, object } as Change) : { op: "delete", table, id })
      })
    }
    return changes
  }

  #write<T extends TableName>(table: T, id: string, before: Tables[T] | undefined, after: Tables[T] | undefined): void {
    this.#steps.push({ table, id, before, after } as Applied)
    this.#place(table, id, after)
  }

  #undo(step: Applied): void {
    this.#place(step.table, step.id, step.before)
  }

  #place<T extends TableName>(table: T, id: string, object: Tables[T] | undefined): void {
    const overlay = this.#overlayOf(table)
    if (overlay.indexes.size > 0) {
      const touched = overlay.rows.get(id) as Tables[T] | undefined
      for (const [name, index] of overlay.indexes)
        if (!touched || !object || !sameKeysOf(table, name)?.(touched, object))
          reindex(table, name, index, id, touched, object)
    }
    overlay.rows.set(id, object)
  }

  #overlayOf(table: TableName): Overlay {
    const there = this.#overlays.get(table)
    if (there) return there
    const overlay: Overlay = { rows: new Map(), indexes: new Map() }
    this.#overlays.set(table, overlay)
    return overlay
  }
}

/** Returns an index of the changed objects, and creates it if necessary. */
function indexOf<T extends TableName>(overlay: Overlay, table: T, name: IndexName<T>): KeyIndex<string> {
  const there = overlay.indexes.get(name)
  if (there) return there
  const index = new KeyIndex<string>()
  for (const [id, object] of overlay.rows) reindex(table, name, index, id, undefined, object as Tables[T] | undefined)
  overlay.indexes.set(name, index)
  return index
}

/** Version of uncommitted objects, which no client can name. */
const uncommitted = { Index: -1 }
