import { X509Certificate } from "node:crypto"
import * as Effect from "effect/Effect"
import { hours, type Instant, type Millis } from "../../../core/instant.ts"
import type { Role } from "../../../core/model/node.ts"
import { authorityName, memberName, unitOf } from "./identity.ts"
import { type RootCA, type RootKeys, rootName, splitCertificates, toPem } from "./root-ca.ts"
import { algorithm, CertificateError, exportKey, firstCertificate, importKey, newKeyPair, x509 } from "./x509.ts"

export interface IssueOptions {
  readonly root: RootCA
  /** The certificate request (PKCS #10, PEM). Only its key is used, after its signature was verified. */
  readonly csr: string
  readonly nodeId: string
  readonly role: Role
  /** The ID of the node's Raft member. Only managers have one. */
  readonly raftId?: number
  readonly clusterId: string
  /** How long the certificate is valid. Below `expiry_ms_min`, Swarm's default is used, as in swarmkit. */
  readonly expiry_ms: Millis
  readonly now: Instant
}

const expiry_ms_min = hours(1)
const expiry_ms_default = hours(24 * 90)

/**
 * Issues a certificate for a node. CN is its ID, OU its role, O the cluster; DNS names are its ID and its role, which
 * TLS verifies. During a root rotation, the cross-signed certificate of the new root is appended.
 */
export const issue = (options: IssueOptions): Effect.Effect<string, CertificateError> => attempt(() => sign(options))

/** Checks a certificate request, before a node is admitted for it. */
export const checkRequest = (csr: string): Effect.Effect<void, CertificateError> =>
  Effect.asVoid(attempt(() => requestedKey(csr)))

async function requestedKey(csr: string): Promise<x509.PublicKey> {
  const request = new x509.Pkcs10CertificateRequest(csr)
  if (!isP256(request.publicKey.algorithm)) throw new Error("certificate request: the key must be ECDSA P-256")
  if (!(await request.verify())) throw new Error("certificate request: the signature does not match the key")
  return request.publicKey
}

const attempt = <A>(act: () => Promise<A>): Effect.Effect<A, CertificateError> =>
  Effect.tryPromise({
    try: act,
    catch: (error) => new CertificateError({ message: error instanceof Error ? error.message : String(error) }),
  })

async function sign({ root, csr, nodeId, role, raftId, clusterId, expiry_ms, now }: IssueOptions): Promise<string> {
  const publicKey = await requestedKey(csr)
  const signer = root.RootRotation ?? root
  const issuer = firstCertificate(signer.CACert)
  const unit = unitOf[role]
  const names = [unit, nodeId]
  if (role === "manager") names.push(authorityName, ...(raftId === undefined ? [] : [memberName(raftId)]))
  const chain = root.RootRotation?.CrossSignedCACert ?? ""
  if (root.externalSigner) {
    const subject = { CN: nodeId, names: [{ O: clusterId, OU: unit }] }
    const signed = await root.externalSigner({ certificate_request: csr, subject, hosts: names })
    return signedBy(signer.CACert, signed) + chain
  }
  const life = expiry_ms < expiry_ms_min ? expiry_ms_default : expiry_ms
  const certificate = await x509.X509CertificateGenerator.create({
    subject: [{ O: [clusterId] }, { OU: [unit] }, { CN: [nodeId] }],
    issuer: issuer.subjectName,
    notBefore: new Date(now - backdate_ms),
    notAfter: new Date(Math.min(now + life, issuer.notAfter.getTime())),
    publicKey,
    signingKey: await importKey(signer.CAKey),
    signingAlgorithm: algorithm,
    extensions: [
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature | x509.KeyUsageFlags.keyEncipherment, true),
      new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth, x509.ExtendedKeyUsage.clientAuth]),
      new x509.BasicConstraintsExtension(false, undefined, true),
      await x509.SubjectKeyIdentifierExtension.create(publicKey),
      ...authorityKeyOf(issuer),
      new x509.SubjectAlternativeNameExtension(names.map((value) => ({ type: "dns" as const, value }))),
    ],
  })
  return toPem(certificate) + chain
}

/** Returns a certificate that an external CA has issued. Throws unless it was signed with the root's key. */
export function signedBy(CACert: string, certificate: string): string {
  const [pem = ""] = splitCertificates(certificate)
  if (new X509Certificate(pem).verify(new X509Certificate(CACert).publicKey)) return pem
  throw new Error("the external CA signs with a root that is not the swarm's")
}

const isP256 = (key: Algorithm): boolean =>
  key.name === algorithm.name && "namedCurve" in key && key.namedCurve === algorithm.namedCurve
type Algorithm = { readonly name: string }

/** How long a new root certificate is valid: 20 years, as swarmkit's RootCAExpiration. */
const rootExpiry_ms = hours(24 * 365 * 20)

/** How long before its issue a certificate becomes valid, because the clocks of nodes may be behind. */
export const backdate_ms = hours(1)

/** Creates a root certificate and its key. */
export const createRoot = (now: Instant): Effect.Effect<RootKeys> =>
  Effect.promise(async () => {
    const keys = await newKeyPair()
    const certificate = await x509.X509CertificateGenerator.createSelfSigned({
      name: rootName,
      keys,
      notBefore: new Date(now - backdate_ms),
      notAfter: new Date(now + rootExpiry_ms),
      signingAlgorithm: algorithm,
      extensions: await rootExtensions(keys.publicKey),
    })
    return { CACert: toPem(certificate), CAKey: await exportKey(keys.privateKey) }
  })

/** The ID that a certificate has for its key, if any. It is copied and never computed, because tools derive it differently. */
export const keyIdOf = (certificate: x509.X509Certificate): string | undefined =>
  certificate.getExtension(x509.SubjectKeyIdentifierExtension)?.keyId

/** The extension by which a certificate names its issuer's key. There is none if that key has no ID. */
export function authorityKeyOf(issuer: x509.X509Certificate): ReadonlyArray<x509.Extension> {
  const keyId = keyIdOf(issuer)
  return keyId === undefined ? [] : [new x509.AuthorityKeyIdentifierExtension(keyId)]
}

/** X.509 extensions of a certificate that signs others. Without `keyId`, the key gets a new ID. */
export const rootExtensions = async (publicKey: x509.PublicKeyType, keyId?: string): Promise<x509.Extension[]> => [
  new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
  new x509.BasicConstraintsExtension(true, undefined, true),
  keyId === undefined
    ? await x509.SubjectKeyIdentifierExtension.create(publicKey)
    : new x509.SubjectKeyIdentifierExtension(keyId),
]
