import type { Endpoint } from "../../../core/model/endpoint.ts"
import type { ApiNetwork } from "../../../core/model/responses.ts"
import type { Secret } from "../../../core/model/secrets-and-configs.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import type { Policy } from "../../../core/store/policy.ts"
import type { DataFacts } from "../../../scheduler/data/known-data.ts"
import type { Disks } from "../../../scheduler/data/second-servers.ts"
import type { FileKind } from "../../protocol/release.ts"

export interface PresentService {
  readonly ID: string
  readonly Spec: ServiceSpec
  readonly PreviousSpec?: ServiceSpec
  readonly Endpoint?: Endpoint
}

/** What the planner knows of a cluster. A manager reads it from its store, and a client from the Engine API. */
export interface ClusterState {
  /** The services of all stacks, and those without a stack. */
  readonly services: ReadonlyArray<PresentService>
  /** IDs of the stack's services that make no progress by themselves: the update is paused, or the job has failed. */
  readonly stuck: ReadonlySet<string>
  /** IDs of the stack's failed scripts that run again even if they are unchanged. A rollback runs none. */
  readonly failedScripts?: ReadonlySet<string>
  /** The swarm's networks. */
  readonly networks: ReadonlyArray<ApiNetwork>
  /** Names of the networks of the engine that takes the request. */
  readonly localNetworks: ReadonlyArray<string>
  /** The secrets and configs. A client does not get the data of secrets. */
  readonly files: Readonly<Record<FileKind, ReadonlyArray<Secret>>>
  /** The specs of the stack's kept releases. */
  readonly released: ReadonlyArray<ServiceSpec>
  readonly data: DataFacts
  /**
   * What is needed to find two database servers on one directory. A client lacks it, and leaves that check to the
   * nodes.
   */
  readonly disks?: Disks
  /** Whether all steps are committed together. Otherwise each must be valid at its turn. */
  readonly isAtomic: boolean
  /** Whose behaviour the plan follows: Drydock's, which is the default, or that of Docker's swarm. */
  readonly policy?: Policy
}
