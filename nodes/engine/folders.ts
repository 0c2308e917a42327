// What real and simulated hosts answer about a host folder.

import { isWithin } from "../../core/model/databases.ts"
import type { FolderState } from "../../core/model/folders.ts"
import type { FolderWriter, Inspected, VolumeJob } from "./volumes.ts"

const foundAs = { missing: "absent", empty: "plain", filled: "plain", unknown: "not-local" } as const

/** `all`: the writers of any folder. */
export const inspectedFolder = (
  { name, id }: VolumeJob,
  state: FolderState,
  all: ReadonlyArray<FolderWriter>,
): Inspected => ({
  type: "inspected",
  name,
  id,
  found: foundAs[state],
  isEmpty: state === "empty",
  containers: [],
  writers: all.filter(({ folder }) => isWithin(folder, name) || isWithin(name, folder)),
})
