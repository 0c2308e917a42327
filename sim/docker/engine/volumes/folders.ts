import { bytesOf } from "../../../../core/files/bytes.ts"
import type { Entry } from "../../../../core/files/entry.ts"
import { type FirstStart, importFolderOf, initFolder } from "../../../../core/model/data/databases.ts"
import { type FolderFacts, placeholderNames } from "../../../../core/model/data/folders.ts"
import { boundDevice, useOf } from "../../../../core/model/mounts.ts"
import { inspectedFolder } from "../../../../nodes/engine/folders.ts"
import type { FolderJob, Inspected } from "../../../../nodes/engine/volumes.ts"
import type { FileSystem } from "../../files/file-system.ts"
import type { SimulatedContainer } from "../containers/container.ts"
import { isStandIn } from "../containers/policy.ts"
import type { LocalVolume } from "./mounts.ts"

interface EngineFiles {
  containers(): ReadonlyArray<SimulatedContainer>
  volumes(): ReadonlyArray<LocalVolume>
  volumeFiles(name: string): Entry
  hostEntry(path: string): Entry | undefined
  hostFacts(path: string): FolderFacts
}

export function holdsFiles(entry: Entry | undefined): boolean {
  if (entry?.type !== "folder") return entry !== undefined && entry.type !== "device"
  return [...entry.entries].some(([name, inner]) => !placeholderNames.includes(name) && holdsFiles(inner))
}

/** A measure of a tree that grows with each file and each byte. */
export function sizeOf(entry: Entry | undefined): number {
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

/** What a created container will do first, if it is a database without data. */
export function firstStartOf(container: SimulatedContainer, openFiles: () => FileSystem): FirstStart | undefined {
  const { Request, Defaults, Base } = container
  const { Env = [], Args = [], Mounts = [], Configs } = Request.spec.ContainerSpec ?? {}
  // A stand-in writes no data, and opening its files would load the userland, which the web page's first load lacks.
  const mayHaveScripts = Base || Configs?.length || Mounts.some(({ Target = "" }) => Target.startsWith(initFolder))
  if (!mayHaveScripts && isStandIn(container)) return undefined

  const data = importFolderOf(
    { Env: [...Env, ...(Defaults?.Env ?? [])], Args },
    Mounts.map(({ Target = "" }) => Target),
  )
  if (data === undefined) return undefined
  const files = openFiles()
  if (holdsFiles(files.find(bytesOf(data)))) return undefined
  return holdsFiles(files.find(initFolder)) ? "import" : "empty"
}
