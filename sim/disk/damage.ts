import { isDeepStrictEqual } from "node:util"
import type { Random } from "../../core/random.ts"
import { decodeEntry, decodeSnapshotMetadata, encodeEntry, encodeSnapshotMetadata } from "../../raft/codec/index.ts"
import { checksum, type Entry, type PersistentState, type Snapshot } from "../../raft/index.ts"

/**
 * A kind of damage to a disk.
 *
 * - flipped bit: one bit of one record is inverted.
 * - misdirected write: a record is written in place of another one, and its own place stays empty.
 */
export type Damage = "flipped bit" | "misdirected write"

export const damages: ReadonlyArray<Damage> = ["flipped bit", "misdirected write"]

/** The bytes at each place on a disk. */
type Records = Map<string, Uint8Array>

/**
 * Damages a copy of what is stored, and reads it as a storage does. Returns a message if the damage goes unnoticed and
 * changes what is read.
 */
export function undetectedDamage(stored: PersistentState, damage: Damage, random: Random): string | undefined {
  const records = write(stored)
  const place = damageRecord(records, damage, random)
  const found = read(records)
  if (found === "damaged" || isDeepStrictEqual(found, read(write(stored)))) return undefined
  return `a ${damage} at ${place} is read as if nothing had been`
}

function damageRecord(records: Records, damage: Damage, random: Random): string {
  const places = [...records.keys()]
  const place = random.pick(places) ?? "state"
  const bytes = records.get(place) ?? new Uint8Array(0)
  if (damage === "misdirected write") {
    records.delete(place)
    records.set(random.pick(places.filter((other) => other !== place)) ?? "nowhere", bytes)
  } else if (bytes.length > 0) {
    const flipped = Uint8Array.from(bytes)
    const at = random.int(bytes.length)
    flipped[at] = (flipped[at] ?? 0) ^ (1 << random.int(8))
    records.set(place, flipped)
  }
  return place
}

/**
 * Writes a state as storages do: one record says what must exist, and entries and snapshots carry their place and a
 * checksum.
 */
function write({ hardState, snapshot, entries }: PersistentState): Records {
  const last = entries.at(-1)?.index ?? snapshot?.index ?? 0
  const first = entries[0]?.index ?? last + 1
  const state = JSON.stringify([hardState, first, last, snapshot?.index ?? 0])
  const records: Records = new Map([["state", withChecksum("state", encoder.encode(state))]])
  if (snapshot !== undefined) {
    records.set("snapshot", encodeSnapshotMetadata(snapshot))
    records.set("snapshot's data", withChecksum("snapshot's data", snapshot.data))
  }
  for (const entry of entries) records.set(`entry ${entry.index}`, encodeEntry(entry))
  return records
}

function read(records: Records): PersistentState | "damaged" {
  const state = checkedContent("state", records)
  if (state === undefined) return "damaged"
  const [hardState, first, last, snapshotIndex] = JSON.parse(new TextDecoder().decode(state))
  const snapshot = readSnapshot(records)
  if (snapshot === "damaged" || (snapshot?.index ?? 0) !== snapshotIndex) return "damaged"
  const entries: Entry[] = []
  for (let index = first; index <= last; index++) {
    const entry = decodeEntry(records.get(`entry ${index}`) ?? new Uint8Array(0))
    if (!entry.ok || entry.value.index !== index) return "damaged"
    entries.push(entry.value)
  }
  return { hardState, snapshot, entries }
}

function readSnapshot(records: Records): Snapshot | "damaged" | undefined {
  const bytes = records.get("snapshot")
  if (bytes === undefined) return undefined
  const metadata = decodeSnapshotMetadata(bytes)
  const data = checkedContent("snapshot's data", records)
  return metadata.ok && data !== undefined ? { ...metadata.value, data } : "damaged"
}

/** Appends a checksum of the bytes and of their place. */
function withChecksum(place: string, bytes: Uint8Array): Uint8Array {
  const record = new Uint8Array(bytes.length + 4)
  record.set(bytes)
  new DataView(record.buffer).setUint32(bytes.length, checksum(Uint8Array.from([...encoder.encode(place), ...bytes])))
  return record
}

function checkedContent(place: string, records: Records): Uint8Array | undefined {
  const record = records.get(place)
  if (record === undefined || record.length < 4) return undefined
  const bytes = record.slice(0, -4)
  return Buffer.compare(withChecksum(place, bytes), record) === 0 ? bytes : undefined
}

const encoder = new TextEncoder()
