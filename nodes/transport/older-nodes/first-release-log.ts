import { type StoredChange, toFirstRelease } from "../../../core/store/migrations.ts"
import { checksum, type Entry, type Message } from "../../../raft/index.ts"

/** Bytes before the change set of a snapshot: the index of the last entry. */
const snapshotHead_bytes = 8

/** A Raft message in the form that a manager of 0.1.0 understands, or the reason why it cannot be translated. */
export function raftForFirstRelease(message: Message): Message | string {
  if (message.type === "snapshot-refused") return "it has sent a snapshot that is too large"
  if (message.type === "append") {
    const entries: Array<Entry> = []
    for (const entry of message.entries) {
      const data = entry.kind === "command" ? changesFor(entry.data, 0) : entry.data
      if (data === undefined) return newTable
      entries.push(data === entry.data ? entry : { ...entry, data })
    }
    return { ...message, entries }
  }
  if (message.type !== "snapshot") return message
  // Changed text has another length, so that only a snapshot in one piece can be translated.
  if (message.data.length !== message.size) return "it needs a snapshot of the cluster's state that is large"
  const data = changesFor(message.data, snapshotHead_bytes)
  if (data === undefined) return newTable
  const sum = checksum(data)
  return { ...message, snapshot: { ...message.snapshot, checksum: sum }, size: data.length, data, checksum: sum }
}

const newTable = "it does not support standalone containers on the cluster's networks"

/** The JSON of the names that differ in 0.1.0. Most entries have none of them, and are passed on as they are. */
const newNames = ['"table":"requests"', '"table":"attachments"', '"JoinID":']

function changesFor(data: Uint8Array, head_bytes: number): Uint8Array | undefined {
  const bytes = Buffer.from(data.buffer, data.byteOffset, data.length)
  if (!newNames.some((name) => bytes.includes(name))) return data
  // The text was written by encodeChangeSet() of this release.
  const payload: { readonly changes: ReadonlyArray<StoredChange> } = JSON.parse(bytes.toString("utf8", head_bytes))
  const changes = payload.changes.map(toFirstRelease)
  if (changes.includes(undefined)) return undefined
  const body = Buffer.from(JSON.stringify({ ...payload, changes }))
  return new Uint8Array(Buffer.concat([bytes.subarray(0, head_bytes), body]))
}
