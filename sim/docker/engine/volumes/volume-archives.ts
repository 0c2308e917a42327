// Exports and imports on a simulated engine. Its files are immutable trees, so an export needs no pause.

import * as Result from "effect/Result"
import { type Answer, refuse } from "../../../../core/errors.ts"
import { bytesOf } from "../../../../core/files/bytes.ts"
import { type Entry, folder } from "../../../../core/files/entry.ts"
import { stagedName } from "../../../../core/model/data/volume-import.ts"
import { asideName } from "../../../../core/model/data/volume-mark.ts"
import { pack } from "../../../../core/tar/tar.ts"
import { type ExportedCopy, exportError } from "../../../../nodes/engine/archives.ts"
import { manifestFile } from "../../../../nodes/engine/project-files/manifest.ts"
import { type Inspected, receiveError, type VolumeCommand } from "../../../../nodes/engine/volumes.ts"
import { walk } from "../../files/file-system.ts"
import type { SimulatedEngine } from "../simulated-engine.ts"
import { plainVolume } from "./mounts.ts"

export function packVolume(engine: SimulatedEngine, request: ExportedCopy, found: Inspected): Answer<Buffer> {
  const error = exportError(request, found)
  const files = engine.volumeFiles(request.name)
  return error ? refuse(502, error) : Result.succeed(pack([[".", files], ...walk(files, ".")]))
}

/**
 * Installs an imported archive, and returns the error if that fails. `found` is what the engine has under the volume's
 * name.
 */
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

/** Copies a container's data into a new volume, and returns the error if that fails. */
export function copyAside(
  engine: SimulatedEngine,
  { name, volume, containerId, target }: Extract<VolumeCommand, { readonly op: "copy-aside" }>,
  now: number,
): string | undefined {
  if (engine.volumeFiles(name).entries.size > 0) return undefined
  const container = engine.container(containerId)
  if (container === undefined) return `No such container: ${containerId}`

  const fileName = bytesOf(target.replace(/^.*\//, ""))
  const isNamed = volume !== undefined && container.Volumes.includes(volume)
  const found = isNamed
    ? engine.volumeFiles(volume)
    : detached(engine.files(container).find(bytesOf(target)) ?? folder())
  const files = found.type === "folder" ? found : folder({}, new Map([[fileName, found]]))
  engine.putVolume(plainVolume(name, now), files)
  return undefined
}

/** A copy of an entry with folders of its own, because those of a mounted tree change in place. */
const detached = (entry: Entry): Entry =>
  entry.type === "folder"
    ? { ...entry, entries: new Map(Array.from(entry.entries, ([name, inner]) => [name, detached(inner)])) }
    : entry
