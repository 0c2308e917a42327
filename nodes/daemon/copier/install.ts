import fs from "node:fs"
import { dirname, join } from "node:path"
import { ancestorDigest, judgeCopy } from "../../../core/model/data/volume-mark.ts"
import { manifestFile } from "../../engine/project-files/manifest.ts"
import { unpackAside } from "../../engine/project-files/set-aside.ts"
import { receiveError, type VolumeCommand } from "../../engine/volumes.ts"
import { flushFolder } from "../files/flush.ts"
import { volumeAt } from "./disk-files.ts"
import type { EngineVolumes } from "./engine-volumes.ts"
import type { IncomingFolder } from "./incoming.ts"
import { readMark, removeMark, writeMark } from "./marks.ts"
import { PermanentError } from "./permanent-error.ts"
import { flush } from "./programs.ts"
import { errorCode, isEmptyFolder, isUnchanged } from "./tree.ts"

type Install = Extract<VolumeCommand, { readonly op: "install" }>
type Engine = Pick<EngineVolumes, "create" | "find" | "inspect">

/**
 * Makes a sealed copy the data of its volume, with one rename. After a crash at any step it can be repeated. Returns
 * whether another volume of that name was set aside.
 */
export async function install(engine: Engine, copy: IncomingFolder, command: Install): Promise<boolean> {
  const { name, id, aside, mark } = command
  const seal = copy.sealOf(id)
  if (seal === undefined) throw new Error(`the copy in ${copy.path} is gone`)
  if (!seal.isShared && fs.existsSync(copy.data)) {
    const data = await engine.create(name, seal.labels)
    await replace(engine, copy, data, command)
    if (mark) await writeMark(data, mark)
  } else {
    const data = (await engine.find(name))?.Mountpoint
    // The volume may have been pruned since it was installed, and created again.
    if (data === undefined || (mark && !seal.isShared && judgeCopy(readMark(data), { mark }) !== "current"))
      throw new Error(`volume ${name} is not known to be the copy that was installed`)
    if (mark && seal.isShared) await writeMark(data, mark)
  }
  return (await engine.find(aside)) !== undefined
}

async function replace(engine: Engine, copy: IncomingFolder, data: string, command: Install): Promise<void> {
  const place = isEmptyFolder(data) ? undefined : await placeForOldFiles(engine, copy, data, command)
  const error = receiveError(command.name, await engine.inspect(command))
  if (error !== undefined) throw new Error(error)
  // The old mark is removed first, so that after a power cut it cannot vouch for the new files.
  await removeMark(data)
  if (fs.existsSync(copy.aside)) {
    unpackAside(...volumeAt(data), fs.readFileSync(copy.aside))
    await flush(dirname(data))
  }
  if (fs.existsSync(copy.manifest)) fs.renameSync(copy.manifest, join(dirname(data), manifestFile))
  try {
    if (place !== undefined) await moveFolder(data, place)
    await moveFolder(copy.data, data)
  } catch (failure) {
    if (place !== undefined && !fs.existsSync(data)) await moveFolder(place, data)
    throw new PermanentError(`cannot replace ${data}: ${String(errorCode(failure))}`)
  }
  await flushFolder(copy.path)
}

/**
 * Returns the folder to move the volume's old files to. If they are an unchanged earlier copy of the same data, they go
 * into the incoming folder, which is deleted when the move is over. Any other files become a new volume.
 */
async function placeForOldFiles(engine: Engine, copy: IncomingFolder, data: string, command: Install): Promise<string> {
  const digest = ancestorDigest(readMark(data), command.mark)
  const isAncestor = digest !== undefined && (await isUnchanged(data, digest))
  return isAncestor ? fs.mkdtempSync(join(copy.path, "replaced-")) : engine.create(command.aside, {})
}

export async function moveFolder(from: string, to: string): Promise<void> {
  fs.renameSync(from, to)
  await flushFolder(dirname(to))
}

/**
 * The code of the error with which a rename between two folders would fail. Equal device numbers prove nothing, because
 * a bind mount has them too. The kernel compares the mounts before it looks for the file, so the test rename needs no
 * real file.
 */
export function renameError(from: string, to: string): unknown {
  try {
    fs.renameSync(join(from, ".absent"), join(to, ".absent"))
    return undefined
  } catch (error) {
    return errorCode(error) === "ENOENT" ? undefined : errorCode(error)
  }
}

/** Throws if nothing can be renamed from `incoming` into `folder`. */
export function proveRename(incoming: string, folder: string): void {
  const code = renameError(incoming, folder)
  if (code === undefined) return
  const reason = code === "EXDEV" ? "they are on different mounts" : String(code)
  throw new PermanentError(`a copy cannot be renamed from ${incoming} into ${folder}: ${reason}`)
}

/**
 * The folder in which a daemon receives copies. It is beside the engine's `volumes` folder, or inside it if that is a
 * mount of its own, because a rename cannot cross mounts.
 */
export function incomingRoot(dataRoot: string, daemon: string): string {
  const volumes = join(dataRoot, "volumes")
  if (renameError(dataRoot, volumes) === "EXDEV") return join(volumes, `.drydock-incoming-${daemon}`)
  return join(dataRoot, "drydock-incoming", daemon)
}
