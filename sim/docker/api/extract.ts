import * as Effect from "effect/Effect"
import type { Entry } from "../../../core/files/entry.ts"
import { piece_bytes, piecesOf } from "../../../core/files/pieces.ts"
import { type ArchiveEntry, pack } from "../../../core/tar/tar.ts"
import { block, type Member } from "../../../core/tar/tar-reader.ts"
import { fromAnswer } from "../../../nodes/api/http/route.ts"
import type { LocalEngine } from "./local-engine.ts"

interface Part {
  readonly entries: ReadonlyArray<ArchiveEntry>
  readonly appends?: true
}

/** The cost of writing a file, as the number of bytes that take as long to copy. */
const entry_bytes = 2 * block

/** Divides an archive into parts: small files together, and large ones in pieces. */
function* partsOf(members: Iterable<Member>): Generator<Part> {
  const entries: Array<ArchiveEntry> = []
  let length = 0
  for (const { path, head, bytes } of members) {
    const entryOf = (data: Buffer): Entry => (head.type === "file" ? { ...head, data: data.toString("latin1") } : head)
    entries.push([path, entryOf(bytes.subarray(0, piece_bytes))])
    length += entry_bytes + bytes.length
    if (length < piece_bytes) continue
    yield { entries: entries.splice(0) }
    length = 0
    for (const piece of piecesOf(bytes.subarray(piece_bytes)))
      yield { entries: [[path, entryOf(piece)]], appends: true }
  }
  if (entries.length > 0) yield { entries }
}

/** Unpacks the members of an archive into a folder of a container, a part in each turn. Errors: 500 when it is full. */
export const extractInto = Effect.fnUntraced(function* (
  engine: LocalEngine,
  containerId: string,
  path: string,
  members: Iterable<Member>,
) {
  for (const { entries, ...part } of partsOf(members)) {
    const archive = pack(entries).toString("base64")
    yield* fromAnswer(yield* engine.request({ op: "extract", containerId, path, archive, ...part }))
    yield* Effect.yieldNow
  }
})
