import type { Work } from "../../core/files/work.ts"
import type { Task } from "../../core/model/task.ts"
import type { TaskSpec } from "../../core/model/task-spec.ts"
import { type Reader, specRecordOf } from "../../core/store/reader.ts"
import { bindingOf } from "../volumes/binding.ts"
import { claimsOfTask } from "../volumes/claims.ts"

const network = /^(nfs|cifs|smb|ceph|gluster)/

/** Named volumes of a spec whose data stays on the node. Anonymous and network volumes are left out. */
export function localVolumes(spec: TaskSpec | undefined): ReadonlyArray<string> {
  return (spec?.ContainerSpec?.Mounts ?? []).flatMap(({ Type, Source, VolumeOptions }) => {
    const { Name = "", Options } = VolumeOptions?.DriverConfig ?? {}
    const isLocal = (Name === "" || Name === "local") && !network.test(Options?.type ?? "")
    return Type === "volume" && Source !== undefined && Source !== "" && isLocal ? [Source] : []
  })
}

/** The same for a task, with the names of its slot. */
export function volumesOfTask(reader: Reader, task: Task): ReadonlyArray<string> {
  const claims = claimsOfTask(reader, task)
  return localVolumes(specRecordOf(reader, task)?.Spec).map(
    (source) => claims.find(({ mount }) => mount.Source === source)?.name ?? source,
  )
}

/** Nodes that have a volume, by volume name. */
export type VolumeNodes = ReadonlyMap<string, ReadonlySet<string>>

/** Volumes that several replicas mount have no record, so the tasks that the cluster remembers count too. */
export function* volumeNodes(reader: Reader): Work<VolumeNodes> {
  const nodes = new Map<string, Set<string>>()
  for (const task of reader.all("tasks")) {
    yield
    const { NodeID, Status } = task
    const hasRun = Status.State === "running" || (Status.ContainerStatus?.ContainerID ?? "") !== ""
    if (NodeID === undefined || !hasRun || !reader.get("nodes", NodeID)) continue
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
