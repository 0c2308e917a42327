// As `nodes/api/drydock/volume-archives.ts` has it, which is loaded later.

import type * as VolumeArchives from "../../nodes/api/drydock/volume-archives.ts"
import { later } from "./later.ts"

export const exportVolume: typeof VolumeArchives.exportVolume = (...args) =>
  later().volumeArchives.exportVolume(...args)
export const importVolume: typeof VolumeArchives.importVolume = (...args) =>
  later().volumeArchives.importVolume(...args)
