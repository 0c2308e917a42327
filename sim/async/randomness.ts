import crypto from "node:crypto"
import { refuseCalls, wrap, type Zone } from "./zone.ts"

function fill<View extends ArrayBufferView>(zone: Zone, view: View): View {
  const bytes = new Uint8Array(view.buffer, view.byteOffset, view.byteLength)
  for (let i = 0; i < bytes.length; i++) bytes[i] = zone.random.int(256)
  return view
}

/** Returns the value, or gives it to the callback if there is one. */
function deliver<A>(value: A, callback: unknown): A | undefined {
  if (typeof callback !== "function") return value
  process.nextTick(callback, null, value)
  return undefined
}

function uuid(zone: Zone): string {
  const digits = fill(zone, Buffer.alloc(15)).toString("hex")
  return digits.replace(/(.{8})(.{4})(.{3})(.{3})/, "$1-$2-4$3-8$4-")
}

/** Makes the seed decide what `Math.random` and the common random functions of `crypto` return in a zone. The others are reported. */
export function wrapRandomness(): void {
  wrap(Math, "random", ({ zone }) => zone.random.next())
  wrap(crypto, "randomBytes", ({ zone }, size: number, callback: unknown) =>
    deliver(fill(zone, Buffer.alloc(size)), callback),
  )
  wrap(crypto, "randomInt", ({ zone, original }, ...args: Array<unknown>) => {
    const bounds = args.filter((arg) => typeof arg === "number")
    const [min = 0, max = 0] = bounds.length === 1 ? [0, ...bounds] : bounds
    // Node throws its own error for a wrong range.
    if (!Number.isSafeInteger(min) || !Number.isSafeInteger(max) || min >= max) return original()
    return deliver(min + zone.random.int(max - min), args.at(-1))
  })
  wrap(crypto, "randomUUID", ({ zone }) => uuid(zone))
  if ("randomUUIDv7" in crypto) {
    wrap(crypto, "randomUUIDv7", ({ zone }) => {
      const time = zone.clock.now.toString(16).padStart(12, "0")
      return `${time.slice(0, 8)}-${time.slice(8)}-7${uuid(zone).slice(15)}`
    })
  }
  wrap(crypto.webcrypto, "randomUUID", ({ zone }) => uuid(zone))
  wrap(crypto.webcrypto, "getRandomValues", ({ zone }, view: ArrayBufferView) => fill(zone, view))

  // OpenSSL draws keys and primes itself.
  const generators = ["generateKey", "generateKeyPair", "generatePrime"].flatMap((name) => [name, `${name}Sync`])
  refuseCalls("random", "crypto", crypto, generators)
  refuseCalls("random", "crypto.subtle", crypto.webcrypto.subtle, ["generateKey"])
  refuseCalls("random", "ECDH", crypto.ECDH.prototype, ["generateKeys"])
  for (const kind of [crypto.DiffieHellman, crypto.DiffieHellmanGroup])
    refuseCalls("random", "DiffieHellman", kind.prototype, ["generateKeys"])
}
