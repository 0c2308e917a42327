import type { Random } from "./random.ts"

const digits = "0123456789abcdefghijklmnopqrstuvwxyz"

/** Length of a cluster object's ID. */
export const idLength = 25

/** A new ID in Swarm's format: 25 characters of base 36, about 128 bits. */
export function newId(random: Random): string {
  // The first digit is below "g", as that of a 128-bit number is.
  const codes = [digits.charCodeAt(random.int(16))]
  while (codes.length < idLength) codes.push(digits.charCodeAt(random.int(36)))
  // Build the string at once: V8 would keep a concatenated one as a tree of its parts.
  return String.fromCharCode(...codes)
}

/** A new ID of a container, image or local network: 64 hexadecimal digits. */
export function newHexId(random: Random): string {
  const codes: Array<number> = []
  while (codes.length < 64) {
    const word = random.uint32()
    for (let shift = 28; shift >= 0; shift -= 4) codes.push(digits.charCodeAt((word >>> shift) & 15))
  }
  return String.fromCharCode(...codes)
}
