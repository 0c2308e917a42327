import { createHash } from "../../../core/platform/crypto.ts"

export const hashNames = ["md5", "sha1", "sha224", "sha256", "sha384", "sha512"] as const
export type HashName = (typeof hashNames)[number]

export const hash = (name: HashName, ...parts: ReadonlyArray<Uint8Array>): Buffer =>
  parts.reduce((state, part) => state.update(part), createHash(name)).digest()

/** RFC 2104, for one key. */
export function hmac(name: HashName, secret: Uint8Array): (data: Uint8Array) => Buffer {
  const key = new Uint8Array(name === "sha384" || name === "sha512" ? 128 : 64)
  key.set(secret.length > key.length ? hash(name, secret) : secret)
  const [inner, outer] = [key.map((byte) => byte ^ 0x36), key.map((byte) => byte ^ 0x5c)]
  return (data) => hash(name, outer, hash(name, inner, data))
}

/** Rounds of PBKDF2 (RFC 8018) from `first` on: the exclusive or of their results, and then the last of them. */
export function keyRounds(name: HashName, password: Uint8Array, first: Uint8Array, rounds: number): Buffer {
  const sign = hmac(name, password)
  let last = sign(first)
  const sum = Uint8Array.from(last)
  for (let round = 1; round < rounds; round++) {
    last = sign(last)
    for (let at = 0; at < sum.length; at++) sum[at] = (sum[at] ?? 0) ^ (last[at] ?? 0)
  }
  return Buffer.concat([sum, last])
}
