import { createHash } from "../../core/platform/crypto.ts"
import { complete, scan, sortTexts, type Work } from "../../core/work.ts"
import type { NetworkRecord } from "./record.ts"

/**
 * A digest of all records of a network, in any order. If two nodes have the same digest, the records need not be sent.
 */
export const digestOf = (records: Iterable<NetworkRecord>): string => complete(computeDigest(records))

/** Computes the digest of `digestOf` in portions. */
export function* computeDigest(records: Iterable<NetworkRecord>): Work<string> {
  const lines: Array<string> = []
  yield* scan(records, (record) => lines.push(JSON.stringify(record)))
  const hash = createHash("sha256")
  yield* scan(yield* sortTexts(lines), (line) => hash.update(`${line}\n`))
  return hash.digest("base64").slice(0, 32)
}
