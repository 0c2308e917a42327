import { bytesOf } from "../../../../core/files/bytes.ts"
import type { Entry } from "../../../../core/files/entry.ts"
import { importFolderOf, initFolder } from "../../../../core/model/data/databases.ts"
import { type FolderFacts, placeholderNames } from "../../../../core/model/data/folders.ts"
import { boundDevice, useOf } from "../../../../core/model/mounts.ts"
import { inspectedFolder } from "../../../../nodes/engine/folders.ts"
import type { FolderJob, Inspected } from "../../../../nodes/engine/volumes.ts"
import type { FileSystem } from "../../files/file-system.ts"
import type { SimulatedContainer } from "../containers/container.ts"
import type { LocalVolume } from "./mounts.ts"

interface EngineFiles {
  containers(): ReadonlyArray<SimulatedContainer>
  volumes(): ReadonlyArray<LocalVolume>
  volumeFiles(name: string): Entry
  hostEntry(path: string): Entry | undefined
  hostFacts(path: string): FolderFacts
}

function holdsFiles(entry: Entry | undefined): boolean {
  if (entry?.type !== "folder") return entry !== undefined && entry.type !== "device"
  return [...entry.entries].some(([name, inner]) => !placeholderNames.includes(name) && holdsFiles(inner))
}

/** A measure of a tree that grows with each file and each byte. */
function sizeOf(entry: Entry | undefined): number {
  if (entry?.type === "folder") return [...entry.entries.values()].reduce((sum, inner) => sum + sizeOf(inner), 1)
  return entry?.type === "file" ? 1 + entry.data.length : 1
}

export function inspectFolder(engine: EngineFiles, job: FolderJob): Inspected {
  const { path = job.name } = job
  // A simulated volume with `o: bind` keeps its files to itself.
  const bound = engine.volumes().filter(({ Options }) => boundDevice(Options) === path)
  const entries = [engine.hostEntry(bytesOf(path)), ...bound.map(({ Name }) => engine.volumeFiles(Name))]
  if (entries.some(holdsFiles)) {
    const listing = job.wants === "listing" ? entries.map(sizeOf).join() : undefined
    return inspectedFolder(job, { state: "filled", facts: engine.hostFacts(path), listing })
  }
  // A mounted folder is created only when a program first looks at it.
  const mountsFolder = ({ Request }: SimulatedContainer): boolean =>
    Request.spec.ContainerSpec?.Mounts?.some((mount) => useOf(mount).folder === path) ?? false
  const exists = entries.some(Boolean) || engine.containers().some(mountsFolder)
  return inspectedFolder(job, exists ? { state: "empty", facts: engine.hostFacts(path) } : { state: "missing" })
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
