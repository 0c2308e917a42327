import { type Entry, type Folder, folder } from "../../../core/files/entry.ts"
import { complete, type Work } from "../../../core/work.ts"
import { FileTree } from "./file-tree.ts"

/**
 * What one layer of an image changes, by absolute path, folders before what is in them. A folder here has no entries:
 * each has a change of its own. Undefined is a whiteout, which hides what lower layers have at the path.
 */
export type Layer = ReadonlyMap<string, Entry | undefined>

/** The name of a whiteout that hides everything that lower layers have in its folder. */
export const opaque = ".wh..wh..opq"

const unlimited = { bytes: Number.POSITIVE_INFINITY, entries: Number.POSITIVE_INFINITY }

/** The tree of an image or container: its layers, the lowest first. */
export const merge = (layers: Iterable<Layer>, base: Folder = folder()): Folder => complete(merging(layers, base))

export function* merging(layers: Iterable<Layer>, base: Folder = folder()): Work<Folder> {
  const tree = new FileTree(base, unlimited)
  for (const layer of layers) {
    for (const [path, change] of layer) {
      const before = tree.get(path)
      // Archives need not name the folders above what they have.
      if (change !== undefined && before === undefined) tree.makeFolders(path)
      if (path.endsWith(`/${opaque}`)) empty(tree, path.slice(0, -opaque.length - 1))
      else if (change === undefined) tree.delete(path)
      else if (change.type !== "folder") tree.set(path, change)
      else tree.set(path, { ...change, entries: before?.type === "folder" ? before.entries : new Map() })
      yield
    }
  }
  return tree.snapshot()
}

function empty(tree: FileTree, path: string): void {
  const before = tree.get(path)
  if (before?.type === "folder") tree.set(path, { ...before, entries: new Map() })
}

/** The difference between two trees, as a layer. Shared subtrees are skipped. */
export function layerBetween(before: Folder, after: Folder): Layer {
  const changes = new Map<string, Entry | undefined>()
  compare("", before, after, changes)
  return changes
}

function compare(path: string, before: Folder, after: Folder, changes: Map<string, Entry | undefined>): void {
  if (before.entries === after.entries) return
  for (const name of before.entries.keys()) if (!after.entries.has(name)) changes.set(`${path}/${name}`, undefined)
  for (const [name, entry] of after.entries) {
    const old = before.entries.get(name)
    if (old === entry) continue
    const at = `${path}/${name}`
    if (entry.type !== "folder") changes.set(at, entry)
    else {
      const sameFolder = old?.type === "folder"
      const { size } = changes.set(at, { ...entry, entries: new Map() })
      compare(at, sameFolder ? old : folder(), entry, changes)
      if (sameFolder && changes.size === size && sameAttributes(old, entry)) changes.delete(at)
    }
  }
}

const sameAttributes = (a: Entry, b: Entry): boolean =>
  a.mode === b.mode && a.uid === b.uid && a.gid === b.gid && a.time === b.time
