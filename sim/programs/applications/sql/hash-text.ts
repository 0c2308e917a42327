const rotate = (word: number, bits: number): number => (word << bits) | (word >>> (32 - bits))

/** PostgreSQL's `hashtext`, which turns names into the keys of advisory locks: Bob Jenkins's lookup3, little-endian. */
export function hashText(bytes: string): number {
  const wordAt = (at: number): number =>
    [0, 1, 2, 3].reduce((word, i) => word | (bytes.charCodeAt(at + i) << (8 * i)), 0)
  let a = (0x9e3779b9 + bytes.length + 3923095) | 0
  let [b, c] = [a, a]

  let at = 0
  for (; at + 12 <= bytes.length; at += 12) {
    a += wordAt(at)
    b += wordAt(at + 4)
    c += wordAt(at + 8)
    for (const bits of [4, 6, 8, 16, 19, 4]) [a, b, c] = [b, (c + b) | 0, (a - c) ^ rotate(c, bits)]
  }

  // The rest leaves out the lowest byte of c. The last of the rounds leaves the result in b.
  a += wordAt(at)
  b += wordAt(at + 4)
  c += wordAt(at + 8) << 8
  for (const bits of [14, 11, 25, 16, 4, 14, 24]) [a, b, c] = [b, ((c ^ b) - rotate(b, bits)) | 0, a]
  return b
}
