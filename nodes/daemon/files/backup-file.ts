import { pipeline, Readable, type Transform } from "node:stream"
import { ReadableStream } from "node:stream/web"
import { createGzip } from "node:zlib"
import { Encrypter } from "age-encryption"

/*
 * A backup file is the backup, compressed with gzip and, unless the user says otherwise, encrypted with a passphrase in
 * the age format. `age --decrypt FILE | gunzip` opens it without Drydock.
 */

export interface Passphrase {
  readonly text: string
  /** Whether it is a random key, which needs no slow hashing to resist guessing. */
  readonly isRandom: boolean
}

export type Bytes = AsyncIterable<Uint8Array>

/** Pipes bytes through a transform. An error of the source reaches the reader of the result. */
export const through = (source: Bytes, transform: Transform): Bytes =>
  pipeline(Readable.from(source, { objectMode: false }), transform, () => {})

export async function* packBackup(backup: Bytes, passphrase: Passphrase | undefined): Bytes {
  // Layers are compressed already.
  const compressed = through(backup, createGzip({ level: 1, chunkSize: 2 ** 16 }))
  if (passphrase === undefined) return yield* compressed
  const encrypter = new Encrypter()
  encrypter.setPassphrase(passphrase.text)
  if (passphrase.isRandom) encrypter.setScryptWorkFactor(10)
  yield* await encrypter.encrypt(webStream(compressed))
}

/**
 * Converts chunks to a web stream. The cast is needed because the web page's type check reads this file too, and there
 * the global class has the DOM's type.
 */
export function webStream(chunks: AsyncIterable<Uint8Array>): globalThis.ReadableStream<Uint8Array> {
  return ReadableStream.from(chunks) as globalThis.ReadableStream<Uint8Array>
}
