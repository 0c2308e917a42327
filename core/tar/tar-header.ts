/* The fields of one header of a tar archive. Texts are bytes, as latin1. */

export function headerText(header: Buffer, offset: number, length: number): string {
  let end = offset
  while (end < offset + length && header[end] !== 0) end++
  return header.toString("latin1", offset, end)
}

/** Reads a numeric field, or returns NaN if it holds no number. */
export function headerNumber(header: Buffer, offset: number, length: number): number {
  // GNU tar uses base 256 for numbers that do not fit in octal. Negative times are read as 1970.
  if (header[offset] === 0xff) return offset === 136 ? 0 : Number.NaN
  if (header[offset] === 0x80)
    return header.subarray(offset + 1, offset + length).reduce((sum, byte) => sum * 256 + byte, 0)
  const digits = headerText(header, offset, length).trim()
  return /^[0-7]*$/.test(digits) ? Number.parseInt(digits || "0", 8) : Number.NaN
}

export function headerPath(header: Buffer): string {
  // Only POSIX headers have a path prefix. GNU tar's magic ends in a space, and it keeps times in that field.
  const above = headerText(header, 257, 6) === "ustar" ? headerText(header, 345, 155) : ""
  return `${above && `${above}/`}${headerText(header, 0, 100)}`
}

/**
 * Whether the header's checksum is the sum of its bytes, with spaces for the checksum itself. Old programs summed them
 * as signed.
 */
export function hasRightChecksum(header: Buffer): boolean {
  let unsigned = 0
  let high = 0
  for (let offset = 0; offset < header.length; offset++) {
    const byte = offset >= 148 && offset < 156 ? 0x20 : (header[offset] ?? 0)
    unsigned += byte
    if (byte > 127) high++
  }
  return [unsigned, unsigned - 256 * high].includes(headerNumber(header, 148, 8))
}
