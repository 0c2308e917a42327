import { statSync } from "node:fs"
import { dirname, join } from "node:path"
import { type Folder, folder } from "../../../core/files/entry.ts"
import { drydockVersion } from "../../../core/version.ts"
import { readPrivateFile, writePrivateFile } from "../../../nodes/daemon/files/private-file.ts"
import { imageOf } from "../engine/images/image.ts"
import { LayerStore } from "../engine/images/layer-store.ts"
import type { DurableEngine, SimulatedEngine } from "../engine/simulated-engine.ts"
import type { StoredFiles } from "../files/disks.ts"
import { layerBetween, merge } from "../files/layer.ts"
import { engineMigrations } from "./engine-migrations.ts"
import { EngineRecord, engineFormat, type FilesRecord } from "./engine-record.ts"
import { LayerFiles } from "./layer-files.ts"
import { SealedSecrets, withoutSecrets } from "./sealed-secrets.ts"

type Lists = ReadonlyArray<ReadonlyArray<unknown>>

/**
 * The size from which the file is not written after every step. Each write has all containers, so the cost would grow
 * with the square of their number, and delay the daemon's heartbeats.
 */
const large_bytes = 128 * 1024
/** The size from which not even a reply to a client waits for the file. */
const huge_bytes = 8 * 1024 * 1024
/** The most bytes that are written in a second, for a large file. */
const rate_bytes = 4 * 1024 * 1024

const listsOf = ({ images, containers, volumes, networks, plugins = [] }: DurableEngine): Lists => [
  images,
  containers,
  volumes,
  networks,
  plugins,
]

/** How long changed files may stay unsaved. A program can write at every step, which is too often for saving. */
const filesDelay_ms = 1_000

/** The root of each tree of files. A tree gets a new root when anything in it changes. */
const rootsOf = ({ files }: DurableEngine): ReadonlyArray<Folder> =>
  files ? [files.host, ...files.containers.values(), ...files.volumes.values()] : []

/**
 * The simulated engine's state in a file, so that its containers survive a restart of the daemon, as a real engine's
 * do. It is not flushed, so it does not survive a crash of the host. Secrets are encrypted, and registry
 * credentials are left out.
 */
export class EngineFile {
  readonly #path: string
  readonly #layers: LayerFiles
  readonly #refused: (error: unknown) => void
  readonly #secrets = new SealedSecrets()
  #written: Lists | undefined
  #writtenRoots: ReadonlyArray<Folder> = []
  #writtenLength = 0
  #pause: NodeJS.Timeout | undefined
  #filesDue: NodeJS.Timeout | undefined
  /** The IDs of the loaded containers whose secrets could not be read again. */
  withLostSecrets: ReadonlySet<string> = new Set()

  /** `refused` is called when a save fails. The engine keeps running, and the next save writes everything. */
  constructor(path: string, refused: (error: unknown) => void) {
    this.#path = path
    this.#layers = new LayerFiles(join(dirname(path), "layers"))
    this.#refused = refused
  }

  /** Reads the engine's state, or returns undefined if there is none. */
  load(): DurableEngine | undefined {
    // A power cut can leave the new name of a file without its content.
    if (statSync(this.#path, { throwIfNoEntry: false })?.size === 0) return undefined
    const kept = readPrivateFile(
      this.#path,
      { format: engineFormat, schema: EngineRecord, migrations: engineMigrations },
      "Remove it to start with an empty engine",
    )
    if (kept === undefined) return undefined
    const { files, images, layers, sealed, ...lists } = kept
    const { containers, lost } = this.#secrets.unseal(kept.containers, sealed)
    this.withLostSecrets = lost
    const advice = `Remove ${this.#path} to start with an empty engine`
    const held: Held = {
      images: images.flatMap(({ Text, Sizes, ...more }) => {
        const image = imageOf(Text, Sizes, more)
        return typeof image === "string" ? [] : [image]
      }),
      layers: layers.map((layer) => this.#layers.read(layer, advice)),
    }
    return {
      ...lists,
      ...held,
      containers,
      outputs: new Map(kept.outputs),
      ...(files && { files: storedFiles(files, filesOf({ ...held, containers: kept.containers })) }),
    }
  }

  /**
   * Writes the state if anything but the containers' output has changed. If only files have, that happens a second
   * later. With `always`, it writes now in any case.
   */
  save(engine: SimulatedEngine, always = false): void {
    if (this.#pause !== undefined && !always) return
    clearTimeout(this.#pause)
    this.#pause = undefined
    const durable = engine.durable()
    const lists = listsOf(durable)
    if (!always && this.#written?.every((list, at) => isSame(list, lists[at]))) {
      if (!isSame(this.#writtenRoots, rootsOf(durable))) this.#saveFilesLater(engine)
      return
    }
    clearTimeout(this.#filesDue)
    this.#filesDue = undefined
    const { images, layers = [], containers, volumes, networks, plugins = [], outputs, files } = durable
    const kept: typeof EngineRecord.Type = {
      format: engineFormat,
      release: drydockVersion,
      ...(durable.diskId && { diskId: durable.diskId }),
      images: images.map(({ Text, Layers, References, Digests, Parent }) => ({
        Text,
        Sizes: Layers.map(({ Size }) => Size),
        References,
        Digests,
        Parent,
      })),
      layers: layers.map(({ DiffID, Size }) => ({ DiffID, Size })),
      containers: containers.map(withoutSecrets),
      volumes,
      volumeMarks: durable.volumeMarks ?? [],
      networks,
      plugins,
      outputs: [...outputs],
      ...(files && { files: filesRecord(files, (id) => engine.imageFiles(engine.container(id)?.ImageID ?? "")) }),
    }
    try {
      this.#layers.add(layers)
      const sealed = this.#secrets.seal(containers)
      const text = JSON.stringify({ ...kept, sealed })
      writePrivateFile(this.#path, text, { flush: false })
      this.#layers.keep(layers)
      this.#written = lists
      this.#writtenLength = text.length
      this.#writtenRoots = rootsOf(durable)
      if (text.length >= large_bytes && !always) this.#saveLater(engine, (1_000 * text.length) / rate_bytes)
    } catch (error) {
      this.#refused(error)
    }
  }

  /** Like `save`, without the pause of a large file. An agent makes up for lost changes, but a client does not. */
  saveForClient(engine: SimulatedEngine): void {
    if (this.#pause === undefined || this.#writtenLength >= huge_bytes) return
    clearTimeout(this.#pause)
    this.#pause = undefined
    this.save(engine)
  }

  #saveFilesLater(engine: SimulatedEngine): void {
    this.#filesDue ??= setTimeout(() => {
      this.#filesDue = undefined
      this.#written = undefined
      this.save(engine)
    }, filesDelay_ms).unref()
  }

  #saveLater(engine: SimulatedEngine, pause_ms: number): void {
    this.#pause = setTimeout(() => {
      this.#pause = undefined
      this.save(engine)
    }, pause_ms).unref()
  }
}

/** Whether two lists have the same objects. The engine's objects are immutable, so identity is enough. */
const isSame = (a: ReadonlyArray<unknown>, b: ReadonlyArray<unknown> = []): boolean =>
  a.length === b.length && a.every((one, at) => one === b[at])

type Held = Pick<DurableEngine, "images" | "layers">

/** The files of a container's image, by the container's ID. */
function filesOf({ images, layers, containers }: Held & Pick<DurableEngine, "containers">): (id: string) => Folder {
  const store = new LayerStore(layers)
  const byId = new Map(images.map((image) => [image.Id, image]))
  const byContainer = new Map(containers.map(({ Id, ImageID }) => [Id, byId.get(ImageID)]))
  return (id) => {
    const image = byContainer.get(id)
    return image ? store.files(image) : folder()
  }
}

export const changesOf = (before: Folder, after: Folder): FilesRecord =>
  [...layerBetween(before, after)].map(([path, change]) => {
    if (change?.type !== "folder") return [path, change ?? null] as const
    const { entries: _, ...kept } = change
    return [path, kept] as const
  })

export const merged = (changes: FilesRecord, before: Folder): Folder =>
  merge(
    [new Map(changes.map(([path, entry]) => [path, entry?.type === "folder" ? folder(entry) : (entry ?? undefined)]))],
    before,
  )

function filesRecord(
  { containers, volumes, host }: StoredFiles,
  imageOf: (id: string) => Folder,
): NonNullable<typeof EngineRecord.Type.files> {
  return {
    containers: [...containers].map(([id, root]) => [id, changesOf(imageOf(id), root)]),
    volumes: [...volumes].map(([name, root]) => [name, changesOf(folder(), root)]),
    host: changesOf(folder(), host),
  }
}

const storedFiles = (
  record: NonNullable<typeof EngineRecord.Type.files>,
  imageOf: (id: string) => Folder,
): StoredFiles => ({
  containers: new Map(record.containers.map(([id, changes]) => [id, merged(changes, imageOf(id))])),
  volumes: new Map(record.volumes.map(([name, changes]) => [name, merged(changes, folder())])),
  host: merged(record.host, folder()),
})
