import { usesOf } from "../../core/model/mounts.ts"
import type { Service, ServiceSpec } from "../../core/model/service.ts"
import type { Task } from "../../core/model/task.ts"
import type { Reader } from "../../core/store/reader.ts"

/* What a command must know so that it takes no data from a service. */

export const writesData = (spec: ServiceSpec): boolean =>
  usesOf(spec).some(
    ({ mount, isWritable, isDisposable, isOnHostDisk }) =>
      isWritable && !isDisposable && (mount.Type === "volume" || isOnHostDisk),
  )

export const hadContainer = ({ Status }: Task): boolean => Boolean(Status.ContainerStatus?.ContainerID)

/** The IDs of the nodes on which a service, or one of its slots, has last written data. */
export function nodesWithData(reader: Reader, { ID, Spec }: Service, slot?: number): ReadonlySet<string> {
  const homes = reader
    .find("volumes", "service", Spec.Name)
    .flatMap(({ Home, Fixed, NotLocal, Users }) =>
      Users.filter(({ Service, Slot = slot }) => !NotLocal && Service === Spec.Name && Slot === (slot ?? Slot)).flatMap(
        ({ DataOn, Node, Nodes }) => (Fixed ? Home : (DataOn ?? Nodes?.[slot ?? 0] ?? Node)) ?? [],
      ),
    )
  if (homes.length > 0 || !writesData(Spec)) return new Set(homes)

  // A host's folder has no record.
  const tasks = reader
    .find("tasks", "service", ID)
    .filter((task) => hadContainer(task) && task.Slot === (slot ?? task.Slot))
  return new Set(tasks.flatMap(({ NodeID }) => NodeID ?? []))
}
