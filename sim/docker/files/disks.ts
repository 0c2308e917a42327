import { type Entry, type Folder, folder } from "../../../core/files/entry.ts"
import type { FolderFacts } from "../../../core/model/data/folders.ts"
import type { SimulatedContainer } from "../engine/containers/container.ts"
import type { Mount } from "./file-system.ts"
import { defaultLimits, FileTree, type TreeLimits } from "./file-tree.ts"
import type { Quota } from "./quota.ts"

/** What is on the disks of a machine: by container, by volume, and the host's own files. */
export interface StoredFiles {
  readonly containers: ReadonlyMap<string, Folder>
  readonly volumes: ReadonlyMap<string, Folder>
  readonly host: Folder
  readonly hostFacts?: ReadonlyMap<string, FolderFacts>
}

/** Whose files a tree has. */
export type FileOwner = { readonly type: "container" | "host" } | { readonly type: "volume"; readonly name: string }

/** What a container has done with a path of a tree. "discard": it was removed, and its own tree with it. */
export interface FileUse {
  readonly action: "read" | "list" | "miss" | "discard"
  readonly owner: FileOwner
  readonly tree: FileTree
  readonly path: string
}

/** An engine's writable files. The tree of a container or volume is created on first access. */
export class Disks {
  readonly imageFiles: (id: string) => Folder
  readonly #containers = new Map<string, FileTree>()
  readonly #volumes = new Map<string, FileTree>()
  readonly #limits: TreeLimits
  readonly #observe: ((use: FileUse) => void) | undefined
  /** The host's own files, which bind mounts show. */
  readonly host: FileTree
  /** The folders that are not on the host's own disk, by path. */
  readonly hostFacts: Map<string, FolderFacts>

  /** `imageFiles` returns the files of an image, by its ID. */
  constructor(
    imageFiles: (id: string) => Folder,
    stored?: StoredFiles,
    quota?: Quota,
    observe?: (use: FileUse) => void,
  ) {
    this.#observe = observe
    this.#limits = quota ? { ...defaultLimits, quota } : defaultLimits
    this.imageFiles = imageFiles
    this.hostFacts = new Map(stored?.hostFacts)
    for (const [id, root] of stored?.containers ?? []) this.#containers.set(id, new FileTree(root, this.#limits))
    for (const [name, root] of stored?.volumes ?? []) this.#volumes.set(name, new FileTree(root, this.#limits))
    this.host = new FileTree(stored?.host ?? folder(), { ...this.#limits, bytes: 2 * defaultLimits.bytes })
  }

  container({ Id, ImageID }: Pick<SimulatedContainer, "Id" | "ImageID">): FileTree {
    return this.#made(this.#containers, Id, () => this.imageFiles(ImageID))
  }

  volume(name: string): FileTree {
    return this.#made(this.#volumes, name, () => folder())
  }

  /** The files at a path of the host, which later writes do not change. */
  copyOfHost(path: string): Entry | undefined {
    this.host.snapshot()
    return this.host.get(path)
  }

  /** What the daemon keeps beside a volume's files. */
  besideVolume(name: string): FileTree {
    return this.volume(`${name}/..`)
  }

  /** The fields of a mount that shows a tree to a container, and reports its use. */
  observed(tree: FileTree, owner: FileOwner): Pick<Mount, "tree" | "observe"> {
    return { tree, observe: (action, path) => this.#observe?.({ action, owner, tree, path }) }
  }

  /** Restores the stored files that are still in use. */
  restore({ containers, volumes, host }: StoredFiles): void {
    for (const [id, root] of containers) this.#containers.get(id)?.set("", root)
    for (const [name, root] of volumes) this.#volumes.get(name)?.set("", root)
    this.host.set("", host)
  }

  removeContainer(id: string): void {
    const tree = this.#containers.get(id)
    if (tree) this.#observe?.({ action: "discard", owner: { type: "container" }, tree, path: "" })
    this.#remove(this.#containers, id)
  }

  removeVolume(name: string): void {
    this.#remove(this.#volumes, name)
    this.#remove(this.#volumes, `${name}/..`)
  }

  stored(): StoredFiles {
    return {
      containers: snapshots(this.#containers),
      volumes: snapshots(this.#volumes),
      host: this.host.snapshot(),
      ...(this.hostFacts.size > 0 && { hostFacts: new Map(this.hostFacts) }),
    }
  }

  #made(trees: Map<string, FileTree>, key: string, root: () => Folder): FileTree {
    const tree = trees.get(key) ?? new FileTree(root(), this.#limits)
    trees.set(key, tree)
    return tree
  }

  #remove(trees: Map<string, FileTree>, key: string): void {
    const tree = trees.get(key)
    if (tree) this.#limits.quota?.hold(tree, 0)
    trees.delete(key)
  }
}

const snapshots = (trees: ReadonlyMap<string, FileTree>): ReadonlyMap<string, Folder> =>
  new Map([...trees].map(([key, tree]) => [key, tree.snapshot()]))
