import { bytesOf } from "../../../core/files/bytes.ts"
import type { Entry } from "../../../core/files/entry.ts"
import { importFolderOf, initFolder } from "../../../core/model/databases.ts"
import { placeholderNames } from "../../../core/model/folders.ts"
import { boundDevice, useOf } from "../../../core/model/mounts.ts"
import { inspectedFolder } from "../../../nodes/engine/folders.ts"
import type { Inspected, VolumeJob } from "../../../nodes/engine/volumes.ts"
import type { FileSystem } from "../files/file-system.ts"
import { isUp, type SimulatedContainer } from "./container.ts"
import type { LocalVolume } from "./mounts.ts"

interface EngineFiles {
  containers(): ReadonlyArray<SimulatedContainer>
  volumes(): ReadonlyArray<LocalVolume>
  volumeFiles(name: string): Entry
  hostEntry(path: string): Entry | undefined
}

function holdsFiles(entry: Entry | undefined): boolean {
  if (entry?.type !== "folder") return entry !== undefined && entry.type !== "device"
  return [...entry.entries].some(([name, inner]) => !placeholderNames.includes(name) && holdsFiles(inner))
}

export function inspectFolder(engine: EngineFiles, job: VolumeJob): Inspected {
  const mounts = engine.containers().flatMap(({ Name: name, State, Request: { spec, labels } }) => {
    const { Image: image = "", Mounts = [] } = spec.ContainerSpec ?? {}
    return Mounts.map((mount) => useOf(mount)).flatMap(({ folder, target, isWritable }) =>
      folder ? { name, image, labels, folder, target, writes: isWritable && isUp(State) } : [],
    )
  })
  const writers = mounts.filter(({ writes }) => writes)

  // A simulated volume with `o: bind` keeps its files to itself.
  const bound = engine.volumes().filter(({ Options }) => boundDevice(Options) === job.name)
  const entries = [engine.hostEntry(bytesOf(job.name)), ...bound.map(({ Name }) => engine.volumeFiles(Name))]
  if (entries.some(holdsFiles)) return inspectedFolder(job, "filled", writers)
  // A mounted folder is created only when a program first looks at it.
  const exists = entries.some(Boolean) || mounts.some(({ folder }) => folder === job.name)
  return inspectedFolder(job, exists ? "empty" : "missing", writers)
}

/** Whether a created container has init scripts and no data. */
export function willImport({ Request, Defaults }: SimulatedContainer, openFiles: () => FileSystem): boolean {
  const { Env = [], Args = [], Mounts = [] } = Request.spec.ContainerSpec ?? {}
  const data = importFolderOf(
    { Env: [...Env, ...(Defaults?.Env ?? [])], Args },
    Mounts.map(({ Target = "" }) => Target),
  )
  if (data === undefined) return false
  const files = openFiles()
  return holdsFiles(files.find(initFolder)) && !holdsFiles(files.find(bytesOf(data)))
}
