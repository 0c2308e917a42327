import type { Instant } from "../../core/instant.ts"
import type { Mount } from "../../core/model/container-spec.ts"
import { checkoutOwnerLabel, dataFolderLabel, sharedPathOf, type TaskVolume } from "../../core/model/kept-volumes.ts"
import { useOf } from "../../core/model/mounts.ts"
import { namespaceLabel } from "../../core/model/stack.ts"
import { writtenSources } from "../../scheduler/data/sharing.ts"
import type { KeptVolumes } from "../engine/engine.ts"
import type { Assignment } from "../protocol/dispatcher.ts"
import { type MountingTask, waitsForPredecessor } from "./predecessor.ts"
import type { VolumeController } from "./volumes/controller.ts"
import type { PendingStart } from "./volumes/guard-job.ts"

/** What the engine needs in order to keep a task's unnamed volumes. Those of jobs are disposable. */
export function keptVolumes({ task, volumes, serviceName, serviceLabels = {} }: Assignment): KeptVolumes | undefined {
  if (volumes === undefined) return undefined
  const stack = serviceLabels[namespaceLabel]
  const keys = Object.keys(serviceLabels).filter((key) => key.startsWith(dataFolderLabel))
  return {
    volumes,
    ownerUid: Number(serviceLabels[checkoutOwnerLabel]) || 0,
    labels: stack === undefined ? {} : { [namespaceLabel]: stack },
    dataFolders: keys.map((key) => key.slice(dataFolderLabel.length)),
    ...(task.JobIteration === undefined && { prefix: `${serviceName}.${task.Slot ?? "global"}` }),
  }
}

/** A spec's mounts, and those of the data that it does not name. */
export function withUnnamed(mounts: ReadonlyArray<Mount>, volumes: ReadonlyArray<TaskVolume>): ReadonlyArray<Mount> {
  const data = volumes.filter(({ Path, Written }) => Path === undefined || Written !== undefined)
  const isReader = (path: string): boolean =>
    mounts.every((mount) => sharedPathOf(mount) !== path || !useOf(mount).isWritable)
  return [
    ...mounts,
    ...data.map(({ Name, Path }) => ({ Source: Name, ReadOnly: Path !== undefined && isReader(Path) })),
  ]
}

interface Neighbours {
  readonly controllers: ReadonlyMap<string, { readonly ending: MountingTask | undefined }>
  readonly volumes?: VolumeController | undefined
}

/** Holds a task's container until its predecessors have stopped, and its volumes are shown to be its data. */
export class MountCheck {
  #start: (PendingStart & { readonly containerId: string }) | undefined
  /** Why the task waits, if that is for another writer. */
  obstacle: string | undefined

  passes(
    now: Instant,
    { controllers, volumes }: Neighbours,
    { task, serviceName }: Assignment,
    own: MountingTask & { readonly containerId: string },
  ): boolean {
    const { mounts = [], containerId } = own
    if (mounts.length === 0) return true
    const isTracked = (name: string): boolean => volumes?.isTracked(name) ?? false
    for (const { ending } of controllers.values())
      if (ending && waitsForPredecessor(own, ending, isTracked)) return false

    const isRetry = this.#start?.obstacle !== undefined
    if (isRetry) this.obstacle = this.#start?.obstacle
    if (isRetry || this.#start?.containerId !== containerId) {
      const written = writtenSources(mounts)
      this.#start = { taskId: task.ID, containerId, name: own.name, service: serviceName, written, isRetry }
    }

    const names = mounts.flatMap(({ Source }) => Source ?? [])
    const isPermitted = volumes?.permits(now, this.#start, names) ?? true
    if (isPermitted) this.obstacle = undefined
    return isPermitted
  }
}
