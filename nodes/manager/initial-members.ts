import type { ClusterSpec } from "../../core/model/cluster.ts"
import type { Availability, Role } from "../../core/model/node.ts"
import type { JoinTokens, RootCa } from "../../core/model/root-ca.ts"
import type { Policy } from "../../core/store/policy.ts"
import type { MemberId } from "../../raft/index.ts"

/** The contents of a new swarm. */
export interface BootstrapOptions {
  readonly clusterId: string
  readonly spec: ClusterSpec
  readonly root: RootCa
  readonly tokens: JoinTokens
  /** The unlock key, "SWMKEY-1-...". Present only if the managers are to be locked. */
  readonly unlockKey?: string
  readonly defaultAddrPool: ReadonlyArray<string>
  readonly subnetSize: number
  readonly dataPathPort: number
  /** Makes the swarm behave like Docker's. Only simulations set this. */
  readonly imitates?: "swarm"
  /** The swarm's first nodes. After `swarm init`, that is one manager. */
  readonly nodes: ReadonlyArray<InitialMember>
}

export interface InitialMember {
  readonly nodeId: string
  readonly role: Role
  readonly availability: Availability
  /** The node's advertised IP address. */
  readonly addr: string
  /** The member's Raft ID. Only managers have one. */
  readonly raftId?: MemberId
  readonly managerAddr?: string
}

/** The first voters of the consensus group; none for a manager that joins one. */
export const initialMembersOf = (founding: BootstrapOptions | undefined): ReadonlyArray<MemberId> =>
  (founding?.nodes ?? []).flatMap(({ raftId }) => (raftId === undefined ? [] : [raftId]))

/** The options that give a new swarm the policy of its first node. */
export const foundedWith = (policy: Policy | undefined): Pick<BootstrapOptions, "imitates"> =>
  policy?.orchestrator === "swarm" ? { imitates: "swarm" } : {}
