import { pipeline } from "node:stream"
import { createGunzip } from "node:zlib"
import { CliError } from "../../../client/errors.ts"
import { ByteReader, type Bytes, joined, prepended } from "../../../client/shipping/tar-stream.ts"
import { hasRightChecksum } from "../../../core/tar/tar-header.ts"
import { block } from "../../../core/tar/tar-reader.ts"
import { messageOf } from "../../../core/thrown.ts"

const gzipMagic = "1f8b08"

const refusal = (reason: string): CliError => new CliError(`nothing was imported from the archive, because ${reason}`)

/**
 * The tar archive in a stream, which may be compressed with gzip. Throws CliError at the first block of anything else:
 * the manager checks all of an archive, but responds only after the upload.
 */
export async function openTar(source: Bytes): Promise<Bytes> {
  const given = await peek(source)
  const isCompressed = given.first.toString("hex").startsWith(gzipMagic)
  const { first, all } = isCompressed ? await peek(decompress(given.all)) : given

  if (first.length === block && hasRightChecksum(first)) return all
  throw refusal("it is not a tar archive. If it is compressed with anything but gzip, decompress it first")
}

async function peek(source: Bytes): Promise<{ readonly first: Buffer; readonly all: AsyncIterable<Uint8Array> }> {
  const reader = new ByteReader(source)
  const first = await joined(reader.upTo(block))
  return { first, all: prepended(first, reader.upTo(Number.POSITIVE_INFINITY)) }
}

/** Decompresses an archive. An error aborts the upload, so the manager discards what it has. */
async function* decompress(source: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let lengthWithoutPadding = 0
  async function* measured(): AsyncGenerator<Uint8Array> {
    let position = 0
    for await (const bytes of source) {
      const last = bytes.findLastIndex((byte) => byte !== 0)
      if (last >= 0) lengthWithoutPadding = position + last + 1
      position += bytes.length
      yield bytes
    }
  }

  const reader = new ByteReader(measured())
  const gunzip = createGunzip({ chunkSize: 2 ** 17 })
  try {
    yield* pipeline(reader.upTo(Number.POSITIVE_INFINITY), gunzip, () => {})
    await reader.skipTo(Number.POSITIVE_INFINITY)
  } catch (error) {
    throw refusal(`it cannot be decompressed: ${messageOf(error)}`)
  }

  // Gunzip stops without an error at the zeros with which a Mac's tar pads its output, even if another archive follows.
  if (gunzip.bytesWritten < lengthWithoutPadding) throw refusal("it is damaged: there is data after its end")
}
