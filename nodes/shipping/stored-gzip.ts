const header_bytes = 10
const blockHeader_bytes = 5
const trailer_bytes = 8

/**
 * The content of a gzip file that has only stored blocks (RFC 1951, section 3.2.4), as views of the file. Undefined for
 * any other file. The checksum is not checked: the caller checks a hash of the content.
 */
export function storedBlocks(packed: Uint8Array): ReadonlyArray<Uint8Array> | undefined {
  const file = new DataView(packed.buffer, packed.byteOffset, packed.length)
  const end = packed.length - trailer_bytes
  if (end < header_bytes || file.getUint32(0) !== 0x1f8b0800) return undefined
  const blocks: Array<Uint8Array> = []
  for (let at = header_bytes; at + blockHeader_bytes <= end; ) {
    const kind = file.getUint8(at)
    const length = file.getUint16(at + 1, true)
    if (kind > 1 || (length ^ file.getUint16(at + 3, true)) !== 0xffff) return undefined
    at += blockHeader_bytes + length
    blocks.push(packed.subarray(at - length, at))
    if (kind === 1) return at === end ? blocks : undefined
  }
  return undefined
}
