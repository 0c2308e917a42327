import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import { parse } from "yaml"
import { CliError } from "../../client/errors.ts"
import type { SnapshotObjects } from "../../client/migrate/from-snapshot.ts"
import { readSnapshot } from "../../rehearsal/snapshot/snapshot.ts"
import { SnapshotFiles } from "../system/snapshot.ts"

/** Whether a text is a snapshot. No compose file has the key `nodes`. */
export const isSnapshot = (text: string): boolean => /^nodes:/m.test(text)

export function parseSnapshot(text: string): SnapshotObjects {
  const snapshot = Result.getOrThrowWith(
    readSnapshot(text),
    (reason) => new CliError(`this is not a snapshot: ${reason}`),
  )
  const { files } = Result.getOrThrowWith(
    Schema.decodeUnknownResult(SnapshotFiles)(parse(text)),
    (error) => new CliError(`this is not a snapshot: ${error}`),
  )
  return { ...snapshot, ...(files && { files }) }
}
