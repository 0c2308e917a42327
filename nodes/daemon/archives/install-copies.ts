/*
 * Gives a node's own volumes and host folders the files of staged volumes. Only their contents are exchanged, because a
 * folder may be a mount point. The home of a protected volume gets its files through install-import.ts instead.
 */

import fs from "node:fs"
import { basename, dirname, join } from "node:path"
import { isFolderName } from "../../../core/model/data/folders.ts"
import { reporting } from "../../../core/unexpected.ts"
import { taskIdLabel } from "../../agent/container-request.ts"
import { type StagedCopy, standaloneWriterError } from "../../engine/archives.ts"
import { changeManifest, manifestFile } from "../../engine/project-files/manifest.ts"
import { volumeAt } from "../copier/disk-files.ts"
import { type EngineVolumes, plainFolder } from "../copier/engine-volumes.ts"
import { renameError } from "../copier/install.ts"
import { removeMark } from "../copier/marks.ts"
import { flush, run } from "../copier/programs.ts"
import { isEmptyFolder } from "../copier/tree.ts"
import type { Pauses } from "./pauses.ts"
import { namesOf, realPathWithoutMounts } from "./sources.ts"

/** A copy whose new files are ready. */
interface Prepared {
  readonly name: string
  readonly path: string
  /** Exchanges the files, and returns where the earlier ones are now, or "" if there were none. */
  readonly exchange: () => Promise<string>
}

export async function installCopies(
  engine: EngineVolumes,
  pauses: Pauses,
  copies: ReadonlyArray<StagedCopy>,
): Promise<ReadonlyArray<string>> {
  const users = await pauses.writers(copies.map(({ name }) => name))
  const standalone = users.find(({ Labels }) => Labels?.[taskIdLabel] === undefined)
  if (standalone) throw new Error(standaloneWriterError(standalone.Names[0]?.slice(1) ?? standalone.Id))

  const prepared: Array<Prepared> = []
  for (const copy of copies) prepared.push(await prepare(engine, copy))
  const names = prepared.flatMap(namesOf)
  const asides: Array<string> = []
  try {
    await pauses.pause(names)
    for (const { exchange } of prepared) asides.push(await exchange())
  } finally {
    // A task must not run again after an exchange, because its memory and its open files belong to the earlier data.
    const tasks = asides.length > 0 ? (await pauses.users(names)).filter(({ Labels }) => Labels?.[taskIdLabel]) : []
    await Promise.all(tasks.map(({ Id }) => pauses.kill(Id)))
    await pauses.unpauseAll()
  }

  for (const { path } of prepared) await flush(path)
  for (const { staged } of copies) await engine.remove(staged).catch(reporting("cannot remove a staged volume"))
  return asides
}

async function prepare(engine: EngineVolumes, copy: StagedCopy): Promise<Prepared> {
  const source = plainFolder(await engine.find(copy.staged))
  if (source === undefined) throw new Error(`volume ${copy.staged} with the archive's files was removed`)
  if (!isFolderName(copy.name)) return prepareVolume(engine, copy, source)
  return copy.isFile ? prepareFile(copy, source) : prepareFolder(copy, source)
}

async function prepareVolume(engine: EngineVolumes, copy: StagedCopy, source: string): Promise<Prepared> {
  const { name, aside, labels, isProjectPath } = copy
  await engine.create(name, labels)
  const path = plainFolder(await engine.find(name))
  if (path === undefined) throw new Error(`volume ${name} has a driver or options`)

  async function exchange(data: string): Promise<string> {
    const isSetAside = !isEmptyFolder(data)
    await removeMark(data)
    await exchangeContents(data, source, isSetAside ? await engine.create(aside, {}) : "")
    fs.rmSync(join(dirname(data), manifestFile), { force: true })
    if (isProjectPath) changeManifest(...volumeAt(data), { written: "." })
    return isSetAside ? aside : ""
  }
  return { name, path, exchange: () => exchange(path) }
}

async function prepareFolder({ name, aside: suffix }: StagedCopy, source: string): Promise<Prepared> {
  fs.mkdirSync(name, { recursive: true })
  const path = await realPathWithoutMounts(name)
  // Nothing can be renamed out of a mount point, so there the earlier and the new files wait within the folder.
  const beside = renameError(path, dirname(path)) === "EXDEV" ? `${path}/` : path
  const [aside, incoming] = [`${beside}${suffix}`, `${beside}.drydock-restore`]

  await run("rm", "-rf", "--one-file-system", incoming)
  await run("mv", "-T", source, incoming).catch(async (error: unknown) => {
    await run("rm", "-rf", "--one-file-system", incoming)
    throw error
  })
  await flush(incoming)

  async function exchange(): Promise<string> {
    const { mode, uid, gid } = fs.statSync(path)
    fs.mkdirSync(aside, 0o700)
    const isSetAside = await exchangeContents(path, incoming, aside)
    fs.rmdirSync(incoming)
    if (!isSetAside) fs.rmdirSync(aside)
    else {
      fs.chmodSync(aside, mode)
      fs.chownSync(aside, uid, gid)
    }
    return isSetAside ? aside : ""
  }
  return { name, path, exchange }
}

/** A single file is overwritten in place, because it may be a mount point too. */
async function prepareFile({ name, aside: suffix }: StagedCopy, source: string): Promise<Prepared> {
  const [entry, second] = fs.readdirSync(source, { withFileTypes: true })
  if (!entry?.isFile() || second !== undefined) throw new Error(`the archive for ${name} is not a single file`)
  const file = join(source, entry.name)

  // An engine creates an empty folder for a path that is missing.
  if (fs.statSync(name, { throwIfNoEntry: false })?.isDirectory()) fs.rmdirSync(name)
  fs.mkdirSync(dirname(name), { recursive: true })
  const path = fs.existsSync(name) ? fs.realpathSync(name) : name

  async function exchange(): Promise<string> {
    const aside = fs.statSync(path, { throwIfNoEntry: false })?.size ? `${path}${suffix}` : ""
    if (aside) await run("cp", "-a", "--reflink=auto", "-T", path, aside).then(() => flush(aside))
    await run("cp", "-a", "--reflink=auto", "-T", file, path)
    return aside
  }
  return { name, path, exchange }
}

/**
 * Moves a folder's entries to `aside`, and those of `incoming` into the folder, which also gets its owner and mode.
 * Returns whether the folder had entries. After an error, all are back where they were.
 */
async function exchangeContents(folder: string, incoming: string, aside: string): Promise<boolean> {
  const entriesOf = (path: string): ReadonlyArray<string> => fs.readdirSync(path, "latin1")
  const within = (path: string, name: string): Buffer =>
    Buffer.concat([Buffer.from(`${path}/`), Buffer.from(name, "latin1")])
  const own = [incoming, aside].filter((path) => dirname(path) === folder).map((path) => basename(path))
  const present = entriesOf(folder).filter((name) => !own.includes(name))
  const moves = [
    ...(aside ? present : []).map((name) => [within(folder, name), within(aside, name)] as const),
    ...entriesOf(incoming).map((name) => [within(incoming, name), within(folder, name)] as const),
  ]

  let done = 0
  try {
    for (const [from, to] of moves) {
      await fs.promises.rename(from, to)
      done++
    }
    await run("cp", "-a", `${incoming}/.`, folder)
  } catch (error) {
    for (const [from, to] of moves.slice(0, done).reverse()) await fs.promises.rename(to, from)
    throw error
  }
  return present.length > 0
}
