import { createPrivateKey, X509Certificate } from "node:crypto"
import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import { type ApiError, apiError, rpcError } from "../../../core/errors.ts"
import { hours } from "../../../core/instant.ts"
import type { JoinTokens, RootCa } from "../../../core/model/root-ca.ts"
import type { Admission } from "../../manager/controlapi/admission.ts"
import type { Secrets } from "../../manager/controlapi/request.ts"
import type { Certificate, Identity } from "../../node/identity.ts"
import type { Authority, CertificateOutcome, JoinParameters, SecretsRequest } from "../../node/platform.ts"
import type { SigningAuthority } from "../../node/signing-authority.ts"
import { newUnlockKey } from "../../transport/autolock/sealing.ts"
import { externalUrls, noCrossSigned, noExternalCa } from "../../transport/ca/custom-root.ts"
import { externalSigner, isReachable } from "../../transport/ca/external-ca.ts"
import { identityOf } from "../../transport/ca/identity.ts"
import { createRoot, issue } from "../../transport/ca/issue.ts"
import { issuerInfo, nodeTlsInfo, type RootCA, type RootKeys, splitCertificates } from "../../transport/ca/root-ca.ts"
import { beginRotation, isTrustedBy, trustBundle } from "../../transport/ca/rotation.ts"
import { makeToken, newSecret, rootDigest } from "../../transport/ca/tokens.ts"
import { datesError, tryRotation } from "../../transport/ca/trial.ts"
import { createRequest } from "../../transport/ca/x509.ts"
import type { Credentials } from "../../transport/credentials.ts"
import { credentialsOf, credentialsWith, encodeCredentials, type NodeCredentials } from "./credentials.ts"

/** Requests certificates from managers, one attempt for each call. The reply is "unreached" if no manager responds. */
export interface CertificateClient {
  readonly join: (joining: JoinParameters) => Effect.Effect<CertificateReply>
  readonly renew: (identity: Identity, credentials: Credentials) => Effect.Effect<CertificateReply>
}

export type CertificateReply =
  | { readonly type: "let in"; readonly admission: Admission; readonly credentials: Credentials }
  | { readonly type: "refused"; readonly error: ApiError }
  | { readonly type: "unreached" }

export interface AuthorityOptions {
  readonly now: () => number
  readonly asking: CertificateClient
  /** Runs slow work in the background, for as long as the node lives. */
  readonly run: (effect: Effect.Effect<void>) => void
}

/** The certificate authority of real swarms: X.509 certificates signed by the swarm's root. */
export const certificateAuthority = ({ now, asking, run }: AuthorityOptions): Authority => ({
  found: (own, done) =>
    run(
      Effect.gen(function* () {
        const root = rootCaOf(own ?? (yield* createRoot(now())))
        done(root, freshSecrets(root))
      }),
    ),
  issue: (root, admission, expiry, done) =>
    run(
      Effect.gen(function* () {
        const { csr, key } = yield* createRequest
        const { CACert } = root
        const signed = yield* sign({ root, expiry, csr, admission, now: now() })
        done(yield* certificateFor(credentialsWith({ certificate: signed, key, trust: CACert }, undefined)))
      }),
    ),
  rootError: (root) => rootError(root, now()),
  secrets: (request, done) => run(Effect.map(Effect.result(secretsFor(request, now())), done)),
  obtain: (joining, done) =>
    run(Effect.flatMap(asking.join(joining), (asked) => Effect.map(outcomeOf(asked, undefined), done))),
  renew: (identity, done) => {
    const material = credentialsOf(identity)
    if (!material) return done(undefined)
    run(Effect.flatMap(asking.renew(identity, material), (asked) => Effect.map(outcomeOf(asked, material), done)))
  },
  renewLocally: (identity, authority, done) =>
    run(Effect.map(Effect.result(signOwnCertificate(identity, authority, now())), done)),
})

function validityError(certificate: string, now: number): string | undefined {
  const { validFrom, validTo } = new X509Certificate(certificate)
  const isValid = now >= Date.parse(validFrom) && now <= Date.parse(validTo)
  return isValid ? undefined : `the root certificate is valid only from ${validFrom} to ${validTo}`
}

function rootError({ CACert, CAKey }: RootCa, now: number): string | undefined {
  const hasKey = Result.try(() => new X509Certificate(CACert).checkPrivateKey(createPrivateKey(CAKey)))
  if (Result.getOrUndefined(hasKey) === true) return validityError(CACert, now)
  return "it has no usable root certificate and key; was it made in a simulation?"
}

/** A new key and certificate for a manager, signed with the root in its own store, or by the external CA. */
const signOwnCertificate: (
  identity: Identity,
  authority: SigningAuthority,
  now: number,
) => Effect.Effect<Certificate, ApiError> = Effect.fnUntraced(function* (identity, authority, now) {
  const before = credentialsOf(identity)
  if (!before) return yield* Effect.fail(apiError(500, "this node has no key"))
  const { nodeId, role, clusterId, raftId } = identity
  const { CACert } = authority.root
  const invalid = validityError(CACert, now)
  if (invalid !== undefined) return yield* Effect.fail(apiError(500, invalid))
  const urls = authority.externalUrls
  const root: RootCA = {
    ...wireRoot(authority.root, authority.previous),
    ...(urls.length > 0 && { externalSigner: externalSigner(urls, { ...before, trust: CACert }) }),
  }
  const { csr, key } = yield* createRequest
  const member = raftId === undefined ? {} : { raftId }
  const certificate = yield* Effect.mapError(
    issue({ root, csr, nodeId, role, clusterId, ...member, expiry_ms: authority.expiry / 1e6, now }),
    ({ message }) => apiError(500, message),
  )
  const credentials = { certificate, key, trust: trustBundle(root) }
  // A store that lags behind the node's certificate may still have a root that was replaced.
  if (!(yield* Effect.promise(() => isTrustedBy(before.trust, credentials))))
    return yield* Effect.fail(apiError(500, "the root certificate in this manager's store is not the one it trusts"))
  return yield* certificateFor(credentialsWith(credentials, before))
})

interface Signing {
  readonly root: RootCa
  /** The current root, while `root` is about to replace it. */
  readonly previous?: RootCa
  /** How long the certificate is valid, in nanoseconds. */
  readonly expiry: number
  readonly csr: string
  readonly admission: Pick<Admission, "nodeId" | "role" | "clusterId" | "raftId">
  readonly now: number
}

/**
 * Signs a certificate for an admitted node. A failure here (an invalid root) is a defect, because roots are checked
 * when they are accepted.
 */
const sign = ({ root, previous, expiry, csr, admission, now }: Signing): Effect.Effect<string> => {
  const { nodeId, role, clusterId, raftId } = admission
  const wire = wireRoot(root, previous)
  const member = raftId === undefined ? {} : { raftId }
  return Effect.orDie(issue({ root: wire, csr, nodeId, role, clusterId, ...member, expiry_ms: expiry / 1e6, now }))
}

/** Root certificates in the form of the node protocol. */
export const wireRoot = (root: RootCa, previous?: RootCa): RootCA => {
  const { CACert, CAKey, CrossSigned } = root
  if (!previous || CrossSigned === undefined) return { CACert, CAKey }
  const RootRotation = { CACert, CAKey, CrossSignedCACert: CrossSigned }
  return { CACert: previous.CACert, CAKey: previous.CAKey, RootRotation }
}

const rootCaOf = ({ CACert, CAKey }: RootKeys, crossSigned?: string): RootCa => {
  const { CertIssuerSubject, CertIssuerPublicKey } = issuerInfo(CACert)
  return {
    CACert,
    CAKey,
    Digest: rootDigest(CACert),
    Subject: CertIssuerSubject,
    PublicKey: CertIssuerPublicKey,
    ...(crossSigned !== undefined && { CrossSigned: crossSigned }),
  }
}

const tokensFor = ({ CACert }: RootCa): JoinTokens => ({
  Worker: makeToken(CACert, newSecret()),
  Manager: makeToken(CACert, newSecret()),
})

const freshSecrets = (root: RootCa): Secrets => ({ tokens: tokensFor(root), unlockKey: newUnlockKey() })

/**
 * Creates the secrets for a change of the swarm's settings. Conditions and errors are those of swarmkit's
 * manager/controlapi/ca_rotation.go.
 */
const secretsFor = (
  { cluster, config, rotate, own, identity }: SecretsRequest,
  now: number,
): Effect.Effect<Secrets, ApiError> =>
  Effect.gen(function* () {
    const { RootCA: root, RootRotation } = cluster
    const member = credentialsOf(identity)
    const urlsOf = ({ CACert }: RootKeys) => externalUrls(config, CACert, root.CACert)
    const needsExternalCa = (keys: RootKeys | undefined, name: string) =>
      Effect.gen(function* () {
        if (keys?.CAKey !== "" || !member) return
        for (const url of urlsOf(keys)) if (yield* isReachable(url, { ...member, trust: keys.CACert })) return
        yield* Effect.fail(noExternalCa(name))
      })
    if (own?.CACert !== root.CACert) yield* needsExternalCa(root, "current")
    yield* own || rotate ? needsExternalCa(own, "desired") : needsExternalCa(RootRotation?.Root, "next")
    if (!rotate) return { ...freshSecrets(root), ...(own && { own }) }
    if (root.CAKey === "" && own?.CAKey === "") {
      const message = "rotating from one external CA to a different external CA is not supported"
      return yield* Effect.fail(rpcError("InvalidArgument", message))
    }
    const wrongDates = own && datesError(own.CACert, now)
    if (wrongDates) return yield* Effect.fail(rpcError("InvalidArgument", wrongDates))

    const keys = own ?? (yield* createRoot(now))
    const elsewhere = member && { externalSigner: externalSigner(urlsOf(root), { ...member, trust: root.CACert }) }
    const begun = yield* Effect.mapError(beginRotation({ ...wireRoot(root), ...elsewhere }, keys, now), () =>
      rpcError("Internal", noCrossSigned),
    )
    const urls = urlsOf(keys)
    const signer = member &&
      urls.length > 0 && { externalSigner: externalSigner(urls, { ...member, trust: keys.CACert }) }
    const { nodeId, role, clusterId } = identity
    yield* Effect.mapError(
      tryRotation({ ...begun, ...signer }, { nodeId, role, clusterId, expiry_ms: hours(1), now }, member),
      ({ message }) => rpcError("InvalidArgument", message),
    )

    const coming = rootCaOf(keys, begun.RootRotation?.CrossSignedCACert)
    return { ...freshSecrets(root), rotation: { Root: coming, JoinTokens: tokensFor(coming) } }
  })

const outcomeOf = (asked: CertificateReply, before: NodeCredentials | undefined): Effect.Effect<CertificateOutcome> =>
  Effect.gen(function* () {
    if (asked.type === "unreached") return undefined
    if (asked.type === "refused") return Result.fail(asked.error)
    const certificate = yield* certificateFor(credentialsWith(asked.credentials, before))
    return Result.succeed({ admission: asked.admission, certificate })
  })

/** Describes a certificate in the form that the node uses. */
const certificateFor = (material: NodeCredentials): Effect.Effect<Certificate> =>
  Effect.gen(function* () {
    const { certificate, trust } = material
    const issued = identityOf(certificate)
    const tls = yield* Effect.promise(() => nodeTlsInfo(certificate, trust))
    if (!issued || !tls) return yield* Effect.die(new Error("a certificate that no root of the cluster signed"))
    const signer = splitCertificates(trust).find(
      (root) => issuerInfo(root).CertIssuerPublicKey === tls.CertIssuerPublicKey,
    )
    return {
      tls,
      digest: rootDigest(signer ?? trust),
      ...(splitCertificates(trust).length > 1 && { transitional: true }),
      issuedAt: issued.notBefore,
      expiresAt: issued.notAfter,
      material: encodeCredentials(material),
    }
  })
