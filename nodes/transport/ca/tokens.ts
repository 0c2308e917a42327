import { createHash, randomBytes } from "node:crypto"

/**
 * Join tokens in Swarm's format: SWMTKN-1-<digest>-<secret>. The digest is the SHA-256 of the root certificate's PEM
 * text, by which the node verifies the cluster. The secret (128 bits) authorizes the node. Both are in base 36, padded
 * with zeros to 50 and 25 digits.
 */
export interface JoinToken {
  /** The digest of the root certificate, as 64 hexadecimal digits. */
  readonly digest: string
  readonly secret: string
}

const digestDigits = 50
const secretDigits = 25
const form = /^SWMTKN-1-([0-9a-z]{50})-([0-9a-z]{25})$/

/** Digest of a root certificate's PEM text: 64 hexadecimal digits. */
export const rootDigest = (CACert: string): string => createHash("sha256").update(CACert).digest("hex")

export const newSecret = (): string =>
  BigInt(`0x${randomBytes(16).toString("hex")}`)
    .toString(36)
    .padStart(secretDigits, "0")

export const makeToken = (CACert: string, secret: string): string =>
  `SWMTKN-1-${BigInt(`0x${rootDigest(CACert)}`)
    .toString(36)
    .padStart(digestDigits, "0")}-${secret}`

/** Parses a join token. Returns undefined if it is invalid. */
export function parseToken(text: string): JoinToken | undefined {
  const [, digits, secret] = form.exec(text) ?? []
  if (digits === undefined || secret === undefined) return undefined
  let digest = 0n
  for (const digit of digits) digest = digest * 36n + BigInt(Number.parseInt(digit, 36))
  // Fifty digits can exceed 256 bits, which is no valid digest.
  return digest >> 256n === 0n ? { digest: digest.toString(16).padStart(64, "0"), secret } : undefined
}
