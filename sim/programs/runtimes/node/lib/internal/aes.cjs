// AES (FIPS 197) in the modes CBC, CTR and GCM (SP 800-38A and D).
const { Transform } = require("node:stream")
const { nodeError, notSimulated } = require("internal/system")
const { bufferOf } = require("internal/web")

const double = (byte) => ((byte << 1) ^ (byte & 128 ? 27 : 0)) & 255
const times = (a, b) => (b === 0 ? 0 : (b & 1 ? a : 0) ^ times(double(a), b >> 1))
const table = (make) => Uint8Array.from({ length: 256 }, (_, at) => make(at))
const xor = (a, b) => a.map((byte, at) => byte ^ b[at])

/** 3 generates the field, so the inverse of its nth power is its (255 - n)th. */
const powers = [1]
while (powers.length < 255) powers.push(times(powers.at(-1), 3))
const box = table((byte) => {
  const inverse = byte && powers[(255 - powers.indexOf(byte)) % 255]
  const spread = inverse ^ (inverse << 1) ^ (inverse << 2) ^ (inverse << 3) ^ (inverse << 4)
  return spread ^ (spread >> 8) ^ 0x63
})
const inverseBox = table((byte) => box.indexOf(byte))
const [mixing, unmixing] = [
  [2, 3, 1, 1],
  [14, 11, 13, 9],
].map((row) => row.map((factor) => table((byte) => times(byte, factor))))

const mixed = (state, factors) =>
  state.map((_, at) => factors.reduce((sum, products, by) => sum ^ products[state[(at & 12) + ((at + by) & 3)]], 0))

function roundKeys(key) {
  const bytes = [...key]
  for (let constant = 1; bytes.length < 4 * key.length + 112; ) {
    let word = bytes.slice(-4)
    const place = bytes.length % key.length
    if (place === 0 || (key.length === 32 && place === 16)) word = word.map((byte) => box[byte])
    if (place === 0) {
      word = [word[1] ^ constant, word[2], word[3], word[0]]
      constant = double(constant)
    }
    bytes.push(...xor(word, bytes.slice(-key.length)))
  }
  return Array.from({ length: bytes.length / 16 }, (_, at) => bytes.slice(16 * at, 16 * at + 16))
}

const encrypt = ([first, ...keys], block) =>
  keys.reduce(
    (state, key, round) => {
      const shifted = state.map((_, at) => box[state[(at * 5) & 15]])
      return xor(round < keys.length - 1 ? mixed(shifted, mixing) : shifted, key)
    },
    xor([...block], first),
  )

const decrypt = (keys, block) =>
  keys.slice(0, -1).reduceRight(
    (state, key, round) => {
      const added = xor(
        state.map((_, at) => inverseBox[state[(at * 13) & 15]]),
        key,
      )
      return round > 0 ? mixed(added, unmixing) : added
    },
    xor([...block], keys.at(-1)),
  )

const blocksOf = (data) =>
  Array.from({ length: Math.ceil(data.length / 16) }, (_, at) => data.subarray(16 * at, 16 * at + 16))
const numberOf = (block) => BigInt(`0x${Buffer.from(block).toString("hex").padEnd(32, "0")}`)
const blockOf = (number) => Buffer.from(BigInt.asUintN(128, number).toString(16).padStart(32, "0"), "hex")

function ghash(key, first, second) {
  const lengths = (BigInt(first.length * 8) << 64n) | BigInt(second.length * 8)
  return [...[first, second].flatMap(blocksOf).map(numberOf), lengths].reduce((sum, block) => {
    let [product, shifted] = [0n, key]
    for (const bit of (sum ^ block).toString(2).padStart(128, "0")) {
      if (bit === "1") product ^= shifted
      shifted = (shifted >> 1n) ^ (shifted & 1n ? 0xe1n << 120n : 0n)
    }
    return product
  }, 0n)
}

/** CBC gives all its output at the end. */
class Cipher extends Transform {
  #data = Buffer.alloc(0)
  #decoder
  #settings = { padding: true, associated: Buffer.alloc(0) }

  constructor(encrypts, name, secret, vector) {
    super()
    const [, bits, mode] = /^aes-?(128|192|256)(?:-(cbc|ctr|gcm))?$/.exec(name.toLowerCase()) ?? []
    if (!bits) throw notSimulated(`the cipher ${name}`)
    const [key, iv] = [secret.export?.() ?? bufferOf(secret), bufferOf(vector ?? "")]
    if (key.length * 8 !== Number(bits)) throw nodeError("ERR_CRYPTO_INVALID_KEYLEN", "Invalid key length", RangeError)
    if (mode === "gcm" ? iv.length === 0 : iv.length !== 16)
      throw nodeError("ERR_CRYPTO_INVALID_IV", "Invalid initialization vector", TypeError)
    Object.assign(this.#settings, { encrypts, mode: mode ?? "cbc", keys: roundKeys(key), iv: Buffer.from(iv) })
  }

  #chain(data) {
    const { encrypts, keys, iv, padding } = this.#settings
    const fill = 16 - (data.length % 16)
    if (fill < 16 && !(encrypts && padding))
      throw nodeError("ERR_OSSL_WRONG_FINAL_BLOCK_LENGTH", "wrong final block length")
    let last = iv
    const blocks = blocksOf(encrypts && padding ? Buffer.concat([data, Buffer.alloc(fill, fill)]) : data)
    const result = Buffer.from(
      blocks.flatMap((block) => {
        const next = encrypts ? encrypt(keys, xor([...block], last)) : xor(decrypt(keys, block), last)
        last = encrypts ? next : block
        return next
      }),
    )
    if (encrypts || !padding) return result
    const count = result.at(-1)
    if (!(count >= 1 && count <= 16) || result.subarray(-count).some((byte) => byte !== count))
      throw nodeError("ERR_OSSL_BAD_DECRYPT", "error:1C800064:Provider routines::bad decrypt")
    return result.subarray(0, -count)
  }

  /** The data from `start` on, with the stream of counters that begins at `first`. */
  #count(data, first, start = 0) {
    const skipped = start >> 4
    const stream = (at) => encrypt(this.#settings.keys, blockOf(first + BigInt(skipped + at)))
    const blocks = blocksOf(data.subarray(16 * skipped))
    return Buffer.from(blocks.flatMap((block, at) => xor([...block], stream(at)))).subarray(start & 15)
  }

  get #hashKey() {
    return numberOf(encrypt(this.#settings.keys, blockOf(0n)))
  }

  get #firstCounter() {
    const { mode, iv } = this.#settings
    if (mode === "ctr") return numberOf(iv)
    return (iv.length === 12 ? numberOf(iv) + 1n : ghash(this.#hashKey, Buffer.alloc(0), iv)) + 1n
  }

  #authenticate() {
    const { encrypts, associated, tag } = this.#settings
    const secret = encrypts ? this.#count(this.#data, this.#firstCounter) : this.#data
    const own = this.#count(blockOf(ghash(this.#hashKey, associated, secret)), this.#firstCounter - 1n)
    if (!encrypts && !(tag?.length >= 4 && own.subarray(0, tag.length).equals(tag)))
      throw new Error("Unsupported state or unable to authenticate data")
    this.#settings.tag = own
  }

  #decoded(bytes, encoding, method) {
    if (!encoding || encoding === "buffer") return bytes
    this.#decoder ??= new (require("node:string_decoder").StringDecoder)(encoding)
    return this.#decoder[method](bytes)
  }

  update(data, inputEncoding, encoding) {
    const { length } = this.#data
    this.#data = Buffer.concat([this.#data, bufferOf(data, inputEncoding)])
    const ready = this.#settings.mode === "cbc" ? Buffer.alloc(0) : this.#count(this.#data, this.#firstCounter, length)
    return this.#decoded(ready, encoding, "write")
  }
  final(encoding) {
    if (this.#settings.mode === "gcm") this.#authenticate()
    return this.#decoded(this.#settings.mode === "cbc" ? this.#chain(this.#data) : Buffer.alloc(0), encoding, "end")
  }
  setAutoPadding(padding = true) {
    return Object.assign(this.#settings, { padding }) && this
  }
  setAAD(data) {
    return Object.assign(this.#settings, { associated: bufferOf(data) }) && this
  }
  setAuthTag(tag, encoding) {
    return Object.assign(this.#settings, { tag: bufferOf(tag, encoding) }) && this
  }
  getAuthTag() {
    return this.#settings.tag
  }
  _transform(chunk, _, done) {
    done(null, this.update(chunk))
  }
  _flush(done) {
    try {
      this.push(this.final())
    } catch (error) {
      return done(error)
    }
    done()
  }
}

module.exports = Cipher
