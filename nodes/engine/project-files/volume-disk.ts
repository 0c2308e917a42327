import type { Work } from "../../../core/work.ts"
import type { Writes } from "./manifest.ts"
import type { VolumeFiles } from "./volume-files.ts"

/** The volumes of a real engine on the daemon's host. */
export interface VolumeDisk {
  readonly files: VolumeFiles
  /** Runs work on the files, one job at a time, and lets the daemon's other work continue meanwhile. */
  run<A>(work: Work<A>): Promise<A>
  /** Writes all files to disk. */
  flush(): Promise<void>
  /** Whether the volume has a mark, which means that the managers know it as data. */
  isMarked(volume: string): boolean
  /** Calls back at the first write to a copy of a path, and at the first in each further place. */
  watch(volume: string, onWritten: (writes: Writes) => void): Promise<void>
  unwatch(volume: string): void
}

/** Opens the engine's volumes. Resolves to undefined if the daemon cannot reach them. */
export type OpenDisk = () => Promise<VolumeDisk | undefined>
