import { webcrypto } from "node:crypto"
import { rootExtensions } from "../../../nodes/transport/ca/issue.ts"
import { type RootKeys, toPem } from "../../../nodes/transport/ca/root-ca.ts"
import { exportKey, x509 } from "../../../nodes/transport/ca/x509.ts"

const algorithms = {
  "P-256": { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" },
  "P-384": { name: "ECDSA", namedCurve: "P-384", hash: "SHA-384" },
  RSA: {
    name: "RSASSA-PKCS1-v1_5",
    modulusLength: 2048,
    publicExponent: new Uint8Array([1, 0, 1]),
    hash: "SHA-256",
  },
} as const

export type KeyKind = keyof typeof algorithms

/** A CA that another has signed, as a company's PKI hands one out. */
export async function makeIntermediate(name: string): Promise<RootKeys> {
  const signingAlgorithm = algorithms["P-256"]
  const newKeys = () => webcrypto.subtle.generateKey(signingAlgorithm, true, ["sign", "verify"])
  const [keys, above] = [await newKeys(), await newKeys()]
  const certificate = await x509.X509CertificateGenerator.create({
    subject: `CN=${name}`,
    issuer: "CN=company",
    publicKey: keys.publicKey,
    signingKey: above.privateKey,
    notBefore: new Date("2020-01-01"),
    notAfter: new Date("2049-01-01"),
    signingAlgorithm,
    extensions: await rootExtensions(keys.publicKey),
  })
  return { CACert: toPem(certificate), CAKey: await exportKey(keys.privateKey) }
}

/** A root certificate that somebody has made elsewhere. */
export async function makeOwnRoot(kind: KeyKind, name: string, { ca = true } = {}): Promise<RootKeys> {
  const keys = await webcrypto.subtle.generateKey(algorithms[kind], true, ["sign", "verify"])
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    name: `CN=${name}`,
    keys,
    notBefore: new Date("2020-01-01"),
    notAfter: new Date("2049-01-01"),
    signingAlgorithm: algorithms[kind],
    extensions: ca ? await rootExtensions(keys.publicKey) : [],
  })
  return { CACert: toPem(certificate), CAKey: await exportKey(keys.privateKey) }
}
