import type { TaskSpec } from "../../core/model/task-spec.ts"

const slotOf = (containerName: string): string => containerName.slice(0, containerName.lastIndexOf("."))

/**
 * Whether a task must wait because the task that it replaces may still write to the same volume. Managers do not wait
 * for tasks on a node that is down, so a returning node gets the stop and the start at the same time.
 */
export function waitsForPredecessor(
  { ContainerSpec }: TaskSpec,
  containerName: string,
  others: ReadonlyMap<string, { readonly ending: string | undefined }>,
): boolean {
  const writes = ContainerSpec?.Mounts?.some(({ Source, ReadOnly }) => Source && !ReadOnly) ?? false
  return writes && [...others.values()].some(({ ending }) => ending && slotOf(ending) === slotOf(containerName))
}
