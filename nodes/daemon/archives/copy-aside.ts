import { once } from "node:events"
import { PassThrough } from "node:stream"
import type { VolumeArchives } from "../../engine/archives.ts"
import { type EngineVolumes, plainFolder } from "../copier/engine-volumes.ts"
import { copyError } from "../copier/programs.ts"
import type { CopyAside, EngineCopier } from "./copy-by-engine.ts"

/**
 * The longest time for which the volume's writers are paused, as in `volume export`. Usually nothing is paused, because
 * the other services only read.
 */
const pause_ms_max = 30_000

/**
 * Copies a volume or host folder for a later rollback. Usually this is an export that goes straight into a new volume,
 * which stays empty until the copy is complete.
 */
export async function copyAside(
  engine: EngineVolumes,
  archives: VolumeArchives,
  copier: EngineCopier,
  command: CopyAside,
): Promise<void> {
  const { name, volume, containerId, target } = command
  await copier.removeIncomplete(name)

  // An existing copy is kept, because an earlier attempt of the job may have overwritten the original since.
  const { found, isEmpty } = await engine.inspect(command)
  if (found !== "absent" && !isEmpty) return
  if (copyError((await engine.identify()).dataRoot) !== undefined) return copier.copy(command)

  // Only the engine is sure to see a host folder, or all of a driver's volume.
  if (volume === undefined) return archives.stage(name, engine.readMount(containerId, target))
  const isPlain = plainFolder(await engine.find(volume)) !== undefined
  return isPlain ? archives.stage(name, exported(archives, volume)) : copier.copy(command)
}

async function* exported(archives: VolumeArchives, name: string): AsyncGenerator<Uint8Array> {
  const pipe = new PassThrough()
  const gone = new AbortController()
  const sink = {
    begin: () => {},
    async write(bytes: Uint8Array) {
      gone.signal.throwIfAborted()
      if (!pipe.write(bytes)) await once(pipe, "drain", { signal: gone.signal })
    },
  }
  archives.export({ copies: [{ name }], pause_ms_max }, sink, gone.signal).then(
    () => pipe.end(),
    (error: Error) => pipe.destroy(error),
  )
  try {
    yield* pipe
  } finally {
    gone.abort()
  }
}
