import type { JobAction } from "../../core/model/job-runs.ts"
import type { HostReport } from "../../nodes/daemon/api/migration.ts"
import type { Rebalanced } from "../../nodes/manager/controlapi/planning.ts"
import type { ExaminedNode } from "../../nodes/network/doctor/diagnose.ts"
import type { Restored } from "../../nodes/node/backup/restore.ts"
import type { BackupListing, InstallBody } from "../../nodes/protocol/backup.ts"
import type { History, Why } from "../../nodes/protocol/history.ts"
import type { NodeFolder } from "../../nodes/protocol/node-folder.ts"
import type { NodeImage } from "../../nodes/protocol/node-image.ts"
import type { NodeProcesses } from "../../nodes/protocol/node-processes.ts"
import type { NodeVolume, VolumeContent } from "../../nodes/protocol/node-volumes.ts"
import type { Deployed, StackHistory } from "../../nodes/protocol/release.ts"
import type { HostOutages } from "../../nodes/protocol/status.ts"
import type { ContainerUsage } from "../../nodes/protocol/usage.ts"
import type { RestorePlan, RestoreRequest } from "../../scheduler/data/backups/restore-plan.ts"
import type { Capacity } from "../../scheduler/explain/capacity.ts"
import type { Explanation } from "../../scheduler/explain/explain.ts"
import type { Plan } from "../../scheduler/plan/plan.ts"
import type { ClusterVolumes } from "../../scheduler/volumes/view.ts"
import { at, type Engine, type RequestOptions } from "../engine-client.ts"
import { getList, getObject, type List, postObject } from "./call.ts"

/* Endpoints that Drydock has and Docker does not. */

export interface Examination {
  readonly nodes: ReadonlyArray<ExaminedNode>
  readonly findings: ReadonlyArray<string>
}

/** A simulated host, or a node in a container. `Port` is its API's port, if it has one. */
export interface Machine {
  readonly Name: string
  /** The host's role, or empty if it belongs to no swarm. */
  readonly Role: "manager" | "worker" | ""
  readonly State: "running" | "crashed"
  readonly Port?: number
  /** The address of its API, if that is a socket. */
  readonly Host?: string
  readonly Leader?: boolean
  /** Its IP address among the hosts. */
  readonly Address?: string
}

export const getCapacity = (engine: Engine, options?: RequestOptions): Promise<Capacity> =>
  getObject(engine, "/drydock/capacity", options)

export const explainTasks = (
  engine: Engine,
  name: string,
  options?: RequestOptions,
): Promise<{ readonly Tasks: List<Explanation> }> => getObject(engine, at("drydock/explain", name), options)

export const explainState = (engine: Engine, name: string): Promise<Why> => getObject(engine, at("drydock/why", name))

/** The last lines of a task's log. Query: `since` (RFC 3339). */
export const getLastLines = (
  engine: Engine,
  taskId: string,
  options?: RequestOptions,
): Promise<{ readonly Lines: List<string>; readonly Line?: string; readonly IsError?: true }> =>
  getObject(engine, at("drydock/tasks", taskId, "/last-lines"), options)

/** The cluster's history. Query: `service`, `since` (seconds since 1970) and `limit`. */
export const listHistory = (engine: Engine, options?: RequestOptions): Promise<History> =>
  getObject(engine, "/drydock/history", options)

export const restoreService = (engine: Engine, name: string, revision: number): Promise<object> =>
  postObject(engine, at("drydock/services", name, "/rollback"), { query: { to: revision } })

/** Runs, cancels or resumes a job with triggers. `Run` is the number of the run that is in progress. */
export const controlJob = (engine: Engine, name: string, action: JobAction): Promise<{ readonly Run?: number }> =>
  postObject(engine, at("drydock/jobs", name, `/${action}`))

export const listReleases = (engine: Engine, stack: string, options?: RequestOptions): Promise<StackHistory> =>
  getObject(engine, at("drydock/stacks", stack, "/releases"), options)

/** Deploys a stack as a new release. Query: the fields of PlanOptions and ReleaseOptions. */
export const deployRelease = (engine: Engine, stack: string, options: RequestOptions): Promise<Deployed> =>
  postObject(engine, at("drydock/stacks", stack, "/releases"), options)

/** Rolls a stack back. Query: `to`, and the fields of ReleaseOptions. */
export const rollBackStack = (engine: Engine, stack: string, options: RequestOptions): Promise<Deployed> =>
  postObject(engine, at("drydock/stacks", stack, "/rollback"), options)

/** Restores a swarm from a backup. `body` has the bytes that POST /drydock/backup returned. */
export const restoreSwarm = (engine: Engine, options: RequestOptions): Promise<Restored> =>
  postObject(engine, "/drydock/restore", options)

/** The homes of the cluster's volumes. Query: `name`, for only one; `stack`, to add its unrecorded ones. */
export const listClusterVolumes = (engine: Engine, options?: RequestOptions): Promise<ClusterVolumes> =>
  getObject(engine, "/drydock/volumes", options)

export const planChanges = (engine: Engine, options?: RequestOptions): Promise<Plan> =>
  postObject(engine, "/drydock/plan", options)

export const rebalanceTasks = (engine: Engine, options?: RequestOptions): Promise<Rebalanced> =>
  postObject(engine, "/drydock/rebalance", options)

export const examineNetwork = (engine: Engine, id: string, options?: RequestOptions): Promise<Examination> =>
  getObject(engine, at("drydock/networks", id, "/doctor"), options)

/**
 * Measures the running tasks of a node for about a second. If `serviceIds` has any, only their tasks are measured.
 */
export const getTaskStats = (
  engine: Engine,
  nodeId: string,
  serviceIds: ReadonlyArray<string> = [],
  { taskIds = [], ...options }: { readonly taskIds?: ReadonlyArray<string>; readonly signal?: AbortSignal } = {},
): Promise<List<ContainerUsage>> =>
  getList(engine, at("drydock/nodes", nodeId, "/stats"), {
    ...options,
    query: { services: serviceIds.join(",") || undefined, tasks: taskIds.join(",") || undefined },
  })

/** A daemon's report about its host. Only daemons on real hosts serve this. */
export const inspectHost = (engine: Engine): Promise<HostReport> => getObject(engine, "/drydock/host")

/** The hosts that are down or cut off. Only the relay of nodes in containers serves this. */
export const getOutages = (relay: Engine): Promise<HostOutages> => getObject(relay, "/drydock/relay/outages")

/** For each published TCP port, the port of 127.0.0.1 that forwards to it. */
export type LocalPorts = Readonly<Record<number, number>>

export const getLocalPorts = (relay: Engine): Promise<LocalPorts> => getObject(relay, "/drydock/relay/local-ports")

/** Lists the hosts. Only simulated clusters and the relay of nodes in containers serve this. */
export const listMachines = (engine: Engine, options?: RequestOptions): Promise<List<Machine>> =>
  getList(engine, "/drydock/machines", options)

/** Adds a host. Only simulated clusters serve this. */
export const createMachine = (engine: Engine, options?: RequestOptions): Promise<Machine> =>
  postObject(engine, "/drydock/machines", options)

export const listNodeVolumes = (engine: Engine, nodeId: string): Promise<List<NodeVolume>> =>
  getList(engine, at("drydock/nodes", nodeId, "/volumes"))

/** Inspects a volume's content on a node. */
export const inspectNodeVolume = (engine: Engine, nodeId: string, name: string): Promise<VolumeContent> =>
  getObject(engine, at("drydock/nodes", nodeId, `/volumes/${encodeURIComponent(name)}`))

/**
 * Inspects an image on a node, and fails if its engine lacks it. If `data` names a volume or folder, this prefers the
 * image of the last container that mounted it for writing.
 */
export const inspectNodeImage = (engine: Engine, nodeId: string, name: string, data?: string): Promise<NodeImage> =>
  getObject(engine, at("drydock/nodes", nodeId, "/image"), { query: { name, data } })

/** The IDs of the nodes that could take another task of a service, the best first. */
export const listPullTargets = (engine: Engine, service: string): Promise<List<string>> =>
  getList(engine, at("drydock/pulls", service))

export const pullOnNode = (
  engine: Engine,
  service: string,
  node: string,
  slots: ReadonlyArray<number>,
): Promise<object> => postObject(engine, at("drydock/pulls", service), { query: { node, slots: slots.join() } })

/**
 * Imports the tar archive in `body` into a volume. Query: `node`, and `dryRun` to only choose the node. The outcome is
 * the volume's `LastImport`.
 */
export const importVolume = (
  engine: Engine,
  name: string,
  options: RequestOptions,
): Promise<{ readonly ID: string; readonly NodeID: string; readonly Node: string }> =>
  postObject(engine, at("drydock/volumes", name, "/import"), options)

/** The copies of volumes and host folders that a backup has to save. */
export const listBackupCopies = (engine: Engine, options?: RequestOptions): Promise<BackupListing> =>
  postObject(engine, "/drydock/backups/list", options)

export const planRestore = (engine: Engine, body: RestoreRequest): Promise<RestorePlan> =>
  postObject(engine, "/drydock/backups/plan", { body })

/** Unpacks the archive in `body` into a new volume. Query: `node`, and the `name` of the volume or folder that it is for. */
export const stageArchive = (
  engine: Engine,
  options: RequestOptions,
): Promise<{ readonly ID: string; readonly Volume: string }> => postObject(engine, "/drydock/backups/stage", options)

/** Gives staged archives to their services. `SetAside` says for each archive where the earlier files are now. */
export const installArchives = (
  engine: Engine,
  body: typeof InstallBody.Type,
): Promise<{ readonly SetAside: Readonly<Record<string, string>> }> =>
  postObject(engine, "/drydock/backups/install", { body })

export const endRestore = async (engine: Engine): Promise<void> => void (await engine.post("/drydock/backups/end"))

export const inspectNodeFolder = (engine: Engine, nodeId: string, path: string): Promise<NodeFolder> =>
  postObject(engine, at("drydock/nodes", nodeId, "/folder"), { query: { path } })

export const listNodeProcesses = (engine: Engine, nodeId: string, container: string): Promise<NodeProcesses> =>
  postObject(engine, at("drydock/nodes", nodeId, "/top"), { query: { container } })

export const killOnNode = async (engine: Engine, nodeId: string, container: string): Promise<void> =>
  void (await engine.post(at("drydock/nodes", nodeId, "/kill"), { query: { container } }))
