// tsyringe, a dependency of @peculiar/x509, requires this import to come first.
import "reflect-metadata"
import { createPrivateKey, webcrypto } from "node:crypto"
import * as x509 from "@peculiar/x509"
import * as Data from "effect/Data"
import * as Effect from "effect/Effect"
import { splitCertificates } from "./root-ca.ts"

x509.cryptoProvider.set(crypto)

/** P-256 with SHA-256, as in Swarm. */
export const algorithm = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" } as const

/** The first certificate of a chain. Throws if it is missing or invalid. */
export function firstCertificate(text: string): x509.X509Certificate {
  const [first] = splitCertificates(text)
  if (first === undefined) throw new Error("no certificate")
  return new x509.X509Certificate(first)
}

/** The library, with the crypto provider set above. */
export { x509 }

/** An invalid certificate, key or request. */
export class CertificateError extends Data.TaggedError("CertificateError")<{ readonly message: string }> {}

export const newKeyPair = (): Promise<webcrypto.CryptoKeyPair> =>
  webcrypto.subtle.generateKey(algorithm, true, ["sign", "verify"])

/** Exports a key as PKCS #8 in PEM. */
export async function exportKey(key: webcrypto.CryptoKey): Promise<string> {
  const der = await webcrypto.subtle.exportKey("pkcs8", key)
  return `${x509.PemConverter.encode(der, "PRIVATE KEY")}\n`
}

const curves: Readonly<Record<string, string>> = { prime256v1: "P-256", secp384r1: "P-384", secp521r1: "P-521" }

/** Imports a PEM key. The swarm's own keys use P-256; custom root certificates may use other curves or RSA. */
export async function importKey(pem: string): Promise<webcrypto.CryptoKey> {
  const key = createPrivateKey(pem)
  const der = key.export({ type: "pkcs8", format: "der" })
  const kind =
    key.asymmetricKeyType === "rsa"
      ? { name: "RSASSA-PKCS1-v1_5", hash: algorithm.hash }
      : { ...algorithm, namedCurve: curves[key.asymmetricKeyDetails?.namedCurve ?? ""] ?? algorithm.namedCurve }
  return await webcrypto.subtle.importKey("pkcs8", der, kind, true, ["sign"])
}

export interface CertificateRequest {
  /** The certificate request (PKCS #10, PEM). */
  readonly csr: string
  /** The private key (PKCS #8, PEM). It never leaves the node. */
  readonly key: string
}

/** A new key and a certificate request for it. The signer decides what the certificate says. */
export const createRequest: Effect.Effect<CertificateRequest> = Effect.promise(async () => {
  const keys = await newKeyPair()
  const csr = await x509.Pkcs10CertificateRequestGenerator.create({ keys, signingAlgorithm: algorithm })
  return { csr: `${csr.toString("pem")}\n`, key: await exportKey(keys.privateKey) }
})
