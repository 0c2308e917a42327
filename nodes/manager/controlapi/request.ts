import type { ClusterSpec } from "../../../core/model/cluster.ts"
import type { Actor } from "../../../core/model/history.ts"
import type { JobAction } from "../../../core/model/job-runs.ts"
import type { NetworkCreate } from "../../../core/model/network.ts"
import type { Availability, NodeSpec } from "../../../core/model/node.ts"
import type { JoinTokens, RootRotation } from "../../../core/model/root-ca.ts"
import type { ConfigSpec, SecretSpec } from "../../../core/model/secrets-and-configs.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import type { ShippedImage } from "../../../core/model/shipped-image.ts"
import type { UsedVariables } from "../../../core/model/stack.ts"
import type { DefaultPolicy } from "../../../core/model/volume.ts"
import type { ArrivedCopy, Restart } from "../../../scheduler/data/backups/restore-commit.ts"
import type { HistoryOptions, PlanOptions, ReleaseOptions, WantedStack } from "../../protocol/release.ts"
import type { RootKeys } from "../../transport/ca/root-ca.ts"

/** Filters of the Engine API: values by key. Values of one key are alternatives, except that all labels must match. */
export type Filters = Readonly<Record<string, ReadonlyArray<string>>>

/**
 * A client's request to the leader, through any manager. The `name` of a node, service, task, network, secret or config
 * is a full ID, an exact name or a unique ID prefix.
 */
export type ControlRequest =
  | { readonly op: "node.list"; readonly filters: Filters }
  | { readonly op: "node.inspect"; readonly name: string }
  | ({
      readonly op: "node.update"
      readonly name: string
      readonly version: number
      readonly spec: NodeSpec
    } & Attributed)
  | ({ readonly op: "node.remove"; readonly name: string; readonly force: boolean } & Attributed)
  /** Admits a host with a join token's secret as a new node. Answer: Admission. */
  | {
      readonly op: "node.admit"
      readonly secret: string
      readonly availability: Availability
      /** Chosen by the host and sent with every attempt, so that a retry does not create a second node. */
      readonly joinId?: string
    }
  /**
   * Renews a node's certificate with its current role. `lostMember`: its Raft member has lost its storage. Answer:
   * Admission.
   */
  | { readonly op: "node.renew"; readonly nodeId: string; readonly lostMember?: number | undefined }
  /** Demotes a manager that is about to leave the swarm. */
  | { readonly op: "node.leave"; readonly nodeId: string }
  | { readonly op: "service.list"; readonly filters: Filters; readonly status: boolean }
  | { readonly op: "service.inspect"; readonly name: string; readonly insertDefaults: boolean }
  | ({ readonly op: "service.create"; readonly spec: ServiceSpec } & Attributed)
  | ({
      readonly op: "service.update"
      readonly name: string
      readonly version: number
      readonly spec: ServiceSpec
      readonly rollback: boolean
      /** The source of registry credentials for a spec without any; by default the service's present spec. */
      readonly authFrom?: "spec" | "previous-spec"
    } & Attributed)
  | ({ readonly op: "service.remove"; readonly name: string } & Attributed)
  /** Rolls a service back to one of the specs that the cluster keeps. */
  | ({ readonly op: "service.restore"; readonly name: string; readonly revision: number } & Attributed)
  | { readonly op: "pull.targets"; readonly name: string }
  /** Records that a node has pulled a service's image. `slots` are those whose tasks a drain is about to replace. */
  | {
      readonly op: "pull.note"
      readonly name: string
      readonly node: string
      readonly image: string
      readonly slots: ReadonlyArray<number>
    }
  | { readonly op: "job.control"; readonly name: string; readonly action: JobAction }
  | ({ readonly op: "stack.deploy"; readonly stack: WantedStack; readonly variables?: UsedVariables } & PlanOptions &
      Releasing)
  | ({ readonly op: "stack.rollback"; readonly name: string; readonly to?: number } & Releasing)
  | ({ readonly op: "stack.history"; readonly name: string } & HistoryOptions)
  /** The shipped images of a repository, and the layers with these diff IDs in any image. */
  | { readonly op: "image.find"; readonly repository: string; readonly layers: ReadonlyArray<string> }
  | { readonly op: "image.announce"; readonly image: ShippedImage }
  /** A manager reports whether its disk has all of an image. `createdAt` is that of the image's record. */
  | {
      readonly op: "image.report"
      readonly name: string
      readonly createdAt: string
      readonly member: number
      readonly holds: boolean
      readonly problem?: string
    }
  | { readonly op: "task.list"; readonly filters: Filters }
  | { readonly op: "task.inspect"; readonly name: string }
  | { readonly op: "network.list"; readonly filters: Filters }
  /**
   * Inspects a network. With `node`, the answer includes what that node has on the network. With `verbose`, it includes
   * the network's services.
   */
  | {
      readonly op: "network.inspect"
      readonly name: string
      readonly node?: string
      readonly verbose?: boolean
      readonly usage?: boolean
    }
  | { readonly op: "network.create"; readonly spec: NetworkCreate }
  | { readonly op: "network.remove"; readonly name: string }
  | { readonly op: "secret.list"; readonly filters: Filters }
  | { readonly op: "secret.inspect"; readonly name: string }
  | { readonly op: "secret.create"; readonly spec: SecretSpec }
  | { readonly op: "secret.update"; readonly name: string; readonly version: number; readonly spec: SecretSpec }
  | { readonly op: "secret.remove"; readonly name: string }
  | { readonly op: "config.list"; readonly filters: Filters }
  | { readonly op: "config.inspect"; readonly name: string }
  | { readonly op: "config.create"; readonly spec: ConfigSpec }
  | { readonly op: "config.update"; readonly name: string; readonly version: number; readonly spec: ConfigSpec }
  | { readonly op: "config.remove"; readonly name: string }
  /** Lists the homes of volumes. Unlike in other requests, `name` is a volume's whole name. */
  | { readonly op: "volume.homes"; readonly stack?: string; readonly name?: string }
  | { readonly op: "volume.default"; readonly policy: DefaultPolicy }
  | ({ readonly op: "volume.use"; readonly name: string; readonly node: string; readonly empty: boolean } & Attributed)
  | { readonly op: "volume.move"; readonly name: string; readonly node?: string; readonly verify: boolean }
  | { readonly op: "volume.forget"; readonly name: string }
  /** Reports that the node has unpacked the archive of the import `id`. */
  | ({ readonly op: "volume.import"; readonly name: string; readonly node: string; readonly id: string } & Attributed)
  | { readonly op: "volume.cancel"; readonly name: string }
  | { readonly op: "swarm.inspect" }
  | { readonly op: "swarm.unlockkey" }
  | ({ readonly op: "swarm.update"; readonly secrets: Secrets } & SwarmUpdate)
  /** Why a task, or the tasks of a service, are where they are. */
  | { readonly op: "explain"; readonly name: string }
  /** The nodes' resources and reservations; with `service`, how many more of its tasks would fit. */
  | { readonly op: "capacity"; readonly service: string | undefined }
  /** Records the copies that a restore has brought to a node, and begins the imports among them. */
  | ({
      readonly op: "data.restore"
      readonly node: string
      readonly copies: ReadonlyArray<ArrivedCopy>
      readonly restarts: ReadonlyArray<Restart>
    } & Attributed)
  | { readonly op: "data.restored" }
  | ({ readonly op: "rebalance"; readonly moves: number; readonly dryRun: boolean } & Attributed)
  /** Adds to the history that this manager has made a backup. */
  | ({ readonly op: "backup.record"; readonly nodeId: string } & Attributed)
  /** What led to the present state of a service, a task or a node. */
  | { readonly op: "why"; readonly name?: string }
  /** The last events of the cluster, or of a service. `since`: milliseconds since 1970. */
  | { readonly op: "history"; readonly service?: string; readonly since?: number; readonly limit?: number }
  /** A dry run of requests. */
  | { readonly op: "plan"; readonly requests: ReadonlyArray<Planned> }
  /** The swarm part of GET /info: counts of nodes and managers, the cluster, the managers' addresses. */
  | { readonly op: "swarm.info" }

/** A request that the history records with its sender. */
export interface Attributed {
  readonly by?: Actor
}

interface Releasing extends ReleaseOptions, Pick<PlanOptions, "rerunJobs">, Attributed {
  /** Those of the stack's network names that belong to networks of the engine that took the request. */
  readonly localNetworks?: ReadonlyArray<string>
}

/** The request POST /swarm/update. */
export interface SwarmUpdate {
  readonly version: number
  readonly spec: ClusterSpec
  readonly rotateWorkerToken: boolean
  readonly rotateManagerToken: boolean
  readonly rotateUnlockKey: boolean
}

/**
 * New secrets for an update that needs them. They come with the request, because the state machine has no secure
 * randomness.
 */
export interface Secrets {
  /** New join tokens for the present root certificate. */
  readonly tokens: JoinTokens
  /** A new unlock key: "SWMKEY-1-<base 64 of 32 bytes>". */
  readonly unlockKey: string
  /** A new root to replace the present one, which has cross-signed it. */
  readonly rotation?: RootRotation
  /** The user's own root, if it is already the signing one. The update may add its key, or remove it. */
  readonly own?: RootKeys
}

/** Requests that can be planned. */
export type Planned = Extract<
  ControlRequest,
  {
    readonly op:
      | "service.create"
      | "service.update"
      | "service.restore"
      | "service.remove"
      | "node.update"
      | "volume.move"
      | "network.create"
      | "network.remove"
      | "secret.create"
      | "config.create"
  }
>
