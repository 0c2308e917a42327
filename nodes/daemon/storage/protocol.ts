import { NewerDataError } from "../../../core/format.ts"
import type { Index, PersistentState, Save } from "../../../raft/index.ts"
import { StorageError, type StorageFault } from "../../../raft/storage/sqlite.ts"
import type { RowChange } from "../../manager/storage/cluster-rows.ts"

/** The changes of an applied entry. */
export interface Note {
  readonly index: Index
  readonly changes: ReadonlyArray<RowChange>
}

/** What the daemon asks of its storage thread. */
export interface Requests {
  readonly open: { readonly path: string; readonly key: Uint8Array }
  /**
   * Writes saves durably. `prepared` is the position of a save whose snapshot comes without its data, because the
   * thread has them from `prepare`. It is -1 if there is none.
   */
  readonly save: { readonly notes: ReadonlyArray<Note>; readonly saves: ReadonlyArray<Save>; readonly prepared: number }
  /** Writes a snapshot ahead of its save, in parts between which other saves pass. */
  readonly prepare: { readonly data: Uint8Array }
  /** Brings the rows up to date without a save. */
  readonly rows: { readonly notes: ReadonlyArray<Note> }
}

export interface Results {
  readonly open: { readonly stored: PersistentState; readonly isCopy: boolean }
  /**
   * The result of saves that are durable. `hasRowsLeft` means that applied changes have yet to be written to the rows.
   */
  readonly save: { readonly took_ms: number; readonly hasRowsLeft: boolean }
  readonly prepare: null
  readonly rows: null
}

export type Operation = keyof Requests

export type Call = {
  readonly [Op in Operation]: { readonly id: number; readonly op: Op; readonly request: Requests[Op] }
}[Operation]

export type Reply =
  | { readonly id: number; readonly result: Results[Operation] }
  | { readonly id: number; readonly failure: Failure }

/** An error in a form that can be sent to another thread, where it would otherwise lose its class. */
export type Failure =
  | { readonly type: "storage"; readonly fault: StorageFault; readonly path: string; readonly detail: string }
  | { readonly type: "newer"; readonly facts: NewerDataError["facts"] }
  | { readonly type: "other"; readonly error: unknown }

export function failureOf(error: unknown): Failure {
  if (error instanceof NewerDataError) return { type: "newer", facts: error.facts }
  if (!(error instanceof StorageError)) return { type: "other", error }
  return { type: "storage", fault: error.fault, path: error.path, detail: error.detail }
}

export function errorOf(failure: Failure): unknown {
  if (failure.type === "newer") return new NewerDataError(...failure.facts)
  return failure.type === "storage" ? new StorageError(failure.fault, failure.path, failure.detail) : failure.error
}
