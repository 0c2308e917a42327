// Finds the data that a container would not see if it ran outside the cluster's services, as with `docker run` or
// `compose up`.

import type { Mount } from "../../core/model/container-spec.ts"
import { answersIn, detailsLabel } from "../../core/model/data/path-details.ts"
import { pathKey } from "../../core/model/data/project-files.ts"
import { isOfProject } from "../../core/model/labels/project-labels.ts"
import { anchorTarget, usesOf } from "../../core/model/mounts.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { scope, stackNameOf } from "../../core/model/stack.ts"
import type { VolumeRecord } from "../../core/model/volume.ts"
import type { Reader } from "../../core/store/reader.ts"
import { anchoredFolder } from "../folders/anchors.ts"
import { hostOf } from "../volumes/records.ts"
import type { LiveUser } from "../volumes/users.ts"
import type { ShownVolume } from "../volumes/view.ts"

/**
 * The name of the host that has a volume's data, if creating a volume of that name on this node would give an empty
 * one. Undefined while the home is lost or lacks the data, since a user may be restoring a backup here.
 */
export function homeElsewhere(reader: Reader, name: string, nodeId: string): string | undefined {
  const { Home, Fixed, Missing, NewBy, NotLocal } = reader.get("volumes", name) ?? {}
  if (!Fixed || Home === undefined || Home === nodeId || Missing || NewBy || NotLocal) return undefined
  const state = reader.get("nodes", Home)?.Status.State ?? "down"
  return state === "down" ? undefined : hostOf(reader, Home)
}

/** A project as `compose up` would run it on the engine of one node. */
export interface LocalProject {
  readonly stack: string
  readonly nodeId: string
  /**
   * The volumes that the project's containers mount, and the anchors of their host folders. The containers get this
   * node's copy of each.
   */
  readonly mounted: ReadonlyArray<string>
  /**
   * The volumes that a deploy creates for the project's paths. Under `compose up`, the containers mount the checkout's
   * folders instead.
   */
  readonly paths: ReadonlyArray<string>
}

/** The project's protected volumes whose data its containers would not get under `compose up` on that node. */
export const missedData = (
  { stack, nodeId, mounted, paths }: LocalProject,
  volumes: ReadonlyArray<ShownVolume>,
): ReadonlyArray<ShownVolume> =>
  volumes.filter(({ Name, Origin, Policy, HomeID, IsNew, IsMissing }) => {
    if (Policy === "per-node" || HomeID === undefined || IsNew) return false
    if (mounted.includes(Name)) return HomeID !== nodeId || IsMissing
    return paths.includes(Name) || (Origin?.Stack === stack && Origin.Kind !== "merged")
  })

/** The container path at which a project's service writes to a named volume, or to the host folder of an anchor. */
export function writtenTarget(spec: ServiceSpec, name: string): string | undefined {
  if (!isOfProject(spec.Labels)) return undefined
  const uses = usesOf(spec).filter(({ isWritable }) => isWritable)
  const use = uses.find(({ volume }) => volume === name)
  if (use?.kind === "named") return use.target
  return use && uses.find(({ hostPath }) => hostPath && anchorTarget(hostPath) === use.target)?.target
}

/**
 * The spec of a service that returns after `down`, with its mounts replaced by those in which it had data. Undefined if
 * it had none.
 */
export function withFormerMounts(spec: ServiceSpec, volumes: ReadonlyArray<ShownVolume>): ServiceSpec | undefined {
  const Mounts = volumes.flatMap(({ Name, HostFolder, IsNew, FormerMounts = [] }): ReadonlyArray<Mount> => {
    const Target = FormerMounts.find(({ Service }) => Service === spec.Name)?.Target
    return Target && !IsNew ? [{ Type: HostFolder ? "bind" : "volume", Source: HostFolder ?? Name, Target }] : []
  })
  if (Mounts.length === 0) return undefined
  const ContainerSpec = { ...spec.TaskTemplate.ContainerSpec, Mounts }
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec } }
}

/**
 * Whether a service that returns after `down` may find its old data. Host folders and volumes with a driver, such as
 * NFS, always count, because the cluster has no record of them.
 */
export function mayFindData(spec: ServiceSpec, volumes: ReadonlyArray<ShownVolume>): boolean {
  const uses = usesOf(spec).filter(({ isWritable }) => isWritable)
  const isOwn = ({ Name, Origin }: ShownVolume): boolean =>
    (Origin?.Kind === "anonymous" && Origin.Service === spec.Name) ||
    uses.some(({ volume }) => volume === (Origin?.Kind === "path" ? Origin.Path : Name))
  return (
    uses.some(({ kind }) => kind === "host" || kind === "driver") ||
    volumes.some((volume) => !volume.IsNew && isOwn(volume))
  )
}

/**
 * The facts that a volume's record copies from the specs of its services. They are needed after those services have
 * been removed.
 */
export function notesOf({ ID, Origin }: VolumeRecord, users: ReadonlyArray<LiveUser>): Partial<VolumeRecord> {
  const volume = Origin?.Kind === "path" ? Origin.Path : ID
  // An entry with the user's `--path` answer is preferred, since a service may have the path without one, as after a
  // rollback.
  const paths = users.flatMap(({ service: { Spec } }) =>
    detailsLabel
      .value(Spec.Labels)
      .filter(({ Name = "" }) => scope(stackNameOf(Spec) ?? "", pathKey(Name)) === volume)
      .map(({ Name = "" }) => ({ ProjectPath: Name, PathAnswer: new Map(answersIn(Spec)).get(Name) })),
  )
  const HostFolder = anchoredFolder(users)
  return { ...(paths.find(({ PathAnswer }) => PathAnswer) ?? paths[0]), ...(HostFolder && { HostFolder }) }
}

/**
 * Whether a volume stands for a folder of the project. Under docker compose, neither a prune nor `down --volumes` would
 * delete that data.
 */
export const isProjectFolder = ({
  ProjectPath,
  PathAnswer,
  Origin,
}: Pick<VolumeRecord, "ProjectPath" | "PathAnswer" | "Origin">): boolean =>
  Origin ? Origin.Kind === "path" || Origin.Kind === "stray" : (ProjectPath ?? PathAnswer) !== undefined
