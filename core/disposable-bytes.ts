// Buffers that their last user frees. One that has waited for a disk or a link is in V8's old generation, where only a
// collection of the whole heap would find it.

const disposable = new WeakSet<ArrayBufferLike>()

/** Marks bytes that have their buffer to themselves, and that only one user will get. */
export function asDisposable<Bytes extends Uint8Array>(bytes: Bytes): Bytes {
  // Node cuts smaller buffers from one that they share. That one's size is no sign: in Node 26, it exceeds this.
  if (bytes.length > Buffer.poolSize) disposable.add(bytes.buffer)
  return bytes
}

/** Frees the buffer of these bytes, if it was marked. All its views are empty afterwards, so no write may be pending. */
export function dispose({ buffer }: Uint8Array): void {
  // The memory moves to a new object, which the next collection of the young generation frees.
  if (disposable.delete(buffer)) structuredClone(buffer, { transfer: [buffer as ArrayBuffer] })
}
