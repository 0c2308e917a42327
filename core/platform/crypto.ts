import crypto from "node:crypto"

/** Hashes, keys and certificates, as Node has them. The web page computes them in JavaScript. */
export {
  createECDH,
  createHash,
  createPrivateKey,
  type Hash,
  type KeyObject,
  X509Certificate,
} from "node:crypto"

/** Node's randomBytes, looked up at each call: `drydock/sim/async` seeds it, and jest does not update named imports. */
export const randomBytes = (size: number): Buffer => crypto.randomBytes(size)
