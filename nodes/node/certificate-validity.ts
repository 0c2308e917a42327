import { type Instant, toRfc3339 } from "../../core/instant.ts"
import type { Identity } from "./identity.ts"
import type { Platform } from "./platform.ts"

/** Why other nodes may refuse a node's certificate. */
export interface CertificateProblem {
  readonly type: "expired" | "not yet valid"
  /** For `docker info` and the log: what is wrong, and what to do. */
  readonly message: string
}

/** The wall-clock time, by which certificates are judged. */
export const wallTime = (platform: Platform): Instant => platform.now() + (platform.clock?.().wallOffset ?? 0)

const rejoin = 'run "docker swarm leave --force" here and join again, then remove the old node with "docker node rm"'

/**
 * The problem with the node's certificate, or undefined while it is valid. `hasStore` means that a manager runs on the
 * node.
 */
export function certificateProblem(
  { certificate }: Identity,
  now: Instant,
  hasStore: boolean,
): CertificateProblem | undefined {
  if (now < certificate.issuedAt) {
    const message = `This node's certificate is not valid before ${toRfc3339(certificate.issuedAt)}. Check the clocks of this host and of the managers. If they are right, ${rejoin}.`
    return { type: "not yet valid", message }
  }
  if (now <= certificate.expiresAt) return undefined
  const expired = `This node's certificate expired at ${toRfc3339(certificate.expiresAt)}, so it cannot connect to other nodes. Check this host's clock.`
  const remedy = hasStore
    ? `A manager renews its own certificate if the root certificate is valid, and the swarm has its key or the external CA signs. The log says why that failed. If other managers work, you can also ${rejoin}.`
    : `If it is right, ${rejoin}.`
  return { type: "expired", message: `${expired} ${remedy}` }
}
