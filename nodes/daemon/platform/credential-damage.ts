import { createPrivateKey, sign, verify, X509Certificate } from "node:crypto"
import * as Result from "effect/Result"
import type { Identity } from "../../node/identity.ts"
import { rootName, splitCertificates } from "../../transport/ca/root-ca.ts"
import type { Credentials } from "../../transport/credentials.ts"
import { credentialsOf } from "./credentials.ts"

/** What is wrong with the stored key and certificates of a node. Undefined if they fit together, expired or not. */
export function credentialDamage(identity: Identity): string | undefined {
  const credentials = credentialsOf(identity)
  const unreadable = "its key or a certificate cannot be parsed"
  if (credentials === undefined) return identity.certificate.material.includes("-----") ? unreadable : undefined
  return Result.getOrElse(
    Result.try(() => mismatchIn(credentials)),
    () => unreadable,
  )
}

/** Whether a swarm's root is a CA of the user's that another has signed, so that its signature cannot be checked here. */
const isIntermediate = ({ subject, issuer }: X509Certificate): boolean =>
  subject !== issuer && subject !== rootName && issuer !== rootName

/** Throws if a key or certificate cannot be parsed. */
function mismatchIn({ certificate, key, trust }: Credentials): string | undefined {
  const parse = (text: string) => splitCertificates(text).map((pem) => new X509Certificate(pem))
  const own = new X509Certificate(certificate)
  const privateKey = createPrivateKey(key)
  // A private key carries a copy of its public part, so only a signature shows that the rest is whole.
  const data = Buffer.from("drydock")
  if (!own.checkPrivateKey(privateKey) || !verify("sha256", data, own.publicKey, sign("sha256", data, privateKey)))
    return "its key does not fit its certificate"

  const roots = parse(trust)
  const issuers = [...roots, ...parse(certificate).slice(1)]
  const isSigned = (one: X509Certificate): boolean => issuers.some(({ publicKey }) => one.verify(publicKey))
  if (roots.length === 0 || !roots.every((root) => isIntermediate(root) || isSigned(root)))
    return "a root certificate has a wrong signature"
  return isSigned(own) ? undefined : "its certificate has a wrong signature"
}
