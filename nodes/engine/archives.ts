import { type ExpectedCopy, judgeCopy } from "../../core/model/data/volume-mark.ts"
import type { ExportFacts } from "../../core/tar/volume-archive.ts"
import type { Inspected } from "./volumes.ts"

export interface ExportRequest {
  readonly name: string
  readonly expected?: ExpectedCopy | undefined
  readonly pause_ms_max: number
}

/** Receives an export: first its facts, and then the archive. `write` resolves when it can take more. */
export interface ExportSink {
  readonly begin: (facts: ExportFacts) => void
  readonly write: (bytes: Uint8Array) => Promise<void>
}

/** A daemon's volumes as tar archives. */
export interface VolumeArchives {
  /** Exports a volume. The archive shows it at one instant, unless this rejects. */
  readonly export: (request: ExportRequest, sink: ExportSink, signal: AbortSignal) => Promise<void>
  /** Unpacks an archive into a new volume. There is no such volume unless the archive ends without an error. */
  readonly stage: (volume: string, archive: AsyncIterable<Uint8Array>) => Promise<void>
}

/** Why a node's volume of this name cannot be exported, as when it is not the current data. Undefined if it can. */
export function exportError({ name, expected }: ExportRequest, { found, mark }: Inspected): string | undefined {
  if (found !== "plain") return `volume ${name} ${found === "absent" ? "does not exist" : "has a driver or options"}`
  const hasLeft = typeof mark === "object" && mark.left !== undefined
  const isData = expected ? ["current", "adoptable"].includes(judgeCopy(mark, expected)) : !hasLeft
  return isData ? undefined : `its volume ${name} is not the current data: see 'drydock volume ls --cluster'`
}
