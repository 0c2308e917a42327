// On which nodes data is.

import type { Work } from "../../core/files/work.ts"
import { modeOf, replicasOf } from "../../core/model/defaults.ts"
import type { Service } from "../../core/model/service.ts"
import { lacksUnpushableImage, type Task } from "../../core/model/task.ts"
import { policyOf } from "../../core/store/policy.ts"
import type { Reader } from "../../core/store/reader.ts"
import { specOf } from "../../core/store/reader.ts"
import { slotKey } from "../../core/store/tables.ts"
import { newestOf } from "../tasks.ts"
import { bindingOf } from "../volumes/binding.ts"
import { hasStarted } from "../volumes/starts.ts"
import { folderHomeOf, foldersOfTask, mountingSpec, runsAlone } from "./folders.ts"
import { volumesOfTask, writesData, writesToHost } from "./holdings.ts"

export const hadContainer = ({ Status }: Task): boolean => Boolean(Status.ContainerStatus?.ContainerID)

/** The IDs of the nodes on which a service, or one of its slots, has last written data. */
export function nodesWithData(reader: Reader, { ID, Spec }: Service, slot?: number): ReadonlySet<string> {
  const homes = reader
    .find("volumes", "service", Spec.Name)
    .flatMap(({ Home, Fixed, NotLocal, Users }) =>
      Users.filter(({ Service, Slot = slot }) => !NotLocal && Service === Spec.Name && Slot === (slot ?? Slot)).flatMap(
        ({ DataOn, Node, Nodes }) => (Fixed ? Home : (DataOn ?? Nodes?.[slot ?? 0] ?? Node)) ?? [],
      ),
    )
  if (homes.length > 0 || !writesData(Spec)) return new Set(homes)

  // A host's folder has no record.
  const tasks = reader
    .find("tasks", "service", ID)
    .filter((task) => hadContainer(task) && task.Slot === (slot ?? task.Slot))
  return new Set(tasks.flatMap(({ NodeID }) => NodeID ?? []))
}

/** The node to which a task returns for its host folders. */
export const nodeWithFolder = (reader: Reader, task: Task): string | undefined =>
  recordedNode(reader, task) ?? nodeOfLastWriter(reader, task)

function recordedNode(reader: Reader, task: Task): string | undefined {
  const home = folderHomeOf(reader, task)
  if (home === undefined || home.WasRemoved || hasRefused(reader, task, home.Node)) return undefined
  const uses = foldersOfTask(reader, task).filter(({ folder }) => home.Paths.includes(folder))
  if (runsAlone(mountingSpec(reader, task))) return uses.length > 0 ? home.Node : undefined

  // Replicas spread. But after `docker restart`, only a successor on the same node retires the old container.
  const last = newestOf(reader.find("tasks", "slot", slotKey(task)).filter(hadContainer))
  return last?.Status.WasStopped && uses.some(({ isWritable }) => isWritable) ? last.NodeID : undefined
}

/** Whether the node's last attempt at this version has failed for want of a path, or of an image that it cannot pull. */
export function hasRefused(reader: Reader, task: Task, nodeId: string): boolean {
  const attempts = reader
    .find("tasks", "slot", slotKey(task))
    .filter(
      ({ ID, NodeID, SpecVersion }) =>
        ID !== task.ID && NodeID === nodeId && SpecVersion.Index === task.SpecVersion.Index,
    )
  const last = newestOf(attempts)
  return last !== undefined && (lacksPath(last.Status.Err) || lacksUnpushableImage(last))
}

/** A stack's single replica has no record, and neither has one that has yet to run. */
function nodeOfLastWriter(reader: Reader, task: Task): string | undefined {
  if (!writesToHost(specOf(reader, task)) || !policyOf(reader).knowsVolumes) return undefined
  const spec = reader.get("services", task.ServiceID)?.Spec
  if (spec === undefined || modeOf(spec) !== "replicated" || replicasOf(spec) !== 1) return undefined

  // A node that has rejected the last task may lack the folder.
  const earlier = reader.find("tasks", "service", task.ServiceID)
  const last = newestOf(earlier.filter(({ Status }) => Status.ContainerStatus?.ContainerID || lacksPath(Status.Err)))
  return last && !lacksPath(last.Status.Err) ? last.NodeID : undefined
}

const lacksPath = (error = ""): boolean => /invalid mount config|failed to mount local volume/.test(error)

/** Nodes that have a volume, by volume name. */
export type VolumeNodes = ReadonlyMap<string, ReadonlySet<string>>

/** Volumes that several replicas mount have no record, so the tasks that the cluster remembers count too. */
export function* volumeNodes(reader: Reader): Work<VolumeNodes> {
  const nodes = new Map<string, Set<string>>()
  for (const task of reader.all("tasks")) {
    yield
    const { NodeID } = task
    if (NodeID === undefined || !hasStarted(task) || !reader.get("nodes", NodeID)) continue
    for (const volume of volumesOfTask(reader, task)) {
      const known = nodes.get(volume) ?? new Set()
      nodes.set(volume, known.add(NodeID))
    }
  }
  for (const record of reader.all("volumes")) {
    yield
    const { ID, Home, Fixed } = record
    if (Home === undefined || !reader.get("nodes", Home)) continue
    const isBound = Fixed && bindingOf(reader, record).policy !== "per-node"
    nodes.set(ID, new Set([Home, ...(isBound ? [] : (nodes.get(ID) ?? []))]))
  }
  return nodes
}

export const namesOf = (reader: Reader, nodes: Iterable<string>): ReadonlyArray<string> =>
  [...nodes].map((id) => reader.get("nodes", id)?.Description.Hostname ?? id).sort()
