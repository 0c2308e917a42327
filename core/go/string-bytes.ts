/*
 * A Go string may hold any bytes. Here each byte that is not valid UTF-8 becomes a lone surrogate (U+DC80 to U+DCFF),
 * so that it survives the way through a JavaScript string.
 */

const escapeBase = 0xdc00

export function decodeBytes(bytes: Buffer): string {
  const whole = bytes.toString("utf8")
  if (Buffer.from(whole).equals(bytes)) return whole
  // Only the runs that are not ASCII need decoding.
  return bytes
    .toString("latin1")
    .replace(/[\x80-\xff]+/g, (run, at: number) => decodeRun(bytes.subarray(at, at + run.length)))
}

function decodeRun(bytes: Buffer): string {
  let text = ""
  for (let at = 0; at < bytes.length; ) {
    const first = bytes[at] ?? 0
    const length = first >= 0xf0 ? 4 : first >= 0xe0 ? 3 : first >= 0xc0 ? 2 : 1
    const sequence = bytes.subarray(at, at + length)
    const char = sequence.toString("utf8")
    const isValid = Buffer.from(char).equals(sequence)
    text += isValid ? char : String.fromCharCode(escapeBase + first)
    at += isValid ? length : 1
  }
  return text
}

export function encodeBytes(text: string): Buffer {
  // Splitting puts the escaped bytes at the odd positions.
  const parts = text.split(/([\udc80-\udcff])/u)
  return Buffer.concat(
    parts.map((part, at) => Buffer.from(at % 2 ? [part.charCodeAt(0) - escapeBase] : Buffer.from(part))),
  )
}
