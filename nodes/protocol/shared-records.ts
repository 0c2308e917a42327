import { sizeOfShared } from "../../core/store/size.ts"
import { joined, type NetworkRecord, noChanges, type RecordChanges } from "../network/record.ts"

/*
 * All nodes on a network get the same records. Their messages share the arrays that hold them, and the codec encodes
 * and compresses each array once. That works by identity, so these arrays must never change.
 */

type Records = ReadonlyArray<NetworkRecord>

const parts = new WeakMap<Records, ReadonlyArray<Records>>()

/** The shared arrays of which a message's records consist. */
export const partsOf = (records: Records): ReadonlyArray<Records> => parts.get(records) ?? [records]

export const sizeOfRecords = (records: Records): number =>
  partsOf(records).reduce((sum, part) => sum + sizeOfShared(part), 0)

/** More records than this are encoded in several parts, because that takes too long for one step. */
const part_records = 500

/** Divides many records into parts. Returns the parts if they are new, so that they can be encoded one by one. */
export function divide(records: Records): ReadonlyArray<Records> {
  if (records.length <= part_records || parts.has(records)) return []
  const divided: Array<Records> = []
  for (let at = 0; at < records.length; at += part_records) divided.push(records.slice(at, at + part_records))
  parts.set(records, divided)
  return divided
}

const origins = new WeakMap<RecordChanges, ReadonlyArray<RecordChanges>>()

/**
 * The original changes from which this process has joined `changes`. Nodes share the originals, however their messages
 * were cut.
 */
export const originsOf = (changes: RecordChanges): ReadonlyArray<RecordChanges> => origins.get(changes) ?? [changes]

function madeFrom(changes: ReadonlyArray<RecordChanges>, whole: RecordChanges | undefined): RecordChanges | undefined {
  if (whole) origins.set(whole, changes.flatMap(originsOf))
  return whole
}

/** Combines the changes of different networks into one. */
export const combineNetworks = (changes: ReadonlyArray<RecordChanges>): RecordChanges | undefined =>
  changes.length < 2 ? changes[0] : madeFrom(changes, concatenate(changes))

/**
 * Concatenates changes, and keeps their parts. A node applies all removals first. Of two records with the same key, it
 * applies the later one.
 */
function concatenate(changes: ReadonlyArray<RecordChanges>): RecordChanges {
  const put = ([] as Records).concat(...changes.map(({ put }) => put))
  parts.set(
    put,
    changes.flatMap(({ put }) => partsOf(put)),
  )
  return { leave: changes.flatMap(({ leave }) => leave), drop: changes.flatMap(({ drop }) => drop), put }
}

/**
 * Joins changes. Records that were divided into parts are only concatenated if that has the same effect, because
 * joining creates new records, which have to be encoded again.
 */
function joinKeepingParts(changes: ReadonlyArray<RecordChanges>): RecordChanges | undefined {
  const last = changes.findLastIndex(({ put }) => parts.has(put))
  const removesLater = changes.slice(1).some(({ leave, drop }) => leave.length + drop.length > 0)
  if (last < 0 || removesLater) return joined(changes)
  return concatenate([...changes.slice(0, last + 1), joined(changes.slice(last + 1)) ?? noChanges])
}

/** A tree in which each path is a sequence of changes that was joined. */
interface Sequence {
  readonly next: WeakMap<RecordChanges, Sequence>
  joined?: RecordChanges | undefined
}

const sequences: Sequence = { next: new WeakMap() }

/** Joins successive changes of one network into one. Nodes that have missed the same changes get the same object. */
export function joinShared(changes: ReadonlyArray<RecordChanges>): RecordChanges | undefined {
  if (changes.length < 2) return changes[0]
  let sequence = sequences
  for (const change of changes) {
    const next = sequence.next.get(change) ?? { next: new WeakMap() }
    sequence.next.set(change, next)
    sequence = next
  }
  sequence.joined ??= madeFrom(changes, joinKeepingParts(changes))
  return sequence.joined
}
