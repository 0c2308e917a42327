import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import { CliError } from "../../../client/errors.ts"
import { ByteReader, joined } from "../../../client/shipping/tar-stream.ts"
import { limits } from "../../../core/limits.ts"
import { shownLine } from "../../../core/shown-text.ts"
import { jsonOr } from "../../../core/unexpected.ts"
import {
  type Backup,
  ChunkHeader,
  encodeHeader,
  LayersEnd,
  parseHeader,
  stateFormat,
} from "../../../nodes/node/backup/format.ts"

export type BackupPart =
  | ({ readonly type: "state" } & Backup)
  | { readonly type: "chunk"; readonly header: ChunkHeader; readonly packed: Uint8Array }
  | { readonly type: "end"; readonly header: LayersEnd }

const line_bytes_max = 2 ** 18

/** Reads a backup with one chunk in memory at a time. Throws unless it is whole. */
export async function* partsOf(name: string, source: AsyncIterable<Uint8Array>): AsyncGenerator<BackupPart> {
  const reader = new ByteReader(source)
  const damaged = new CliError(`${name} is incomplete or damaged`)
  const readUpTo = (length: number) => joined(reader.upTo(reader.position + length))
  async function read(length: number, length_max: number): Promise<Buffer> {
    const bytes = length > length_max ? undefined : await readUpTo(length)
    if (bytes?.length !== length) throw damaged
    return bytes
  }
  async function readLine(): Promise<unknown> {
    const line: Array<number> = []
    while (line.at(-1) !== 0x0a && line.length < line_bytes_max) line.push((await readUpTo(1))[0] ?? 0x0a)
    return jsonOr(Buffer.from(line).toString())
  }

  const header = Result.getOrThrowWith(
    parseHeader(await readLine()),
    ({ message }) => new CliError(`${name}: ${shownLine(message)}`),
  )
  yield { type: "state", header, snapshot: await read(header.Bytes, limits.backupBytes) }

  if (header.Format > stateFormat) {
    let line = await readLine()
    for (; Schema.is(ChunkHeader)(line); line = await readLine())
      yield { type: "chunk", header: line, packed: await read(line.Bytes, limits.packedChunkBytes) }
    if (!Schema.is(LayersEnd)(line)) throw damaged
    yield { type: "end", header: line }
  }
  // Read on to the end, because gzip and age only verify the file there.
  if ((await readUpTo(1)).length > 0) throw damaged
}

export function bytesOf(part: BackupPart): ReadonlyArray<Uint8Array> {
  if (part.type === "end") return [encodeHeader(part.header)]
  return [encodeHeader(part.header), part.type === "state" ? part.snapshot : part.packed]
}
