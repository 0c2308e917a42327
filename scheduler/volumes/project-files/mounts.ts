// Finds the records of the volumes that a task mounts although its spec does not name them.

import { cleanPath } from "../../../core/go/path.ts"
import type { Mount } from "../../../core/model/container-spec.ts"
import { hasKeepLabel, isRandomName, sharedPathOf, type TaskVolume } from "../../../core/model/data/kept-volumes.ts"
import { hasUnnamedData } from "../../../core/model/data/servers.ts"
import { modeOf, replicasOf } from "../../../core/model/defaults.ts"
import { imageVolume, useOf } from "../../../core/model/mounts.ts"
import type { Service, ServiceSpec } from "../../../core/model/service.ts"
import type { Task } from "../../../core/model/task.ts"
import type { TaskSpec } from "../../../core/model/task-spec.ts"
import type { VolumeRecord } from "../../../core/model/volume.ts"
import { policyOf } from "../../../core/store/policy.ts"
import { type Reader, specOf } from "../../../core/store/reader.ts"

export interface KeptMount {
  readonly record: VolumeRecord
  readonly mount: Mount
}

/**
 * Whether a service's unnamed volumes are recorded and kept. That holds without the label too once it has records, so
 * that a rollback does not separate it from its data.
 */
export const keepsVolumes = (reader: Reader, { Spec }: Service): boolean =>
  hasKeepLabel(Spec.Labels) ||
  Spec.TaskTemplate.ContainerSpec?.Mounts?.some(sharedPathOf) ||
  reader.find("volumes", "origin", Spec.Name).some((record) => ownerOf(record) === undefined)

/** The ID of the stack's database whose unnamed data volume this is. Undefined for a volume of a project. */
export const ownerOf = ({ Origin }: VolumeRecord): string | undefined =>
  Origin?.Kind === "anonymous" ? Origin.ServiceID : undefined

/** Whether a service may have records of unnamed volumes: all of them, or only that with its database's data. */
export const mayKeepVolumes = (reader: Reader, service: Service): boolean =>
  keepsVolumes(reader, service) || reader.find("volumes", "origin", service.Spec.Name).length > 0

export const sharedPathsOf = (spec: TaskSpec | undefined): ReadonlyArray<string> =>
  spec?.ContainerSpec?.Mounts?.flatMap((mount) => sharedPathOf(mount) ?? []) ?? []

/**
 * The record of the volume that has a project path's data. If the path was a data folder before it got shipped files,
 * that volume has the path's own name.
 */
export const dataOfPath = (reader: Reader, path: string): VolumeRecord | undefined =>
  reader.get("volumes", path) ??
  reader.find("volumes", "origin", `/${path}`).find(({ Origin }) => Origin?.Kind === "path")

export const secondCopiesOfPath = (reader: Reader, path: string): ReadonlyArray<VolumeRecord> =>
  reader.find("volumes", "origin", `/${path}`).filter(({ Origin }) => Origin?.Kind === "stray")

/** A slot's anonymous volumes, by their targets. */
export function anonymousOfSlot(
  reader: Reader,
  { ID: serviceId, Spec }: Service,
  slot: number,
): ReadonlyMap<string, VolumeRecord> {
  const records = new Map<string, VolumeRecord>()
  if (modeOf(Spec) !== "replicated") return records

  for (const record of reader.find("volumes", "origin", Spec.Name)) {
    const { ID, Origin } = record
    if (Origin?.Kind !== "anonymous" || (Origin.ServiceID ?? serviceId) !== serviceId) continue
    // A single replica may have been in any slot when its volume was adopted, and comes back in slot 1.
    const isInherited = slot === 1 && replicasOf(Spec) === 1 && isRandomName(ID) && !records.has(Origin.Target)
    if (Origin.Slot === slot || isInherited) records.set(Origin.Target, record)
  }
  return records
}

/**
 * The recorded volumes that a new task with this spec has to mount: those of its written paths, and its slot's
 * anonymous ones.
 */
export function keptMounts(reader: Reader, service: Service, spec: TaskSpec, slot: number): ReadonlyArray<KeptMount> {
  const { Mounts = [] } = spec.ContainerSpec ?? {}
  const kept: Array<KeptMount> = []
  for (const mount of Mounts) {
    const path = sharedPathOf(mount)
    const record = path && dataOfPath(reader, path)
    if (record) kept.push({ record, mount })
  }

  for (const [Target, record] of anonymousOfSlot(reader, service, slot)) {
    const mount = Mounts.find((other) => cleanPath(other.Target ?? "") === Target) ?? imageVolume(Target)
    const isKept =
      ownerOf(record) === undefined ||
      keepsVolumes(reader, service) ||
      keepsData(reader, { ...service.Spec, TaskTemplate: spec }, Target)
    if (isKept && useOf(mount).kind === "anonymous") kept.push({ record, mount })
  }
  return kept
}

/** Whether a service outside the projects keeps its unnamed volume at `target`. */
export const keepsData = (reader: Reader, spec: ServiceSpec, target: string): boolean =>
  policyOf(reader).guardsStackData &&
  [...reader.all("clusters")][0]?.VolumePolicy !== "per-node" &&
  hasUnnamedData(spec, target)

/** The recorded volumes on a task's node that it has to mount. Undefined if its service keeps none. */
export function volumesToMount(reader: Reader, task: Task): ReadonlyArray<TaskVolume> | undefined {
  const service = reader.get("services", task.ServiceID)
  if (service === undefined || !keepsVolumes(reader, service)) return undefined
  return keptMounts(reader, service, specOf(reader, task) ?? {}, task.Slot ?? 1)
    .filter(({ record }) => record.Home === task.NodeID)
    .map(({ record, mount }) => {
      const Path = sharedPathOf(mount)
      return { Name: record.ID, ...(Path ? { Path } : { Target: cleanPath(mount.Target ?? "") }) }
    })
}

export const mountsVolume = ({ Status }: Task, name: string): boolean =>
  Status.Volumes?.some(({ Name }) => Name === name) ?? false

export const hasAnonymousData = ({ Status }: Task): boolean =>
  Status.Volumes?.some(({ Target }) => Target !== undefined) ?? false
