// Exports and imports on a simulated engine. Its files are immutable trees, so an export needs no pause.
import * as Result from "effect/Result"
import { type Answer, refuse } from "../../../core/errors.ts"
import { stagedName } from "../../../core/model/volume-import.ts"
import { asideName } from "../../../core/model/volume-mark.ts"
import { pack } from "../../../core/tar/tar.ts"
import { type ExportRequest, exportError } from "../../../nodes/engine/archives.ts"
import { manifestFile } from "../../../nodes/engine/kept/manifest.ts"
import { type Inspected, receiveError, type VolumeCommand } from "../../../nodes/engine/volumes.ts"
import { walk } from "../files/file-system.ts"
import { plainVolume } from "./mounts.ts"
import type { SimulatedEngine } from "./simulated-engine.ts"

export function packVolume(engine: SimulatedEngine, request: ExportRequest, found: Inspected): Answer<Buffer> {
  const error = exportError(request, found)
  const files = engine.volumeFiles(request.name)
  return error ? refuse(502, error) : Result.succeed(pack([[".", files], ...walk(files, ".")]))
}

/** Returns why it fails. `found`: what the engine has under the volume's name. */
export function installImport(
  engine: SimulatedEngine,
  { name, id, labels, isEmpty }: Extract<VolumeCommand, { readonly op: "import" }>,
  found: Inspected,
  now: number,
): string | undefined {
  if (engine.volumeMarks.get(name)?.id === id) return undefined
  const find = (wanted: string) => engine.volumes().find(({ Name }) => Name === wanted)
  const staged = stagedName(name, id)
  if (!isEmpty && !find(staged)) return `volume ${staged} with the archive's files was removed`
  const error = receiveError(name, found)
  if (error !== undefined) return error

  const old = engine.volumeFiles(name)
  if (old.entries.size > 0) engine.putVolume(plainVolume(asideName(name, id), now), old)
  engine.putVolume(find(name) ?? plainVolume(name, now, labels), engine.volumeFiles(staged))
  if (engine.volumeFolder.stat(`${name}/${manifestFile}`)) engine.volumeFolder.remove(`${name}/${manifestFile}`)
  engine.volumeMarks.set(name, { id, generation: 0 })
  engine.removeVolume(staged)
  return undefined
}
