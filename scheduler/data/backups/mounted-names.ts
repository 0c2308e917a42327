// Says which volume or host folder a mount stands for, on a node and in a slot.

import * as Result from "effect/Result"
import type { Mount } from "../../../core/model/container-spec.ts"
import { boundDevice, useOf } from "../../../core/model/mounts.ts"
import type { Node } from "../../../core/model/node.ts"
import type { Service } from "../../../core/model/service.ts"
import { expand } from "../../../core/task-template.ts"

/** The place of a task, as far as templates can refer to it. */
export interface TaskPlace {
  readonly node: Pick<Node, "ID"> & { readonly Description: Pick<Node["Description"], "Hostname" | "Platform"> }
  readonly slot?: number | undefined
  readonly taskId?: string | undefined
}

/**
 * The name of the plain local volume, or the path of the host folder, that a mount gives a task. Undefined for every
 * other kind of mount, and for system paths.
 */
export function mountedName(
  { ID, Spec }: Service,
  mount: Mount,
  { node, slot, taskId = "" }: TaskPlace,
): string | undefined {
  const { Name, Labels = {} } = Spec
  const Slot = slot === undefined ? node.ID : String(slot)
  const Source = Result.getOrUndefined(
    expand(mount.Source ?? "", {
      Service: { ID, Name, Labels },
      Node: { ID: node.ID, Hostname: node.Description.Hostname, Platform: node.Description.Platform },
      Task: { ID: taskId, Name: `${Name}.${Slot}.${taskId}`, Slot },
    }),
  )
  const { folder, kind } = useOf({ ...mount, Source: Source ?? "" })
  return folder ?? (kind === "named" ? Source : undefined)
}

/** Whether a mount is a volume whose data only its driver can reach. A tmpfs has no data, and `o: bind` is a folder. */
export function needsDriver(mount: Mount): boolean {
  const { Options } = mount.VolumeOptions?.DriverConfig ?? {}
  return useOf(mount).kind === "driver" && boundDevice(Options) === undefined && Options?.type !== "tmpfs"
}
