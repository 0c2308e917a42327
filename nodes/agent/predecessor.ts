import type { TaskSpec } from "../../core/model/task-spec.ts"

const slotOf = (containerName: string): string => containerName.slice(0, containerName.lastIndexOf("."))

/**
 * Whether a task would write to a volume beside the one that it replaces. Managers do not wait for the tasks of a node that is down, and
 * when it returns, it hears at once that the old one is to end and the new one to start.
 */
export function waitsForPredecessor(
  { ContainerSpec }: TaskSpec,
  containerName: string,
  others: ReadonlyMap<string, { readonly ending: string | undefined }>,
): boolean {
  const writes = ContainerSpec?.Mounts?.some(({ Source, ReadOnly }) => Source && !ReadOnly) ?? false
  return writes && [...others.values()].some(({ ending }) => ending && slotOf(ending) === slotOf(containerName))
}
