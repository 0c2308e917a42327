import * as Result from "effect/Result"
import { type Answer, type ApiError, refuseRpc, rpcError } from "../../../core/errors.ts"
import type { ClusterSpec } from "../../../core/model/cluster.ts"
import { createPrivateKey, type KeyObject, X509Certificate } from "../../../core/platform/crypto.ts"
import { type RootKeys, splitCertificates } from "./root-ca.ts"

const wrong = (message: string) => refuseRpc("InvalidArgument", message)

/** Whether `importKey` (x509.ts) can use this key for signing. */
const canSign = ({ asymmetricKeyType, asymmetricKeyDetails }: KeyObject): boolean =>
  asymmetricKeyType === "rsa" ||
  ["prime256v1", "secp384r1", "secp521r1"].includes(asymmetricKeyDetails?.namedCurve ?? "")

/**
 * The error for a root that no reachable external CA has. `root` is "current", "next" (of a rotation in progress) or
 * "desired".
 */
export const noExternalCa = (root: string): ApiError =>
  rpcError(
    "InvalidArgument",
    `there must be at least one valid, reachable external CA corresponding to the ${root} CA certificate`,
  )

/**
 * The URLs of the external CAs in a cluster's spec that sign for the root `CACert`. An external CA that names no root
 * signs for the root `present`.
 */
export const externalUrls = (
  { ExternalCAs = [] }: ClusterSpec["CAConfig"],
  CACert: string,
  present: string,
): ReadonlyArray<string> =>
  ExternalCAs.flatMap((external) =>
    (splitCertificates(external.CACert)[0] ?? present) === CACert ? [external.URL] : [],
  )

/**
 * The custom root certificate and key in a cluster's spec, or undefined if it has none. The key is "" if only an
 * external CA has it. Errors are Swarm's.
 */
export function customRoot(config: ClusterSpec["CAConfig"]): Answer<RootKeys | undefined> {
  const { SigningCACert = "", SigningCAKey = "" } = config
  const [CACert, ...others] = splitCertificates(SigningCACert)
  if (CACert === undefined && SigningCAKey !== "")
    return wrong("if a signing CA key is provided, the signing CA cert must also be provided")
  if (CACert === undefined) return Result.succeed(undefined)
  if (others.length > 0) return wrong("the desired CA certificate cannot contain multiple certificates")
  const certificate = Result.try(() => new X509Certificate(CACert))
  if (Result.isFailure(certificate)) {
    return wrong('invalid root certificates: {"code":1003,"message":"Failed to parse certificate"}')
  }
  if (SigningCAKey === "" && externalUrls(config, CACert, "").length === 0) return Result.fail(noExternalCa("desired"))
  const key = SigningCAKey === "" ? Result.succeed("") : parseKey(SigningCAKey, certificate.success)
  if (Result.isSuccess(key) && !certificate.success.ca) return refuseRpc("Internal", noCrossSigned)
  return Result.map(key, (CAKey) => ({ CACert, CAKey }))
}

export const noCrossSigned = "unable to generate a cross-signed certificate for root rotation"

/** Parses a private key, checks that it belongs to the certificate, and returns it as PKCS #8. */
function parseKey(pem: string, certificate: X509Certificate): Answer<string> {
  const key = Result.try(() => createPrivateKey(pem))
  if (Result.isFailure(key) || !canSign(key.success)) {
    return wrong('malformed private key: {"code":2002,"message":"Failed to decode private key"}')
  }
  if (!certificate.checkPrivateKey(key.success)) return wrong("certificate key mismatch")
  return Result.succeed(String(key.success.export({ type: "pkcs8", format: "pem" })))
}
