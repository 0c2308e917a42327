// Whether a task's data survives a move to another node.

import type { Work } from "../../core/files/work.ts"
import { modeOf, replicasOf } from "../../core/model/defaults.ts"
import { anchorTarget, mountsOf } from "../../core/model/mounts.ts"
import type { Service, ServiceSpec } from "../../core/model/service.ts"
import type { Task } from "../../core/model/task.ts"
import type { VolumePolicy } from "../../core/model/volume.ts"
import { type Reader, specOf } from "../../core/store/reader.ts"
import { slotKey } from "../../core/store/tables.ts"
import { isDesiredRunning, newestOf } from "../tasks.ts"
import { boundVolumes } from "../volumes/binding.ts"
import { type Claim, claimsOfService, claimsOfSpec } from "../volumes/claims.ts"
import { hasAnonymousData } from "../volumes/kept/mounts.ts"
import { hasStarted } from "../volumes/starts.ts"
import type { ShownVolume } from "../volumes/view.ts"
import { foldersOf } from "./folders.ts"
import { localVolumes, volumesOfTask, writesToHost, writtenFolders } from "./holdings.ts"
import { type VolumeNodes, volumeNodes } from "./whereabouts.ts"

/** Whether a new task of the service would return to the node of the old one, or start without its data. */
export function hasDataOnNodes(reader: Reader, service: Service): boolean {
  const { TaskTemplate } = service.Spec
  if (localVolumes(TaskTemplate).length > 0 || claimsOfService(reader, service, 1).length > 0) return true
  // Replicas that all name one folder take any node's, as they do with logs.
  const hasFolderForEach = writtenFolders(TaskTemplate).some((path) => path.includes(".Task.Slot"))
  const hasFolder = writesToHost(TaskTemplate) || foldersOf(service.Spec).length > 0
  if (hasFolderForEach || (replicasOf(service.Spec) === 1 && hasFolder)) return true
  // An empty anonymous volume counts: it may be written at any time. A written path has a claim.
  return reader.find("tasks", "service", service.ID).some((task) => isDesiredRunning(task) && hasAnonymousData(task))
}

/** Where data is before a planned change. */
export interface DataBefore {
  readonly volumes: VolumeNodes
  /** By slot: the last task that has written to folders of its node. */
  readonly folderWriters: ReadonlyMap<string, Task | undefined>
}

export function* dataBefore(reader: Reader): Work<DataBefore> {
  const folderWriters = new Map<string, Task | undefined>()
  for (const task of reader.all("tasks")) {
    yield
    if (task.Slot === undefined || !hasStarted(task) || writtenFolders(specOf(reader, task)).length === 0) continue
    const slot = slotKey(task)
    folderWriters.set(slot, newestOf([folderWriters.get(slot) ?? task, task]))
  }
  return { volumes: yield* volumeNodes(reader), folderWriters }
}

export interface LeftData {
  readonly store: "volume" | "folder"
  readonly name: string
  /** The IDs of the nodes that have it. */
  readonly nodes: Iterable<string>
}

/** The data that a task does not find on its node. A protected volume is never among it: that moves, or the task waits. */
export function* leftBy(reader: Reader, task: Task, { volumes, folderWriters }: DataBefore): Iterable<LeftData> {
  const bound = boundVolumes(reader, task).map(({ ID }) => ID)
  for (const name of volumesOfTask(reader, task)) {
    const nodes = volumes.get(name)
    if (nodes && !nodes.has(task.NodeID ?? "") && !bound.includes(name)) yield { store: "volume", name, nodes }
  }

  const earlier = folderWriters.get(slotKey(task))?.NodeID
  if (earlier === undefined || earlier === task.NodeID) return
  for (const name of writtenFolders(specOf(reader, task))) yield { store: "folder", name, nodes: [earlier] }
}

/** Whether the user has said that each node has its own copy of the volume. */
export const mayBeLeft = (spec: ServiceSpec, slot: number | undefined, volume: string): boolean =>
  claimsOfSpec(spec, slot).some(({ name, label }) => name === volume && label === "per-node")

/** What a drain does with each local volume of a slot, for a client that has no plan. */
export function policiesOf(
  spec: ServiceSpec,
  slot: number | undefined,
  known: ReadonlyArray<ShownVolume>,
): ReadonlyArray<readonly [volume: string, policy: VolumePolicy]> {
  const claims = claimsOfSpec(spec, slot)
  return localVolumes(spec.TaskTemplate).map((source) => {
    const claim = claims.find(({ mount }) => mount.Source === source)
    const record = claim?.label === "per-node" ? undefined : known.find(({ Name }) => Name === claim?.name)
    return [claim?.name ?? source, record?.Policy ?? "per-node"]
  })
}

/** The written folders that no anchor keeps the service with. */
export const looseFolders = (spec: ServiceSpec): ReadonlyArray<string> =>
  writtenFolders(spec.TaskTemplate).filter(
    (path) => !mountsOf(spec).some(({ Target }) => Target === anchorTarget(path)),
  )

/** The claims of a service's only writer about which no label of the stack says anything. One label counts for all. */
export function unlabelledClaims(spec: ServiceSpec, stack: ReadonlyArray<ServiceSpec>): ReadonlyArray<Claim> {
  if (modeOf(spec) !== "replicated") return []
  const labelled = stack.flatMap((other) => claimsOfSpec(other)).flatMap(({ name, label }) => (label ? name : []))
  return claimsOfSpec(spec).filter(({ name, isWritable }) => isWritable && !labelled.includes(name))
}
