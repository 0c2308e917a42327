import type { Folder } from "../../../core/files/entry.ts"
import type { CopyMark } from "../../../core/model/data/volume-mark.ts"
import type { LocalVolume } from "../../../sim/docker/engine/volumes/mounts.ts"
import type { Host } from "../../../sim/world/host.ts"
import type { World } from "../../../sim/world/world.ts"

/** A volume as it was on a disk. */
export interface VolumeSnapshot {
  readonly volume: LocalVolume
  readonly files: Folder
  readonly mark: CopyMark | undefined
}

export const takeSnapshot = ({ engine }: Host): ReadonlyArray<VolumeSnapshot> =>
  engine
    .volumes()
    .map((volume) => ({ volume, files: engine.volumeFiles(volume.Name), mark: engine.volumeMarks.get(volume.Name) }))

/** Cuts the host's power, and starts it with these volumes as they were. */
export function bootSnapshot(host: Host, snapshot: ReadonlyArray<VolumeSnapshot>): void {
  host.crash()
  for (const { volume, files, mark } of snapshot) {
    host.engine.putVolume(volume, files)
    if (mark) host.engine.volumeMarks.set(volume.Name, mark)
    else host.engine.volumeMarks.delete(volume.Name)
  }
  host.start()
}

/** Starts a second host with a worker's identity and volumes. */
export function bootClone(world: World, original: Host): Host {
  const clone = world.addHost(`${original.name}-clone`)
  if (original.identity) clone.presetIdentity(original.identity)
  bootSnapshot(clone, takeSnapshot(original))
  return clone
}
