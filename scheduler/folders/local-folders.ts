/*
 * Keeps the writers of a project's host folder on the node whose own disk has it, since under `docker compose` they all
 * see the same files. Unlike an anchor, this is in no spec. A database's data folder has the rules in rules.ts instead.
 *
 * 1. A replica runs on the node where the project's writers of the folder run or last ran, or it waits.
 *    A new folder goes to the node of the folders that a service mounts together with it.
 * 2. That holds only while they use one node. Replicas that have copies on several stay free, and so does a service whose
 *    constraints exclude the node of the others.
 * 3. It does not hold for a folder that a node has reported on another kind of storage, or that none could inspect.
 * 4. `per-node` opts out, and for several replicas so do `max_replicas_per_node` and a host port.
 * 5. The home of a volume comes first, and so do constraints that exclude the node in favour of one with files.
 */

import { isDataFolder } from "../../core/model/data/databases.ts"
import type { FolderFacts } from "../../core/model/data/folders.ts"
import { modeOf } from "../../core/model/defaults.ts"
import { isOfProject } from "../../core/model/labels/project-labels.ts"
import { isMeantToSpread } from "../../core/model/mounts.ts"
import type { Service, ServiceSpec } from "../../core/model/service.ts"
import { stackNameOf } from "../../core/model/stack.ts"
import type { Task } from "../../core/model/task.ts"
import { policyOf } from "../../core/store/policy.ts"
import type { Reader } from "../../core/store/reader.ts"
import { isDesiredRunning, mayBeAlive } from "../tasks.ts"
import { acceptsNode } from "../volumes/users.ts"
import { folderHomeOf, foldersOf, isChosenFor, mountingSpec, stateOn } from "./rules.ts"

/** The folders whose files all replicas of a service have to see. */
export function commonFoldersOf(spec: ServiceSpec | undefined): ReadonlyArray<string> {
  if (spec === undefined || !isOfProject(spec.Labels) || modeOf(spec) !== "replicated" || isMeantToSpread(spec))
    return []
  return foldersOf(spec).flatMap((use) =>
    use.isWritable && !use.isDisposable && use.policy !== "per-node" && !isDataFolder(spec, use) ? use.folder : [],
  )
}

export const hasCommonFolders = (reader: Reader, spec: ServiceSpec | undefined): boolean =>
  policyOf(reader).guardsStackData && commonFoldersOf(spec).length > 0

/** A folder that keeps a task on one node. */
export interface LocalFolder {
  readonly path: string
  readonly nodeId: string
  readonly admits: (nodeId: string) => boolean
}

export function localFoldersOf(reader: Reader, task: Task): ReadonlyArray<LocalFolder> {
  const service = reader.get("services", task.ServiceID)
  if (service === undefined || !policyOf(reader).guardsStackData) return []

  return commonFoldersOf(mountingSpec(reader, task)).flatMap((path) => {
    const own = nodesOfFolder(reader, [service], path, task)
    const [nodeId, second] = (own?.size === 0 ? nodesOfOthers(reader, service, path, task) : own) ?? []
    if (nodeId === undefined || second !== undefined) return []

    const node = reader.get("nodes", nodeId)
    const isExcluded = node !== undefined && !acceptsNode(service, node)
    if (isExcluded && own?.size === 0) return []
    const admits = (id: string): boolean =>
      id === nodeId ||
      id === task.NodeID ||
      isChosenFor(reader, task, path, id) ||
      (isExcluded && stateOn(task, path, id) === "filled")
    return { path, nodeId, admits }
  })
}

/**
 * The nodes on which the project's other services use a folder. A new folder is on none yet, so it goes to the nodes of
 * the folders that a service mounts together with it.
 */
function nodesOfOthers(reader: Reader, own: Service, path: string, asking: Task): ReadonlySet<string> | undefined {
  const services = reader.find("services", "stack", stackNameOf(own.Spec) ?? "")
  const isNew = !Object.values(asking.Folders?.Answers[path] ?? {}).includes("filled")
  const linked = new Set([path])
  for (const folder of linked) {
    const writers = services.filter(({ Spec }) => commonFoldersOf(Spec).includes(folder))
    const nodes = nodesOfFolder(reader, writers, folder, asking)
    if (nodes?.size !== 0 || !isNew) return nodes
    for (const other of writers.flatMap(({ Spec }) => commonFoldersOf(Spec))) linked.add(other)
  }
  return undefined
}

/**
 * The nodes on which these services' replicas have a folder, apart from the asking task's own new node. Undefined if the
 * folder is not known to be local.
 */
function nodesOfFolder(
  reader: Reader,
  services: ReadonlyArray<Service>,
  path: string,
  asking: Task,
): ReadonlySet<string> | undefined {
  const reported = Object.values(asking.Folders?.Facts?.[path] ?? {})
  if (reported.some(({ Storage }) => Storage === "network")) return undefined

  const nodes = new Set<string>()
  for (const task of services.flatMap(({ ID }) => reader.find("tasks", "service", ID).filter(isDesiredRunning))) {
    const home = folderHomeOf(reader, task)
    const last = home?.Paths.includes(path) ? home.Node : undefined
    const nodeId = mayBeAlive(task) && task.ID !== asking.ID ? task.NodeID : last
    if (nodeId === undefined) continue

    const facts: FolderFacts | undefined = asking.Folders?.Facts?.[path]?.[nodeId] ?? home?.Filled?.[path]
    if (stateOn(asking, path, nodeId) === "unknown" || (facts && facts.Storage !== "local")) return undefined
    if (nodes.add(nodeId).size > 1) break
  }
  return nodes
}
