import { X509Certificate } from "node:crypto"
import * as Effect from "effect/Effect"
import type { Instant } from "../../../core/instant.ts"
import type { ExternalSigner } from "./external-ca.ts"
import { authorityKeyOf, backdate_ms, keyIdOf, rootExtensions, signedBy } from "./issue.ts"
import { type RootCA, type RootKeys, splitCertificates, toPem } from "./root-ca.ts"
import { algorithm, CertificateError, firstCertificate, importKey, x509 } from "./x509.ts"

/**
 * Starts a root rotation: from now on, `coming` signs certificates, cross-signed by the present root (by its external
 * signer, if the root has no key). Replaces a rotation in progress.
 */
export const beginRotation = (root: RootCA, coming: RootKeys, now: Instant): Effect.Effect<RootCA, CertificateError> =>
  Effect.tryPromise({
    try: async () => ({
      CACert: root.CACert,
      CAKey: root.CAKey,
      RootRotation: { ...coming, CrossSignedCACert: await crossSign(root, coming, now) },
    }),
    catch: (error) => new CertificateError({ message: error instanceof Error ? error.message : String(error) }),
  })

async function crossSign(root: RootCA, coming: RootKeys, now: Instant): Promise<string> {
  if (root.CAKey === "" && root.externalSigner) return crossSignElsewhere(root.CACert, coming, root.externalSigner)
  const present = firstCertificate(root.CACert)
  const next = firstCertificate(coming.CACert)
  const { publicKey, notAfter, subjectName } = next
  const certificate = await x509.X509CertificateGenerator.create({
    subject: subjectName,
    issuer: present.subjectName,
    notBefore: new Date(now - backdate_ms),
    notAfter: new Date(Math.min(present.notAfter.getTime(), notAfter.getTime())),
    publicKey,
    signingKey: await importKey(root.CAKey),
    signingAlgorithm: algorithm,
    extensions: [...(await rootExtensions(publicKey, keyIdOf(next))), ...authorityKeyOf(present)],
  })
  return toPem(certificate)
}

/**
 * Has the new root cross-signed by an external CA, which must have a profile "CA" that signs certificates of
 * authorities.
 */
async function crossSignElsewhere(CACert: string, coming: RootKeys, sign: ExternalSigner): Promise<string> {
  const { publicKey, subject: name } = firstCertificate(coming.CACert)
  const keys = { publicKey: await publicKey.export(), privateKey: await importKey(coming.CAKey) }
  const csr = await x509.Pkcs10CertificateRequestGenerator.create({ name, keys, signingAlgorithm: algorithm })
  const { type: id, critical, value } = new x509.BasicConstraintsExtension(true, undefined, true)
  const signed = await sign({
    certificate_request: `${csr.toString("pem")}\n`,
    profile: "CA",
    extensions: [{ id, critical, value: Buffer.from(value).toString("hex") }],
  })
  const certificate = signedBy(CACert, signed)
  if (new X509Certificate(certificate).ca) return certificate
  throw new Error("the external CA does not sign CA certificates")
}

/**
 * Whether a node that trusts the roots `believed` may accept this certificate and the new roots `trust`. Each new root
 * must be in `believed`, or be cross-signed by such a root, and one of all those must have signed the certificate. So
 * nobody without a root's key can give a node another CA.
 */
export async function isTrustedBy(
  believed: string,
  { certificate, trust }: { readonly certificate: string; readonly trust: string },
): Promise<boolean> {
  const known = new Map(splitCertificates(believed).map((pem) => keyOf(new X509Certificate(pem))))
  const isByKnown = (signed: X509Certificate) => [...known.values()].some((key) => signed.verify(key))
  for (const pem of splitCertificates(certificate).slice(1)) {
    const cross = new X509Certificate(pem)
    // Only a CA certificate adds trust, because ordinary node certificates are signed by the root too.
    if (cross.ca && isByKnown(cross)) known.set(...keyOf(cross))
  }
  const roots = splitCertificates(trust).map((pem) => keyOf(new X509Certificate(pem)))
  return roots.length > 0 && roots.every(([key]) => known.has(key)) && isByKnown(new X509Certificate(certificate))
}

const keyOf = ({ publicKey }: X509Certificate) =>
  [publicKey.export({ type: "spki", format: "der" }).toString("base64"), publicKey] as const

/** The roots that nodes must trust: the present one and, during a rotation, the new one. */
export const trustBundle = ({ CACert, RootRotation }: RootCA): string => CACert + (RootRotation?.CACert ?? "")
