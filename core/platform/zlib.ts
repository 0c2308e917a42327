import { pipeline } from "node:stream"
import { createGunzip } from "node:zlib"

/** Node's gzip functions. The web page has versions in JavaScript. */
export { gunzipSync, gzipSync } from "node:zlib"

/** Decompresses a stream no faster than the result is read. */
export async function* gunzipStream(source: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  // An error destroys the last stream, and so reaches the reader.
  yield* pipeline(source, createGunzip({ chunkSize: 2 ** 17 }), () => {})
}
