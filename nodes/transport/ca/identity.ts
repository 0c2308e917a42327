import { X509Certificate } from "node:crypto"
import type { TLSSocket } from "node:tls"
import type { Role } from "../../../core/model/node.ts"
import { reportUnless } from "../../../core/unexpected.ts"
import type { Identity } from "../credentials.ts"
import { splitCertificates } from "./root-ca.ts"

/**
 * The identity in a node's certificate (the first of a chain), or undefined if it is not a node's certificate. Does not
 * verify who signed it.
 */
export function identityOf(certificate: string): Identity | undefined {
  const [pem] = splitCertificates(certificate)
  if (pem === undefined) return undefined
  try {
    const { subject, subjectAltName, validFrom, validTo } = new X509Certificate(pem)
    return identityFrom(attributes(subject), subjectAltName, validFrom, validTo)
  } catch (error) {
    reportUnless("cannot read a certificate", error, "ERR_OSSL")
    return undefined
  }
}

/** Subject of a certificate, as in Node's TLS module. Repeated attributes are arrays, which are invalid here. */
export interface Subject {
  readonly CN?: unknown
  readonly O?: unknown
  readonly OU?: unknown
}

function identityFrom(
  { CN, O, OU }: Subject,
  names: string | undefined,
  validFrom: string,
  validTo: string,
): Identity | undefined {
  const role = roleOf(OU)
  const notBefore = Date.parse(validFrom)
  const notAfter = Date.parse(validTo)
  if (role === undefined || !isId(CN) || !isId(O) || !(notBefore <= notAfter)) return undefined
  const member = role === "manager" ? memberIn(names) : undefined
  return { id: CN, role, clusterId: O, notBefore, notAfter, ...(member !== undefined && { member }) }
}

/**
 * Whether a value is a valid node or cluster ID. Only letters, digits and hyphens are allowed, so that an ID is safe in
 * logs and names.
 */
const isId = (value: unknown): value is string =>
  typeof value === "string" && /^[a-zA-Z0-9][a-zA-Z0-9-]{0,62}$/.test(value)

/** Parses a subject, which Node writes as lines "KEY=value" with escaped newlines. */
function attributes(subject: string): Subject {
  const found: Record<string, string | string[]> = {}
  for (const line of subject.split("\n")) {
    const at = line.indexOf("=")
    const key = line.slice(0, at)
    const value = line.slice(at + 1)
    found[key] = found[key] === undefined ? value : [value].concat(found[key])
  }
  return found
}

/** Roles in certificates, as organizational unit and DNS name (swarmkit ca/config.go). */
export const unitOf = { manager: "swarm-manager", worker: "swarm-worker" } as const satisfies Record<Role, string>

export function roleOf(unit: unknown): Role | undefined {
  if (unit === unitOf.manager) return "manager"
  return unit === unitOf.worker ? "worker" : undefined
}

/** An additional DNS name in managers' certificates. Nodes verify it when they request a certificate. */
export const authorityName = "swarm-ca"

/** DNS name for a manager's Raft member. */
export const memberName = (member: number): string => `member-${member}`

/** The Raft member in a certificate's alternative names, as Node writes them: "DNS:a, DNS:b". */
function memberIn(names: string | undefined): number | undefined {
  const digits = /(?:^|, )DNS:member-([1-9]\d{0,14})(?:,|$)/.exec(names ?? "")?.[1]
  return digits === undefined ? undefined : Number(digits)
}

/**
 * The peer's identity on a TLS connection, or undefined if it showed no valid node certificate of a trusted root.
 * Resumed sessions are not accepted, as the certificate may have expired or been revoked since.
 */
export function peerIdentity(socket: TLSSocket): Identity | undefined {
  if (!socket.authorized || socket.isSessionReused()) return undefined
  const { subject, subjectaltname, valid_from, valid_to } = socket.getPeerCertificate()
  if (subject === undefined) return undefined
  return identityFrom(subject, subjectaltname, valid_from, valid_to)
}
