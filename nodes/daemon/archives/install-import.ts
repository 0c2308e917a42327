import fs from "node:fs"
import { dirname, join } from "node:path"
import { stagedName } from "../../../core/model/data/volume-import.ts"
import { asideName } from "../../../core/model/data/volume-mark.ts"
import { reporting } from "../../../core/unexpected.ts"
import { manifestFile } from "../../engine/project-files/manifest.ts"
import { receiveError, type VolumeCommand } from "../../engine/volumes.ts"
import type { EngineVolumes } from "../copier/engine-volumes.ts"
import { moveFolder, proveRename } from "../copier/install.ts"
import { readMark, removeMark, writeMark } from "../copier/marks.ts"
import { PermanentError } from "../copier/permanent-error.ts"
import { isEmptyFolder } from "../copier/tree.ts"

type Import = Extract<VolumeCommand, { readonly op: "import" }>
type Engine = Pick<EngineVolumes, "create" | "find" | "inspect" | "remove">

const hasIdentity = (mark: ReturnType<typeof readMark>, id: string): boolean =>
  typeof mark === "object" && mark.id === id

/**
 * Gives a volume the files of an unpacked archive. After a crash at any step it can be repeated. Returns whether other
 * files were set aside.
 */
export async function installImport(engine: Engine, command: Import): Promise<boolean> {
  const { name, id, isEmpty } = command
  const staged = stagedName(name, id)
  const found = await engine.inspect(command)
  if (!hasIdentity(found.mark, id)) {
    const error = receiveError(name, found)
    if (error !== undefined) throw new Error(error)
    const source = isEmpty ? await engine.create(staged, {}) : (await engine.find(staged))?.Mountpoint
    if (source === undefined) throw new PermanentError(`volume ${staged} with the archive's files was removed`)
    await replaceFiles(engine, command, source)
  }
  await engine.remove(staged).catch(reporting("cannot remove the empty volume of an import"))
  return (await engine.find(asideName(name, id))) !== undefined
}

async function replaceFiles(engine: Engine, { name, id, labels }: Import, source: string): Promise<void> {
  const data = await engine.create(name, labels)
  // This mark records that the old files have been moved out, so any files that are there are the new ones.
  const cleared = { id: `${id}-cleared`, generation: 0 }

  if (!hasIdentity(readMark(data), cleared.id)) {
    proveRename(source, data)
    const aside = isEmptyFolder(data) ? undefined : await engine.create(asideName(name, id), {})
    await removeMark(data)
    if (aside !== undefined) await moveFolder(data, aside)
    fs.rmSync(join(dirname(data), manifestFile), { force: true })
    await writeMark(data, cleared)
  }

  if (fs.existsSync(source)) await moveFolder(source, data)
  await writeMark(data, { id, generation: 0 })
}
