// Infers from past tasks where data is that has no volume record.

import { modeOf, replicasOf } from "../../core/model/defaults.ts"
import { lacksUnpushableImage, type Task } from "../../core/model/task.ts"
import { policyOf } from "../../core/store/policy.ts"
import type { Reader } from "../../core/store/reader.ts"
import { specOf } from "../../core/store/reader.ts"
import { slotKey } from "../../core/store/tables.ts"
import type { Work } from "../../core/work.ts"
import { newestOf } from "../tasks.ts"
import { bindingOf } from "../volumes/binding.ts"
import { hasStarted } from "../volumes/starts.ts"
import { volumesOfTask, writesToHost, writtenFolders } from "./holdings.ts"

export const hadContainer = ({ Status }: Task): boolean => Boolean(Status.ContainerStatus?.ContainerID)

/** The node on which a task's slot has last had a container. */
export const lastNodeOf = (reader: Reader, task: Task): string | undefined =>
  newestOf(reader.find("tasks", "slot", slotKey(task)).filter(hadContainer))?.NodeID

/** Whether the slot's last task of the same version on this node failed because a path or an image is missing there. */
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

/**
 * The node on which a single replica last wrote to host folders, judged by its past tasks. This is for replicas without
 * a folder home: those of plain stacks, and those that have yet to run.
 */
export function nodeOfLastWriter(reader: Reader, task: Task): string | undefined {
  if (!writesToHost(specOf(reader, task)) || !policyOf(reader).knowsVolumes) return undefined
  const spec = reader.get("services", task.ServiceID)?.Spec
  if (spec === undefined || modeOf(spec) !== "replicated" || replicasOf(spec) !== 1) return undefined

  // If the last task was rejected for a missing path, its node lacks the folder and is not returned.
  const earlier = reader.find("tasks", "service", task.ServiceID)
  const last = newestOf(earlier.filter(({ Status }) => Status.ContainerStatus?.ContainerID || lacksPath(Status.Err)))
  return last && !lacksPath(last.Status.Err) ? last.NodeID : undefined
}

const lacksPath = (error = ""): boolean => /invalid mount config|failed to mount local volume/.test(error)

/** Nodes that have a volume, by volume name. */
type VolumeNodes = ReadonlyMap<string, ReadonlySet<string>>

/**
 * The nodes that have each volume. Volumes that several replicas mount may have no home, so the tasks that the cluster
 * remembers count too.
 */
function* volumeNodes(reader: Reader): Work<VolumeNodes> {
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

/** Where past tasks have left data. A plan collects this before it applies its change. */
export interface PastData {
  readonly volumes: VolumeNodes
  /** By slot: the last task that has written to folders of its node. */
  readonly folderWriters: ReadonlyMap<string, Task | undefined>
}

export function* pastData(reader: Reader): Work<PastData> {
  const folderWriters = new Map<string, Task | undefined>()
  for (const task of reader.all("tasks")) {
    yield
    if (task.Slot === undefined || !hasStarted(task) || writtenFolders(specOf(reader, task)).length === 0) continue
    const slot = slotKey(task)
    folderWriters.set(slot, newestOf([folderWriters.get(slot) ?? task, task]))
  }
  return { volumes: yield* volumeNodes(reader), folderWriters }
}
