import "./buffer.ts"
import { p256 } from "@noble/curves/nist.js"
import { md5, sha1 } from "@noble/hashes/legacy.js"
import { sha224, sha256, sha384, sha512 } from "@noble/hashes/sha2.js"

const algorithms = { md5, sha1, sha224, sha256, sha384, sha512 }
type State = ReturnType<typeof sha256.create> | ReturnType<typeof md5.create> | ReturnType<typeof sha512.create>

/** Hashes and keys in JavaScript, with the functions of `core/platform/crypto.ts`. */
export class Hash {
  readonly #state: State
  constructor(state: State) {
    this.#state = state
  }
  update(data: string | Uint8Array, encoding: "utf8" | "latin1" = "utf8"): this {
    this.#state.update(typeof data === "string" ? Buffer.from(data, encoding) : data)
    return this
  }
  copy(): Hash {
    return new Hash(this.#state.clone())
  }
  digest(encoding?: "hex" | "base64"): Buffer | string {
    const bytes = Buffer.from(this.#state.digest())
    return encoding ? bytes.toString(encoding) : bytes
  }
}

export const createHash = (algorithm: keyof typeof algorithms): Hash => new Hash(algorithms[algorithm].create())

/** Only P-256 is used. */
export function createECDH(_curve: "prime256v1") {
  let secret: Uint8Array = new Uint8Array()
  return {
    setPrivateKey: (key: Uint8Array) => {
      secret = key
    },
    getPublicKey: () => Buffer.from(p256.getPublicKey(secret, false)),
  }
}

export const randomBytes = (count: number): Buffer => Buffer.from(crypto.getRandomValues(new Uint8Array(count)))

const unavailable = "custom certificates cannot be used in the page"

export class X509Certificate {
  constructor() {
    throw new Error(unavailable)
  }
}

export function createPrivateKey(): never {
  throw new Error(unavailable)
}
