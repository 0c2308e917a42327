const { Transform } = require("node:stream")
const { call, nodeError, notSimulated, send, withCallback } = require("internal/system")
const { bufferOf } = require("internal/web")

const blockSizes = { md5: 64, sha1: 64, sha224: 64, sha256: 64, sha384: 128, sha512: 128 }

function algorithmOf(given) {
  const name = (given.name ?? given).toLowerCase().replace("-", "")
  if (!Object.hasOwn(blockSizes, name)) throw notSimulated(`the digest ${name}`)
  return name
}

const digestOf = (name, ...parts) => bufferOf(send(Buffer.concat(parts), "hash", name))

class KeyObject {
  type = "secret"

  constructor(bytes) {
    this.export = () => bytes
    this.symmetricKeySize = bytes.length
  }
  get [Symbol.toStringTag]() {
    return "KeyObject"
  }
}

/** RFC 2104 */
function hmacOf(name, secret) {
  const key = new Uint8Array(blockSizes[name])
  const given = secret instanceof KeyObject ? secret.export() : bufferOf(secret)
  key.set(given.length > key.length ? digestOf(name, given) : given)
  const [inner, outer] = [0x36, 0x5c].map((pad) => bufferOf(key.map((byte) => byte ^ pad)))
  return (data) => digestOf(name, outer, digestOf(name, inner, data))
}

class Hash extends Transform {
  #parts = []
  #compute

  constructor(compute) {
    super()
    this.#compute = compute
  }
  update(data, encoding) {
    this.#parts.push(typeof data === "string" ? Buffer.from(data, encoding) : Buffer.from(bufferOf(data)))
    return this
  }
  copy() {
    return new Hash(this.#compute).update(Buffer.concat(this.#parts))
  }
  digest(encoding) {
    const bytes = this.#compute(Buffer.concat(this.#parts))
    return encoding ? bytes.toString(encoding) : bytes
  }
  _transform(chunk, _, done) {
    done(void this.update(chunk))
  }
  _flush(done) {
    done(null, this.digest())
  }
}

/** RFC 8018 */
function pbkdf2Sync(password, salt, iterations, length, digest) {
  const [name, secret] = [algorithmOf(digest), bufferOf(password)]
  let key = Buffer.alloc(0)
  for (let index = 1; key.length < length; index++) {
    let last = Buffer.concat([bufferOf(salt), Buffer.from([0, 0, index >> 8, index])])
    let block
    for (let left = iterations; left > 0; left -= 32) {
      const both = send(Buffer.concat([secret, last]), "keyRounds", name, secret.length, left)
      last = both.subarray(both.length / 2)
      block = both.slice(0, last.length).map((byte, at) => byte ^ (block?.[at] ?? 0))
    }
    key = Buffer.concat([key, block])
  }
  return key.subarray(0, length)
}

/** RFC 7914 */
function scryptSync(password, salt, length, options = {}) {
  const { cost = options.N ?? 16_384, blockSize = options.r ?? 8, parallelization = options.p ?? 1 } = options
  const size = 128 * blockSize
  if (cost < 2 || (cost & (cost - 1)) !== 0)
    throw nodeError("ERR_CRYPTO_INVALID_SCRYPT_PARAMS", "Invalid scrypt params", RangeError)
  if (cost * size > 2 ** 25) throw notSimulated("scrypt with more than 32 MB")
  const blocks = pbkdf2Sync(password, salt, 1, size * parallelization, "sha256")
  for (let at = 0; at < blocks.length; at += size) blocks.set(send(blocks.subarray(at, at + size), "scrypt", cost), at)
  return pbkdf2Sync(password, blocks, 1, length, "sha256")
}

/** RFC 5869 */
function hkdfSync(digest, secret, salt, info, length) {
  const name = algorithmOf(digest)
  const expand = hmacOf(name, hmacOf(name, salt)(secret instanceof KeyObject ? secret.export() : bufferOf(secret)))
  const blocks = [Buffer.alloc(0)]
  while (blocks.at(-1).length * (blocks.length - 1) < length)
    blocks.push(expand(Buffer.concat([blocks.at(-1), bufferOf(info), Buffer.of(blocks.length)])))
  return new Uint8Array(Buffer.concat(blocks).subarray(0, length)).buffer
}

/** All randomness follows from the simulation's seed. */
function randomFillSync(array, offset = 0, length = array.byteLength - offset) {
  for (let at = 0; at < length; at += 65_536) bufferOf(array).set(call("random", length - at), offset + at)
  return array
}

const randomBytes = (length) => randomFillSync(Buffer.alloc(length))

function randomUUID() {
  const bytes = randomBytes(16)
  bytes[6] = (bytes[6] & 15) | 64
  bytes[8] = (bytes[8] & 63) | 128
  return bytes.toString("hex").replace(/(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-")
}

const createHash = (name) => new Hash(digestOf.bind(null, algorithmOf(name)))
const secrets = new WeakMap()

/** Keys are raw secrets, for HMAC and PBKDF2. */
class CryptoKey {
  type = "secret"

  get [Symbol.toStringTag]() {
    return "CryptoKey"
  }
}

const named = (algorithm) => (typeof algorithm === "string" ? { name: algorithm } : algorithm)
const subtle = {
  digest: async (name, data) => createHash(name).update(data).digest().buffer,
  async importKey(format, data, given, extractable, usages) {
    if (format !== "raw") throw notSimulated(`a key in the format ${format}`)
    const algorithm = { ...named(given), ...(given.hash && { hash: named(given.hash), length: 8 * data.byteLength }) }
    const key = Object.assign(new CryptoKey(), { extractable, algorithm, usages })
    secrets.set(key, Buffer.from(bufferOf(data)))
    return key
  },
  sign: async (_, key, data) => hmacOf(algorithmOf(key.algorithm.hash), secrets.get(key))(bufferOf(data)).buffer,
  verify: async (algorithm, key, signature, data) =>
    bufferOf(await subtle.sign(algorithm, key, data)).equals(bufferOf(signature)),
  deriveBits: async ({ name, salt, info, iterations, hash }, key, bits) =>
    name === "HKDF"
      ? hkdfSync(hash, secrets.get(key), salt, info, bits / 8)
      : new Uint8Array(pbkdf2Sync(secrets.get(key), salt, iterations, bits / 8, hash)).buffer,
}
for (const name of ["encrypt", "decrypt", "generateKey", "deriveKey", "exportKey"])
  subtle[name] = () => Promise.reject(notSimulated(`crypto.subtle.${name}`))
const webcrypto = { randomUUID, subtle, CryptoKey, getRandomValues: (array) => randomFillSync(array) }

function randomInt(...args) {
  const [first, end] = args.length > 1 ? args : [0, ...args]
  return first + Math.floor(Math.random() * (end - first))
}

module.exports = {
  ...{
    ...webcrypto,
    webcrypto,
    Hash,
    KeyObject,
    createHash,
    randomFillSync,
    pbkdf2Sync,
    pbkdf2: withCallback(pbkdf2Sync),
    constants: {},
  },
  ...{ scryptSync, scrypt: withCallback(scryptSync) },
  createCipheriv: (...args) => new (require("internal/aes"))(true, ...args),
  createDecipheriv: (...args) => new (require("internal/aes"))(false, ...args),
  getHashes: () => Object.keys(blockSizes),
  hash: (name, data, encoding = "hex") => createHash(name).update(data).digest(encoding),
  createHmac: (name, key) => new Hash(hmacOf(algorithmOf(name), key)),
  createSecretKey: (key, encoding) => new KeyObject(bufferOf(key, encoding)),
  randomBytes: (length, callback) => (callback ? withCallback(randomBytes)(length, callback) : randomBytes(length)),
  randomInt: (...args) => (typeof args.at(-1) === "function" ? withCallback(randomInt) : randomInt)(...args),
  ...{ randomFill: withCallback(randomFillSync), pseudoRandomBytes: (...args) => module.exports.randomBytes(...args) },
  ...{ hkdfSync, hkdf: withCallback(hkdfSync), Hmac: Hash, getFips: () => 0 },
  getCiphers: () => [128, 192, 256].flatMap((bits) => ["cbc", "ctr", "gcm"].map((mode) => `aes-${bits}-${mode}`)),
  timingSafeEqual(a, b) {
    if (a.byteLength !== b.byteLength)
      throw nodeError("ERR_CRYPTO_TIMING_SAFE_EQUAL_LENGTH", "Input buffers must have the same byte length", RangeError)
    return bufferOf(a).equals(bufferOf(b))
  },
}

const missing = `createSign createVerify createPrivateKey createPublicKey generateKeyPair generateKeyPairSync sign verify createECDH
  createDiffieHellman publicEncrypt publicDecrypt privateEncrypt privateDecrypt generateKey generateKeySync`
for (const name of missing.split(/\s+/))
  module.exports[name] = () => {
    throw notSimulated(`crypto.${name}`)
  }
