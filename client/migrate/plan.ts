import * as Schema from "effect/Schema"
import { schemaOf } from "../../core/go/json/schema.ts"
import { NetworkCreate } from "../../core/model/network.ts"

const names = Schema.Array(Schema.String)

/**
 * A host of the old swarm. `engine` and `daemon` are addresses or docker contexts. Without them, the user runs the
 * commands there.
 */
export const PlannedHost = Schema.Struct({
  name: Schema.String,
  /** The host's node ID in the old swarm. */
  nodeId: Schema.String,
  role: Schema.Literals(["manager", "worker"]),
  address: Schema.String,
  engine: Schema.optionalKey(Schema.String),
  daemon: Schema.optionalKey(Schema.String),
})
export type PlannedHost = typeof PlannedHost.Type

export const PlannedPort = Schema.Struct({
  protocol: Schema.Literals(["tcp", "udp"]),
  port: Schema.Number,
  target: Schema.Number,
  /**
   * The port of the stand-in service that bridges the gap for a host-mode port, which the old and new task cannot hold
   * at once.
   */
  standIn: Schema.optionalKey(Schema.Number),
})
export type PlannedPort = typeof PlannedPort.Type

/** How a service moves. Its spec is not here, since that may hold passwords: it is read from the old swarm when it is needed. */
export const ServiceMove = Schema.Struct({
  id: Schema.String,
  name: Schema.String,
  /**
   * How the old tasks are replaced. An `idle` service has no running tasks to replace. A `parked` one is a job or has
   * done its work, and gets a constraint that keeps it from running.
   */
  order: Schema.Literals(["start-first", "stop-first", "idle", "parked"]),
  /** Why old and new tasks cannot run at once, or "" if they can. */
  reason: Schema.String,
  /** Whether the service's restart policy can give up. Such a service starts only after those that stop first. */
  givesUp: Schema.Boolean,
  /** Whether the service mounts the engine's socket. */
  usesApi: Schema.Boolean,
  /** The host of each running task. For a periodic service, tasks that wait for their restart count too. */
  hosts: names,
  ports: Schema.Array(PlannedPort),
  /** A digest of the parts of the service's spec that the plan depends on. */
  digest: Schema.String,
  /** Set for an idle service whose tasks succeed and restart after a long delay. It keeps its replicas. */
  isPeriodic: Schema.optionalKey(Schema.Literal(true)),
  /**
   * Set if the replicas differ by slot and have data or a fixed port on their hosts. The move fails unless each slot
   * stays on its host.
   */
  keepsSlots: Schema.optionalKey(Schema.Literal(true)),
  /**
   * Set if the service starts on the hosts that it had, and then gets the label that makes them the homes of its
   * volumes.
   */
  getsHomes: Schema.optionalKey(Schema.Literal(true)),
  /** Set if the replicas have data that cannot get homes, so node labels keep them on their hosts. */
  pinsSlots: Schema.optionalKey(Schema.Literal(true)),
})
export type ServiceMove = typeof ServiceMove.Type

/** Stacks that move together, since they share networks or volumes: names do not resolve from one swarm to the other. */
export const StackGroup = Schema.Struct({ stacks: names, services: Schema.Array(ServiceMove) })
export type StackGroup = typeof StackGroup.Type

export const SwarmMigration = Schema.Struct({
  kind: Schema.Literal("swarm"),
  clusterId: Schema.String,
  /**
   * The swarm's hosts. The first is the manager that was asked: it creates the new swarm, and leaves the old one last.
   */
  hosts: Schema.Array(PlannedHost),
  port: Schema.Number,
  dataPathPort: Schema.Number,
  pool: Schema.String,
  subnetSize: Schema.Number,
  groups: Schema.Array(StackGroup),
  /** The path of each secret's file, by the secret's name. */
  secretFiles: Schema.Record(Schema.String, Schema.String),
  withRegistryAuth: Schema.Boolean,
})
export type SwarmMigration = typeof SwarmMigration.Type

export const ProjectMigration = Schema.Struct({
  kind: Schema.Literal("project"),
  daemon: Schema.String,
  source: Schema.Struct({ name: Schema.String, files: names, envFiles: names, profiles: names }),
  /** A digest of the stack that the files describe. */
  digest: Schema.String,
  /** The address pool of the swarm to be created. Absent if a swarm exists. */
  pool: Schema.optionalKey(Schema.String),
  /** The exact image that each service runs. */
  images: Schema.Record(Schema.String, Schema.String),
  /** The project's containers in the order of their dependencies, with what is needed to restore them. */
  containers: Schema.Array(
    Schema.Struct({
      id: Schema.String,
      isRunning: Schema.Boolean,
      restartPolicy: Schema.Struct({ Name: Schema.String, MaximumRetryCount: Schema.Number }),
      /** The container's aliases, by network. */
      aliases: Schema.Record(Schema.String, names),
    }),
  ),
  networks: Schema.Array(schemaOf(NetworkCreate)),
})
export type ProjectMigration = typeof ProjectMigration.Type

/** What the old swarm had at the moment when each part of it moved. */
export const MoveRecords = Schema.Struct({
  /** By object, such as "service web", a digest of each field. */
  digests: Schema.Record(Schema.String, Schema.Record(Schema.String, Schema.String)),
  /** By service name, the host of each slot. */
  slots: Schema.Record(Schema.String, names),
})
export type MoveRecords = typeof MoveRecords.Type

/** The reasons to refuse a migration, and warnings for the user. */
export interface Objections {
  readonly refusals: ReadonlyArray<string>
  readonly warnings: ReadonlyArray<string>
}

/** A plan as it is shown to the user. */
export interface Proposal<P> extends Objections {
  readonly plan: P
  readonly text: string
}

export const hasStandIn = ({ ports }: ServiceMove): boolean => ports.some(({ standIn }) => standIn !== undefined)

/** The services whose running tasks are replaced, start-first or stop-first. */
export const runningMoves = ({ groups }: SwarmMigration): ReadonlyArray<ServiceMove> =>
  groups.flatMap(({ services }) => services).filter(({ order }) => order === "start-first" || order === "stop-first")

/** The services that the move stops in the old swarm. */
export const stoppedMoves = (plan: SwarmMigration): ReadonlyArray<ServiceMove> => [
  ...runningMoves(plan),
  ...plan.groups.flatMap(({ services }) => services).filter(({ isPeriodic }) => isPeriodic),
]
