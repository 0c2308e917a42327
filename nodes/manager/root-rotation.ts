import type { Transaction } from "../../core/store/transaction.ts"

/**
 * Finishes the rotation of the root certificate once every node reports a certificate signed by the new one. As in
 * Swarm, a node that is down delays this until it is back or removed: it would be locked out (swarmkit
 * ca/reconciler.go).
 */
export function finishRootRotation(tx: Transaction): void {
  for (const cluster of tx.all("clusters")) {
    const { RootRotation, ...rest } = cluster
    if (RootRotation === undefined) continue
    const { Root, JoinTokens } = RootRotation
    for (const { Description } of tx.all("nodes"))
      if (Description.TLSInfo?.CertIssuerPublicKey !== Root.PublicKey) return
    const { CrossSigned: _, ...root } = Root
    tx.update("clusters", { ...rest, RootCA: root, JoinTokens, RootRotationInProgress: false })
  }
}
