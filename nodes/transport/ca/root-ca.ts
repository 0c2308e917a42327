import { X509Certificate } from "../../../core/platform/crypto.ts"
import type { ExternalSigner } from "./external-ca.ts"

/** A root certificate and its key, both PEM (PKCS #8). The key is empty if only an external CA has it. */
export interface RootKeys {
  readonly CACert: string
  readonly CAKey: string
}

/**
 * The cluster's root CA. During a rotation, `RootRotation` is the new root, which signs new certificates.
 * `CrossSignedCACert` is the new root's key signed by the present root, so that nodes which trust only the present root
 * accept the new certificates (swarmkit's api.RootCA).
 */
export interface RootCA extends RootKeys {
  readonly RootRotation?: RootKeys & { readonly CrossSignedCACert: string }
  /** An external CA that signs instead of the current signing key. */
  readonly externalSigner?: ExternalSigner
}

/** A certificate as PEM, with a final newline as in Go: the digest in join tokens includes it. */
export const toPem = (certificate: { toString(format: "pem"): string }): string => `${certificate.toString("pem")}\n`

/** The subject of the root certificates that Drydock creates, as in Swarm. */
export const rootName = "CN=swarm-ca"

const block = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g

/** All certificates in a text, each as PEM. */
export const splitCertificates = (text: string): ReadonlyArray<string> =>
  text.match(block)?.map((pem) => `${pem}\n`) ?? []

/** Compares two texts in constant time. Their lengths are not secret. */
export function sameSecret(a: string, b: string): boolean {
  let difference = a.length ^ b.length
  for (let i = 0; i < a.length; i++) difference |= a.charCodeAt(i) ^ b.charCodeAt(i % b.length)
  return difference === 0
}

/** Subject and public key of an issuer, DER in base 64. */
export interface Issuer {
  readonly CertIssuerSubject: string
  readonly CertIssuerPublicKey: string
}

/** Describes a root certificate as an issuer. Throws if it is invalid. */
export function issuerInfo(CACert: string): Issuer {
  const [signed = Buffer.alloc(0)] = elementsOf(new X509Certificate(CACert).raw)
  const fields = elementsOf(signed)
  // The fields are: version (absent in X.509 v1), serial number, algorithm, issuer, validity, subject, key.
  const subject = fields[0]?.[0] === 0xa0 ? 5 : 4
  return {
    CertIssuerSubject: fields[subject]?.toString("base64") ?? "",
    CertIssuerPublicKey: fields[subject + 1]?.toString("base64") ?? "",
  }
}

/** The elements within a DER element. */
function elementsOf(der: Buffer): ReadonlyArray<Buffer> {
  const found: Array<Buffer> = []
  let [at, end] = contentAt(der, 0)
  while (at < end) {
    const [, next] = contentAt(der, at)
    found.push(der.subarray(at, next))
    at = next
  }
  return found
}

function contentAt(der: Buffer, at: number): [start: number, end: number] {
  const length = der[at + 1] ?? 0
  if (length < 0x80) return [at + 2, at + 2 + length]
  const start = at + 2 + (length & 0x7f)
  return [start, start + der.readUIntBE(at + 2, length & 0x7f)]
}

/** TLSInfo of the Engine API: trusted roots in PEM, and the issuer. */
export interface TLSInfo extends Issuer {
  readonly TrustRoot: string
}

/** TLSInfo of a node: its trusted roots, and the one that signed its certificate. Undefined if none did. */
export async function nodeTlsInfo(certificate: string, trust: string): Promise<TLSInfo | undefined> {
  const own = new X509Certificate(certificate)
  for (const pem of [...splitCertificates(certificate).slice(1), ...splitCertificates(trust)]) {
    if (own.verify(new X509Certificate(pem).publicKey)) return { TrustRoot: trust, ...issuerInfo(pem) }
  }
  return undefined
}
