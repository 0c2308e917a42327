// Finds the nodes with the data of a mount, even if the cluster has no record of it.

import { isBlank } from "../../../core/model/data/folders.ts"
import type { MountUse } from "../../../core/model/mounts.ts"
import type { ShownVolume } from "../../../scheduler/volumes/view.ts"
import * as api from "../../api/index.ts"
import type { Deployer } from "../events.ts"
import { ask } from "../images/moved-tags.ts"

export const recordOf = ({ volume, folder }: MountUse, volumes: ReadonlyArray<ShownVolume>): ShownVolume | undefined =>
  volumes.find(({ Name, Origin, HostFolder }) =>
    folder ? HostFolder === folder : volume === (Origin?.Kind === "path" ? Origin.Path : Name),
  )

/** Whether a node has files for a mount. Undefined if a request fails or times out. */
export const hasFiles = (
  caller: Deployer,
  nodeId: string,
  { volume, folder }: MountUse,
): Promise<boolean | undefined> =>
  ask(caller, async (engine) => {
    if (folder) return !isBlank((await api.inspectNodeFolder(engine, nodeId, folder)).State)
    if (!volume || !(await api.listNodeVolumes(engine, nodeId)).some(({ Name }) => Name === volume)) return false
    return !(await api.inspectNodeVolume(engine, nodeId, volume)).IsEmpty
  })
