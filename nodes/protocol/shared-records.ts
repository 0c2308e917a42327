import { joined, type NetworkRecord, type RecordChanges } from "../network/record.ts"

/*
 * All nodes on a network get the same records. Their messages share the arrays that hold them, and the codec encodes
 * and compresses each array once. That works by identity, so these arrays must never change.
 */

type Records = ReadonlyArray<NetworkRecord>

const parts = new WeakMap<Records, ReadonlyArray<Records>>()

/** The shared arrays of which a message's records consist. */
export const partsOf = (records: Records): ReadonlyArray<Records> => parts.get(records) ?? [records]

/** Changes of different networks as one. */
export function combineNetworks(changes: ReadonlyArray<RecordChanges>): RecordChanges | undefined {
  if (changes.length < 2) return changes[0]
  const shared = changes.map(({ put }) => put)
  const put = ([] as Records).concat(...shared)
  parts.set(put, shared)
  return { leave: changes.flatMap(({ leave }) => leave), drop: changes.flatMap(({ drop }) => drop), put }
}

/** A tree in which each path is a sequence of changes that was joined. */
interface Sequence {
  readonly next: WeakMap<RecordChanges, Sequence>
  joined?: RecordChanges | undefined
}

const sequences: Sequence = { next: new WeakMap() }

/** Successive changes of one network as one. Nodes that have missed the same changes get the same object. */
export function joinShared(changes: ReadonlyArray<RecordChanges>): RecordChanges | undefined {
  if (changes.length < 2) return changes[0]
  let sequence = sequences
  for (const change of changes) {
    const next = sequence.next.get(change) ?? { next: new WeakMap() }
    sequence.next.set(change, next)
    sequence = next
  }
  sequence.joined ??= joined(changes)
  return sequence.joined
}
