import { statfs } from "node:fs/promises"
import * as Effect from "effect/Effect"
import { reporting, unreadable } from "../../../core/unexpected.ts"

const spareShare = 0.1
const spare_bytes_max = 5 * 2 ** 30

/**
 * Whether a disk is nearly full. If it `wasLow`, it needs some more space to recover, so that a disk at the limit is
 * not reported again and again.
 */
export const isNearlyFull = (free_bytes: number, total_bytes: number, wasLow: boolean): boolean =>
  free_bytes < Math.min(total_bytes * spareShare, spare_bytes_max) * (wasLow ? 1.2 : 1)

/**
 * The first of these folders whose disk is nearly full. `before` is the previous result. A folder that cannot be read,
 * as the engine's may be, is skipped.
 */
export const findLowSpace = (
  folders: ReadonlyArray<string>,
  before: string | undefined,
): Effect.Effect<string | undefined> =>
  Effect.promise(async () => {
    for (const folder of folders) {
      const disk = await statfs(folder).catch(reporting("cannot measure a disk", ...unreadable))
      if (disk && isNearlyFull(disk.bavail * disk.bsize, disk.blocks * disk.bsize, folder === before)) return folder
    }
    return undefined
  }).pipe(Effect.timeoutOrElse({ duration: "2 seconds", orElse: () => Effect.succeed(before) }))
