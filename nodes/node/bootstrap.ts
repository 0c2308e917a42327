import { newId } from "../../core/id.ts"
import type { ClusterSpec } from "../../core/model/cluster.ts"
import { type BootstrapOptions, foundedWith } from "../manager/initial-members.ts"
import type { RootKeys } from "../transport/ca/root-ca.ts"
import type { Addresses } from "./addresses.ts"
import type { Identity } from "./identity.ts"
import type { Platform } from "./platform.ts"
import type { Addressing, InitRequest } from "./requests.ts"

export interface NewSwarm extends Addresses, Addressing, Pick<InitRequest, "availability"> {
  readonly spec: ClusterSpec
  /** The root certificate that the swarm is to have. If undefined, the swarm creates its own. */
  readonly ownRoot: RootKeys | undefined
}

/**
 * Creates a new swarm with this host as its only node. Calls back with the host's identity, and with the unlock key if
 * the swarm is locked.
 */
export function bootstrapSwarm(
  { authority, random, policy }: Platform,
  { addr, advertiseAddr, listenAddr, dataPathAddr, natAddr, spec, availability, ownRoot, ...addressing }: NewSwarm,
  done: (identity: Identity, unlockKey: string | undefined) => void,
): void {
  const nodeId = newId(random)
  const managers = [{ nodeId, addr: advertiseAddr }]
  const admission = { nodeId, role: "manager" as const, clusterId: newId(random), raftId: 1, managers }
  authority.found(ownRoot, (root, { tokens, unlockKey }) => {
    const isLocked = spec.EncryptionConfig.AutoLockManagers === true
    const founding: BootstrapOptions = {
      clusterId: admission.clusterId,
      spec,
      root,
      tokens,
      ...addressing,
      ...(isLocked && { unlockKey }),
      ...foundedWith(policy),
      nodes: [
        {
          nodeId,
          role: admission.role,
          raftId: admission.raftId,
          addr,
          managerAddr: advertiseAddr,
          availability,
        },
      ],
    }
    authority.issue(root, admission, spec.CAConfig.NodeCertExpiry ?? 0, (certificate) => {
      const addresses = { addr, advertiseAddr, listenAddr, ...(dataPathAddr !== undefined && { dataPathAddr }) }
      const identity = { ...admission, certificate, ...addresses, ...(natAddr !== undefined && { natAddr }), founding }
      done(identity, founding.unlockKey)
    })
  })
}
