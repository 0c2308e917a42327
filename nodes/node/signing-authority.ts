import { type Cluster, defaultClusterSpec } from "../../core/model/cluster.ts"
import type { RootCa } from "../../core/model/root-ca.ts"
import { externalUrls } from "../transport/ca/custom-root.ts"

/** What a manager signs certificates with. */
export interface SigningAuthority {
  readonly root: RootCa
  /** The previous root, which is still trusted during a root rotation. */
  readonly previous?: RootCa
  /** Lifetime of certificates, in nanoseconds. */
  readonly expiry: number
  /** External CAs that sign instead of this swarm's managers. */
  readonly externalUrls: ReadonlyArray<string>
}

/**
 * The cluster's signing authority. Undefined on a node that has no cluster object, because it is not a manager or has
 * not read its log yet.
 */
export function signingAuthority(cluster: Cluster | undefined): SigningAuthority | undefined {
  if (cluster?.RootCA === undefined) return undefined
  const { RootCA, RootRotation, Spec } = cluster
  const expiry = Spec.CAConfig.NodeCertExpiry ?? defaultClusterSpec.CAConfig.NodeCertExpiry ?? 0
  const root = RootRotation?.Root ?? RootCA
  const urls = externalUrls(Spec.CAConfig, root.CACert, RootCA.CACert)
  return { root, expiry, externalUrls: urls, ...(RootRotation && { previous: RootCA }) }
}
