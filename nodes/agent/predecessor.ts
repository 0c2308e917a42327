import type { Mount } from "../../core/model/container-spec.ts"
import { writtenSources } from "../../scheduler/data/sharing.ts"

/**
 * A task's container, with its mounts. The mounts are unknown for a container that was found after its task was
 * removed.
 */
export interface MountingTask {
  /** The container's name: service.slot.taskID. */
  readonly name: string
  readonly mounts: ReadonlyArray<Mount> | undefined
}

const slotName = ({ name }: MountingTask): string => name.slice(0, name.lastIndexOf("."))

/**
 * Whether `task` must wait for the stopping task `ending`, because it may replace that task as the writer of a volume.
 * The node has to check this: managers wait neither for a removed service, which may live on under another name, nor
 * for a node that is down.
 */
export function waitsForPredecessor(
  task: MountingTask,
  ending: MountingTask,
  isTracked: (volume: string) => boolean,
): boolean {
  const written = writtenSources(task.mounts)
  if (written.length === 0) return false
  if (slotName(ending) === slotName(task)) return true
  return written
    .filter(isTracked)
    .some((name) => ending.mounts === undefined || writtenSources(ending.mounts).includes(name))
}
