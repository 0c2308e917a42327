import { checksum, xxh32 } from "../../codec/checksum.ts"
import { decodeSnapshotMetadata, encodeSnapshotMetadata } from "../../codec/index.ts"
import type { Snapshot } from "../../types.ts"
import type { Database } from "./database.ts"
import type { Sealing } from "./sealing.ts"

/**
 * The size of the parts in which a larger snapshot is stored. Each part is written in about ten milliseconds, and
 * SQLite accepts no value above a billion bytes.
 */
export const part_bytes = 1024 * 1024

/** The most obsolete parts that are deleted at a time. */
const deleted_max = 4

/** An inclusive range of IDs in raft_snapshot_parts. */
interface Parts {
  readonly first: number
  readonly last: number
}

/** A snapshot whose parts are written ahead of the save that contains it. */
interface Prepared extends Parts {
  readonly data: Uint8Array
  /** Bytes in the parts so far. */
  readonly written: number
}

/** Changes to the snapshot's rows. */
export interface SnapshotRows {
  /** Writes a part of a snapshot ahead, or deletes parts of former ones, within a transaction. Returns whether anything is left to do. */
  prepare(data: Uint8Array): boolean
  /** Replaces the snapshot, within a transaction, and writes what is not prepared. */
  replace(snapshot: Snapshot): void
  /** Forgets the prepared parts, after their transaction was rolled back. */
  forget(): void
}

export function snapshotRowsOf(database: Database, sealing: Sealing | undefined): SnapshotRows {
  const replace = database.prepare<[Uint8Array, number, number, Uint8Array, number, number]>(
    "INSERT OR REPLACE INTO raft_snapshot VALUES (1, ?, ?, ?, ?, ?, ?)",
  )
  const current = database.prepare("SELECT first_part, last_part FROM raft_snapshot").raw()
  const newest = database.prepare("SELECT max(id) FROM raft_snapshot_parts").pluck()
  const insert = database.prepare<[number, number, Uint8Array]>("INSERT INTO raft_snapshot_parts VALUES (?, ?, ?)")
  const drop = database.prepare<[number, number, number, number]>(
    `DELETE FROM raft_snapshot_parts WHERE id IN
       (SELECT id FROM raft_snapshot_parts WHERE id NOT BETWEEN ? AND ? AND id < ? LIMIT ?)`,
  )
  let prepared: Prepared | undefined

  function begin(data: Uint8Array): Prepared {
    const row = current.get()
    const [, last]: unknown[] = Array.isArray(row) ? row : []
    const first = Math.max(Number(newest.get() ?? 0), Number(last ?? 0)) + 1
    return { data, written: 0, first, last: first - 1 }
  }

  function writePart(before: Prepared): Prepared {
    const part = before.data.subarray(before.written, before.written + part_bytes)
    const stored = sealing?.seal(part) ?? part
    insert.run(before.last + 1, checksum(stored), stored)
    return { ...before, last: before.last + 1, written: before.written + part.length }
  }

  const isLarge = (data: Uint8Array): boolean => data.length > part_bytes

  return {
    prepare(data) {
      if (prepared?.data !== data) prepared = begin(data)
      const row = current.get()
      const [first, last]: unknown[] = Array.isArray(row) ? row : []
      const { changes } = drop.run(Number(first ?? 0), Number(last ?? 0), prepared.first, deleted_max)
      if (isLarge(data) && prepared.written < data.length) prepared = writePart(prepared)
      return changes === deleted_max || (isLarge(data) && prepared.written < data.length)
    },
    replace(snapshot) {
      const { data } = snapshot
      const metadata = encodeSnapshotMetadata(snapshot)
      const sealed = sealing ? 1 : 0
      if (isLarge(data)) {
        let parts = prepared?.data === data ? prepared : begin(data)
        while (parts.written < data.length) parts = writePart(parts)
        replace.run(metadata, 0, sealed, nothing, parts.first, parts.last)
      } else {
        const stored = sealing?.seal(data) ?? data
        replace.run(metadata, checksum(stored), sealed, stored, 0, 0)
      }
      prepared = undefined
    },
    forget() {
      prepared = undefined
    },
  }
}

/** Reads the snapshot, if there is one. Returns a description of the damage if it cannot be read. */
export function readSnapshot(database: Database, sealing: Sealing | undefined): Snapshot | string | undefined {
  const row = database
    .prepare("SELECT metadata, data_checksum, sealed, data, first_part, last_part FROM raft_snapshot")
    .raw()
    .get()
  if (row === undefined) return undefined
  const [metadata, dataChecksum, sealed, data, first, last]: unknown[] = Array.isArray(row) ? row : []
  if (!(metadata instanceof Uint8Array && data instanceof Uint8Array)) return "its snapshot is no blob"
  const decoded = decodeSnapshotMetadata(metadata)
  if (!decoded.ok) return `its snapshot's metadata are ${decoded.error}`
  const open = (stored: Uint8Array) => (sealed === 0 ? stored : sealing?.open(stored))
  const whole =
    first === 0
      ? readPart(data, dataChecksum, open)
      : readParts(database, { first: Number(first), last: Number(last) }, open)
  return typeof whole === "string" ? whole : { ...decoded.value, data: whole }
}

type Open = (stored: Uint8Array) => Uint8Array | undefined

function readPart(stored: Uint8Array, expected: unknown, open: Open): Uint8Array | string {
  if (xxh32(stored, 0, stored.length) !== expected) return "its snapshot's data are corrupt"
  const plain = open(stored)
  // Return a plain Uint8Array, as it was saved, and not a Buffer.
  return plain ? new Uint8Array(plain.buffer, plain.byteOffset, plain.length) : "its snapshot cannot be unsealed"
}

function readParts(database: Database, { first, last }: Parts, open: Open): Uint8Array | string {
  const whole = new Uint8Array((last - first + 1) * part_bytes)
  let [next, length] = [first, 0]
  const rows = database.prepare<[number, number]>(
    "SELECT id, checksum, data FROM raft_snapshot_parts WHERE id BETWEEN ? AND ? ORDER BY id",
  )
  for (const row of rows.raw().iterate(first, last)) {
    const [id, expected, stored]: unknown[] = Array.isArray(row) ? row : []
    if (id !== next || !(stored instanceof Uint8Array)) break
    const part = readPart(stored, expected, open)
    if (typeof part === "string") return part
    whole.set(part, length)
    length += part.length
    next++
  }
  return next === last + 1 ? whole.subarray(0, length) : `part ${next} of its snapshot is missing`
}

const nothing = new Uint8Array(0)
