import { createCipheriv, createDecipheriv, createHash, randomBytes } from "node:crypto"
import { reportUnless } from "../../../core/unexpected.ts"

/**
 * The version of the format of a box, which is an encrypted message. A box has: version (1 byte), key ID (4 bytes),
 * nonce (12), text encrypted with AES-256-GCM, tag (16). Random nonces are safe for 2^32 boxes per key (NIST SP
 * 800-38D, 8.3). Version, key ID and `context` are authenticated, so that a box for one purpose does not open for
 * another.
 */
const version = 1
const keyId_bytes = 4
const nonce_bytes = 12
const tag_bytes = 16
const head_bytes = 1 + keyId_bytes + nonce_bytes

/** Size of a box beyond its content. */
export const box_overhead_bytes = head_bytes + tag_bytes

const key_bytes = 32

export const newDataKey = (): Uint8Array => new Uint8Array(randomBytes(key_bytes))

/** Identifies a key without revealing anything of it. */
const keyId = (key: Uint8Array): Uint8Array =>
  createHash("sha256").update("drydock key id").update(key).digest().subarray(0, keyId_bytes)

/**
 * Encrypts `content` into a box, with a key of 32 bytes. `context` names the purpose, and `open` must be given the
 * same.
 */
export function seal(key: Uint8Array, content: Uint8Array, context: string): Uint8Array {
  const nonce = randomBytes(nonce_bytes)
  const head = Buffer.concat([Buffer.of(version), keyId(key), nonce])
  const cipher = createCipheriv("aes-256-gcm", key, nonce, { authTagLength: tag_bytes })
  cipher.setAAD(authenticated(head, context))
  const text = Buffer.concat([cipher.update(content), cipher.final()])
  return Buffer.concat([head, text, cipher.getAuthTag()])
}

/** Whether the bytes begin as a box does. Gzip data never does, so plain chunks are told from encrypted ones. */
export const isBox = (bytes: Uint8Array): boolean => bytes.length >= box_overhead_bytes && bytes[0] === version

/** Decrypts a box. Returns undefined if the key or the context is wrong, or the box was changed. */
export function open(key: Uint8Array, box: Uint8Array, context: string): Uint8Array | undefined {
  if (!isBox(box) || !isFor(key, box)) return undefined
  const head = box.subarray(0, head_bytes)
  const decipher = createDecipheriv("aes-256-gcm", key, head.subarray(1 + keyId_bytes), { authTagLength: tag_bytes })
  decipher.setAAD(authenticated(head, context))
  decipher.setAuthTag(box.subarray(box.length - tag_bytes))
  try {
    return Buffer.concat([decipher.update(box.subarray(head_bytes, box.length - tag_bytes)), decipher.final()])
  } catch (error) {
    return reportUnless("cannot decrypt", error, /unable to authenticate/)
  }
}

/** Whether a box has the ID of this key. */
export const isFor = (key: Uint8Array, box: Uint8Array): boolean =>
  Buffer.compare(keyId(key), box.subarray(1, 1 + keyId_bytes)) === 0

const authenticated = (head: Uint8Array, context: string): Uint8Array =>
  Buffer.concat([head.subarray(0, 1 + keyId_bytes), Buffer.from(context)])

/** The prefix of an unlock key as Swarm prints it. It is followed by 32 bytes in base 64 without padding. */
const prefix = "SWMKEY-1-"
const form = /^SWMKEY-1-([A-Za-z0-9+/]{43})$/

export const newUnlockKey = (): string => formatUnlockKey(randomBytes(32))

const formatUnlockKey = (key: Uint8Array): string => prefix + Buffer.from(key).toString("base64").replace(/=+$/, "")

/** Parses an unlock key. Returns undefined if it is invalid. */
export function parseUnlockKey(text: string): Uint8Array | undefined {
  const digits = form.exec(text)?.[1]
  if (digits === undefined) return undefined
  const key = Buffer.from(digits, "base64")
  // The last digit has two unused bits, which must be 0.
  return formatUnlockKey(key) === text ? new Uint8Array(key) : undefined
}

/** Encryption of a storage's content. Synchronous, as it runs within a transaction. */
export interface Sealing {
  readonly seal: (plain: Uint8Array) => Uint8Array
  /** Returns undefined if the key is wrong or the box was changed. */
  readonly open: (box: Uint8Array) => Uint8Array | undefined
}

/** Encryption with a data-encryption key (32 bytes). */
export const sealingWith = (dataKey: Uint8Array): Sealing => ({
  seal: (plain) => seal(dataKey, plain, context),
  open: (box) => open(dataKey, box, context),
})

const context = "drydock storage"
