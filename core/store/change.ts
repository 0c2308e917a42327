import { NewerDataError } from "../format.ts"
import { migrate, type StoredChange, storeFormat } from "./migrations.ts"
import { type TableName, type Tables, tableFormats, tableNames } from "./tables.ts"

/** An object that was written or deleted. */
export type Change = { [T in TableName]: Put<T> | Delete<T> }[TableName]

interface Put<T extends TableName> {
  readonly op: "put"
  readonly table: T
  readonly object: Tables[T]
}

interface Delete<T extends TableName> {
  readonly op: "delete"
  readonly table: T
  readonly id: string
}

/**
 * All changes of one transaction, at most one per object: the content of a log entry. Versions are assigned when it is
 * applied.
 */
export type ChangeSet = ReadonlyArray<Change>

/** An applied change. `before` is undefined for a new object, `after` for a deleted one. */
export type Applied = { [T in TableName]: AppliedTo<T> }[TableName]

export interface AppliedTo<T extends TableName> {
  readonly table: T
  readonly id: string
  readonly before: Tables[T] | undefined
  readonly after: Tables[T] | undefined
}

const encoder = new TextEncoder()
const decoder = new TextDecoder("utf-8", { fatal: true })

/** The oldest format that can hold these changes, so that managers of earlier releases can follow during an upgrade. */
export const formatFor = (changes: ChangeSet): number =>
  changes.reduce((format, change) => Math.max(format, formatOf(change)), 1)

function formatOf(change: Change): number {
  const switched = change.table === "clusters" && change.op === "put" ? (change.object.StoreFormat ?? 1) : 1
  // From format 3 on, the change that sets `StoreFormat` is itself written in the new format. Otherwise an older
  // manager could join and vote until the first row of a new table came.
  return switched >= 3 ? switched : (tableFormats[change.table] ?? 1)
}

/** Encodes a change set as JSON in UTF-8, with a format version. */
export const encodeChangeSet = (changes: ChangeSet): Uint8Array =>
  encoder.encode(JSON.stringify({ format: formatFor(changes), changes }))

/** The prefix of every encoded change set of a format, up to its first change. */
export const changeSetHead = (format: number): string => JSON.stringify({ format, changes: [] }).slice(0, -2)

/**
 * Inverse of encodeChangeSet(), also for what earlier releases have written. Throws NewerDataError for what a later one
 * has, and an Error for other data, which cannot come from a checksummed log.
 */
export const decodeChangeSet = (bytes: Uint8Array): ChangeSet => parseChangeSet(decoder.decode(bytes))

/** Decodes a change set from its JSON text. */
export function parseChangeSet(text: string): ChangeSet {
  const value: unknown = JSON.parse(text)
  if (!isPayload(value)) throw new Error("not a change set")
  const { format } = value
  if (format > storeFormat) throw new NewerDataError("The cluster's state", value, storeFormat)
  return value.changes.map((stored) => {
    const change = migrate(stored, format)
    if (!isChange(change)) throw new Error(`not a change of this cluster: ${change.op} ${change.table}`)
    return change
  })
}

const isPayload = (
  value: unknown,
): value is { readonly format: number; readonly changes: ReadonlyArray<StoredChange> } =>
  typeof value === "object" &&
  value !== null &&
  "format" in value &&
  typeof value.format === "number" &&
  "changes" in value &&
  Array.isArray(value.changes)

/**
 * Whether a stored change names a known table, and has its object or ID. The object itself was checked by whoever wrote
 * the log.
 */
const isChange = (change: StoredChange | Change): change is Change =>
  tableNames.some((table) => table === change.table) && (change.op === "put" ? "object" in change : "id" in change)
