import { usesOf } from "../../core/model/mounts.ts"
import type { Service } from "../../core/model/service.ts"
import { descope, stackNameOf } from "../../core/model/stack.ts"
import type { Reader } from "../../core/store/reader.ts"
import { hostOf } from "../volumes/records.ts"

/** A mount through which a service writes to a host folder. No export has such a folder. */
export interface FolderWriter {
  readonly Path: string
  /** The host name of a node on which the service runs, or has last run. */
  readonly Node: string
  readonly Service: string
  /** The mount as `compose cp` takes it, after its project or stack: "shop web:/uploads". Without a stack, "-" comes first. */
  readonly Mount: string
}

/** A service's writable host folders on each of its nodes, whichever command has deployed it. */
export function folderWritersOf(reader: Reader, { ID, Spec, FolderHomes = {} }: Service): ReadonlyArray<FolderWriter> {
  const uses = usesOf(Spec).filter(({ folder, isWritable }) => folder !== undefined && isWritable)
  if (uses.length === 0) return []

  const homes = Object.values(FolderHomes).map(({ Node }) => Node)
  const tasks = reader.find("tasks", "service", ID).filter(({ Status }) => Status.ContainerStatus?.ContainerID)
  const running = tasks.filter(({ Status }) => Status.State === "running")
  const present = [...homes, ...running.flatMap(({ NodeID }) => NodeID ?? [])]
  const nodeIds = new Set(present.length > 0 ? present : tasks.flatMap(({ NodeID }) => NodeID ?? []))

  const stack = stackNameOf(Spec)
  const service = stack ? `${stack} ${descope(stack, Spec.Name)}` : `- ${Spec.Name}`
  return [...nodeIds].flatMap((nodeId) =>
    uses.map(({ folder = "", target }) => ({
      Path: folder,
      Node: hostOf(reader, nodeId),
      Service: Spec.Name,
      Mount: `${service}:${target}`,
    })),
  )
}
