import type { NetworkRecord } from "../../network/record.ts"
import type { AssignmentMessage } from "../../protocol/dispatcher.ts"
import { partsOf } from "../../protocol/shared-records.ts"
import { compressPiece, endOfPieces } from "./compression.ts"

/** The number of records, about 8 KiB, from which an array is worth compressing on its own. */
const shared_records_min = 40

const compressed = new WeakMap<ReadonlyArray<NetworkRecord>, Uint8Array>()

const listed = (records: ReadonlyArray<NetworkRecord>): string => JSON.stringify(records).slice(1, -1)

/** Encodes and compresses an array of records, once for all messages that share it. */
export function compressRecords(records: ReadonlyArray<NetworkRecord>): Uint8Array {
  const piece = compressed.get(records) ?? compressPiece(listed(records))
  compressed.set(records, piece)
  return piece
}

/**
 * The JSON of a message with many network records, as pieces of one deflate stream. The records are encoded and
 * compressed once for all nodes that get them. Undefined if the message has too few.
 */
export function compressAssignments({ networks, ...own }: AssignmentMessage): ReadonlyArray<Uint8Array> | undefined {
  if (networks === undefined) return undefined
  const { put, ...others } = networks
  const parts = partsOf(put).filter((part) => part.length > 0)
  if (parts.every((part) => part.length < shared_records_min)) return undefined
  const pieces: Array<Uint8Array> = []
  // The records come last, so the text of a message without them ends in "]}}".
  let text = JSON.stringify({ ...own, networks: { ...others, put: [] } }).slice(0, -3)
  for (const [i, part] of parts.entries()) {
    if (i > 0) text += ","
    if (part.length < shared_records_min) {
      text += listed(part)
      continue
    }
    pieces.push(compressPiece(text), compressRecords(part))
    text = ""
  }
  return [...pieces, compressPiece(`${text}]}}`), endOfPieces]
}
