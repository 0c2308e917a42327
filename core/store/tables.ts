import { isKnownDatabase } from "../model/data/databases.ts"
import { originKey } from "../model/data/kept-volumes.ts"
import { historyGroup } from "../model/history.ts"
import type {
  Cluster,
  Config,
  ContainerAttachment,
  HistoryRecord,
  Network,
  Node,
  RequestRecord,
  RevisionRecord,
  Secret,
  Service,
  SpecRecord,
  Task,
} from "../model/index.ts"
import { slotLabelPrefix } from "../model/labels/migration-labels.ts"
import { dependenciesOf } from "../model/labels/values/dependencies.ts"
import type { ImageRecord } from "../model/shipped-image.ts"
import { type ReleaseRecord, stackNameOf } from "../model/stack.ts"
import { isBeingSurveyed, isOnNode, specId } from "../model/task.ts"
import { nodesOfVolume, type VolumeRecord } from "../model/volume.ts"

/** The tables, and the type of their objects. */
export interface Tables {
  readonly clusters: Cluster
  readonly nodes: Node
  readonly services: Service
  readonly specs: SpecRecord
  readonly tasks: Task
  readonly attachments: ContainerAttachment
  readonly networks: Network
  readonly secrets: Secret
  readonly configs: Config
  readonly requests: RequestRecord
  readonly revisions: RevisionRecord
  readonly history: HistoryRecord
  readonly volumes: VolumeRecord
  readonly releases: ReleaseRecord
  readonly images: ImageRecord
}

export type TableName = keyof Tables

/** The tables, in the order in which a snapshot holds them. Most references point to an earlier table. */
export const tableNames: ReadonlyArray<TableName> = [
  "clusters",
  "nodes",
  "networks",
  "secrets",
  "configs",
  "services",
  "specs",
  "tasks",
  "attachments",
  "volumes",
  "requests",
  "revisions",
  "history",
  "releases",
  "images",
]

/** The first format of the store that has a table, for those that format 1 lacks. */
export const tableFormats: Readonly<Partial<Record<TableName, number>>> = {
  revisions: 2,
  history: 2,
  volumes: 3,
  releases: 4,
  images: 4,
}

type Keys<T> = (object: T) => string | ReadonlyArray<string> | undefined

/** Identifies a task's slot in its service, or its node for global services. */
export const slotKey = (task: Pick<Task, "ServiceID" | "Slot" | "NodeID">): string =>
  task.Slot === undefined ? `${task.ServiceID}@${task.NodeID ?? ""}` : `${task.ServiceID}#${task.Slot}`

const ids = (references: ReadonlyArray<string | undefined> | undefined): ReadonlyArray<string> =>
  references?.filter((id) => id !== undefined) ?? []

const attachedNetworks = ({ Spec, Endpoint }: Service): ReadonlyArray<string> => [
  ...new Set([
    ...ids([...(Spec.TaskTemplate.Networks ?? []), ...(Spec.Networks ?? [])].map(({ Target }) => Target)),
    ...(Endpoint.VirtualIPs ?? []).map(({ NetworkID }) => NetworkID),
  ]),
]

/** Secondary indexes of each table. An index returns the keys of an object. */
export const indexes = {
  clusters: {},
  nodes: {
    name: (node: Node) => node.Description.Hostname || undefined,
    role: (node: Node) => node.Spec.Role,
    /** Lists the nodes with a current or future Raft member, under the key "member". */
    group: (node: Node) => (node.RaftID === undefined ? undefined : "member"),
    /** The node's labels that tie a replica to it. */
    slot: (node: Node) => Object.keys(node.Spec.Labels ?? {}).filter((key) => key.startsWith(slotLabelPrefix)),
    network: (node: Node) => node.Attachments?.map(({ NetworkID }) => NetworkID),
  },
  services: {
    name: (service: Service) => service.Spec.Name,
    stack: (service: Service) => stackNameOf(service.Spec),
    network: (service: Service) =>
      ids([...(service.Spec.TaskTemplate.Networks ?? []), ...(service.Spec.Networks ?? [])].map((n) => n.Target)),
    /** Networks on which the service has an endpoint, the ingress network too. */
    attached: (service: Service) => attachedNetworks(service),
    secret: (service: Service) => ids(service.Spec.TaskTemplate.ContainerSpec?.Secrets?.map((s) => s.SecretID)),
    config: (service: Service) => ids(service.Spec.TaskTemplate.ContainerSpec?.Configs?.map((c) => c.ConfigID)),
    /** The nodes that may have to inspect the service's host folders. For a database, the key is "all". */
    folder: ({ Spec, FolderHomes }: Service) =>
      FolderHomes && (isKnownDatabase(Spec) ? "all" : ids(Object.values(FolderHomes).map(({ Node }) => Node))),
    /** The names of the services that it depends on. */
    dependency: (service: Service) => [...new Set(dependenciesOf(service.Spec).map(({ Service }) => Service))],
  },
  specs: {
    service: (spec: SpecRecord) => spec.ServiceID,
  },
  tasks: {
    service: (task: Task) => task.ServiceID,
    node: (task: Task) => task.NodeID,
    slot: (task: Task) => slotKey(task),
    network: (task: Task) => task.NetworksAttachments?.map(({ NetworkID }) => NetworkID),
    spec: (task: Task) => specId(task.ServiceID, task.SpecVersion),
    state: (task: Task) => ids([isBeingSurveyed(task) ? "surveying" : task.LastResort && "lost", servingKeyOf(task)]),
  },
  attachments: {
    node: ({ NodeID }: ContainerAttachment) => NodeID,
    network: (attachment: ContainerAttachment) => attachment.NetworksAttachments.map(({ NetworkID }) => NetworkID),
  },
  networks: {
    name: (network: Network) => network.Spec.Name,
  },
  secrets: {
    name: (secret: Secret) => secret.Spec.Name,
  },
  configs: {
    name: (config: Config) => config.Spec.Name,
  },
  requests: {},
  images: {},
  revisions: {
    service: (revision: RevisionRecord) => revision.ServiceID,
  },
  releases: {
    stack: (record: ReleaseRecord) => record.Stack,
  },
  history: {
    group: (record: HistoryRecord) => historyGroup(record.Event),
  },
  volumes: {
    node: nodesOfVolume,
    service: ({ Users }: VolumeRecord) => Users.map(({ Service }) => Service),
    origin: ({ Origin }: VolumeRecord) => Origin && originKey(Origin),
    state: ({ Move, Query, Users, Origin, Missing }: VolumeRecord) =>
      ids([
        Move && "moving",
        Missing && "missing",
        Origin?.Kind === "stray" ? "unmerged" : undefined,
        Query?.Of === "all" ? "surveying" : undefined,
        Users.some(({ DataOn }) => DataOn !== undefined) ? "left" : undefined,
      ]),
  },
} as const satisfies { [T in TableName]: Readonly<Record<string, Keys<Tables[T]>>> }

export type IndexName<T extends TableName> = Extract<keyof (typeof indexes)[T], string>

const everyIndex: { readonly [T in TableName]: Readonly<Record<string, Keys<Tables[T]>>> } = indexes

/** The keys of an object in an index. */
export function keysOf<T extends TableName>(
  table: T,
  index: string,
  object: Tables[T],
): string | ReadonlyArray<string> {
  return everyIndex[table][index]?.(object) ?? []
}

const servingKeyOf = (task: Task): string | undefined =>
  task.Serves && isOnNode(task.Status.State) ? "serving" : undefined

const sameService = (a: Task, b: Task): boolean => a.ServiceID === b.ServiceID

/** Compares the keys of two versions of a task without computing them, as most writes are of tasks and change none. */
const sameTaskKeys: Readonly<Record<IndexName<"tasks">, (a: Task, b: Task) => boolean>> = {
  service: sameService,
  node: (a, b) => a.NodeID === b.NodeID,
  network: (a, b) => a.NetworksAttachments === b.NetworksAttachments,
  slot: (a, b) => sameService(a, b) && a.Slot === b.Slot && (a.Slot !== undefined || a.NodeID === b.NodeID),
  spec: (a, b) => sameService(a, b) && a.SpecVersion.Index === b.SpecVersion.Index,
  state: (a, b) =>
    isBeingSurveyed(a) === isBeingSurveyed(b) && a.LastResort === b.LastResort && servingKeyOf(a) === servingKeyOf(b),
}

const everySameKeys: {
  readonly [T in TableName]?: Readonly<Record<string, (a: Tables[T], b: Tables[T]) => boolean>>
} = { tasks: sameTaskKeys }

/** A function that compares the keys of two objects in an index, if there is a faster way than to compute them. */
export const sameKeysOf = <T extends TableName>(
  table: T,
  index: string,
): ((a: Tables[T], b: Tables[T]) => boolean) | undefined => everySameKeys[table]?.[index]

export const indexNames = (table: TableName): ReadonlyArray<string> => Object.keys(indexes[table])
