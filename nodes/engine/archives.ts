import type { CopyState } from "../../core/model/data/backup.ts"
import { type ExpectedCopy, judgeCopy } from "../../core/model/data/volume-mark.ts"
import type { ExportFacts } from "../../core/tar/volume-archive.ts"
import type { Inspected } from "./volumes.ts"

/** A volume or host folder to export. `expected` is the copy that the home of a protected volume must have. */
export interface ExportedCopy {
  readonly name: string
  readonly expected?: ExpectedCopy | undefined
}

/** A request to export copies as they all are at one instant. */
export interface ExportRequest {
  readonly copies: ReadonlyArray<ExportedCopy>
  readonly pause_ms_max: number
}

/** Receives an export: for each copy first its facts, and then its archive. `write` resolves when it can take more. */
export interface ExportSink {
  readonly begin: (facts: ExportFacts) => void
  readonly write: (bytes: Uint8Array) => Promise<void>
}

/** A node's own volume or host folder, and the staged volume with the files that it is to get. */
export interface StagedCopy {
  readonly name: string
  readonly staged: string
  /** The name of the volume for the present files, or the suffix of the folder for them. */
  readonly aside: string
  /** The labels for a volume that does not exist yet. */
  readonly labels: Readonly<Record<string, string>>
  readonly isFile: boolean
  /** Whether the volume is a copy of a project's path, which must then count as written. */
  readonly isProjectPath: boolean
}

/** A daemon's volumes and host folders as tar archives. */
export interface VolumeArchives {
  /** Says what the node has under each of these names. */
  readonly inspect: (names: ReadonlyArray<string>, withSizes: boolean) => Promise<ReadonlyArray<CopyState>>
  /** Exports copies. The archives show them at one instant, unless this rejects. */
  readonly export: (request: ExportRequest, sink: ExportSink, signal: AbortSignal) => Promise<void>
  /** Unpacks an archive into a new volume. There is no such volume unless the archive ends without an error. */
  readonly stage: (volume: string, archive: AsyncIterable<Uint8Array>) => Promise<void>
  /**
   * Replaces the files of copies, and kills the tasks that mount them. Returns where the earlier files of each are now,
   * or "" if there were none.
   */
  readonly install: (copies: ReadonlyArray<StagedCopy>) => Promise<ReadonlyArray<string>>
}

/** The error for a standalone container that writes to data which is about to be replaced. */
export const standaloneWriterError = (container: string): string =>
  `the container ${container} writes to it, and is not a task. Stop that container first`

/** Why a node's volume of this name cannot be exported, as when it is not the current data. Undefined if it can. */
export function exportError({ name, expected }: ExportedCopy, { found, mark }: Inspected): string | undefined {
  if (found !== "plain") return `volume ${name} ${found === "absent" ? "does not exist" : "has a driver or options"}`
  const hasLeft = typeof mark === "object" && mark.left !== undefined
  const isData = expected ? ["current", "adoptable"].includes(judgeCopy(mark, expected)) : !hasLeft
  return isData ? undefined : `its volume ${name} is not the current data: see 'drydock volume ls --cluster'`
}
