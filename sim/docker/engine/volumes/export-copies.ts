// Inspects and exports the volumes and host folders of a simulated engine, for backups and restores.

import * as Result from "effect/Result"
import { type Answer, refuse } from "../../../../core/errors.ts"
import { bytesOf } from "../../../../core/files/bytes.ts"
import { type Entry, folder } from "../../../../core/files/entry.ts"
import type { Instant } from "../../../../core/instant.ts"
import type { CopyState } from "../../../../core/model/data/backup.ts"
import { isFolderName } from "../../../../core/model/data/folders.ts"
import { boundDevice } from "../../../../core/model/mounts.ts"
import { pack } from "../../../../core/tar/tar.ts"
import type { ExportPart } from "../../../../nodes/api/backend.ts"
import type { ExportedCopy } from "../../../../nodes/engine/archives.ts"
import { walk } from "../../files/file-system.ts"
import type { SimulatedEngine } from "../simulated-engine.ts"
import { holdsFiles, sizeOf } from "./folders.ts"
import { packVolume } from "./volume-archives.ts"
import { inspect } from "./volume-host.ts"

/** What a host folder has. A simulated volume with `o: bind` keeps its files to itself, so they come first. */
function filesAt(engine: SimulatedEngine, path: string): Entry | undefined {
  const bound = engine.volumes().filter(({ Options }) => boundDevice(Options) === path)
  return bound.map(({ Name }) => engine.volumeFiles(Name)).find(holdsFiles) ?? engine.copyHostFolder(path)
}

export function inspectCopy(engine: SimulatedEngine, name: string, now: Instant): CopyState {
  const { found } = inspect(engine, { name, id: "" })
  const volume = engine.volumes().find(({ Name }) => Name === name)
  if (volume && found !== "plain") return { State: "driver" }
  const Facts = isFolderName(name) ? engine.hostFacts(name) : undefined
  if (found === "absent") return { State: "missing", Facts }

  const files = (volume ? engine.volumeFiles(name) : filesAt(engine, name)) ?? folder()
  // Simulated files have no birth time, so the time of their last change stands in.
  const entries = files.type === "folder" ? [...files.entries.values()] : [files]
  const bornAt = volume ? Date.parse(volume.CreatedAt) : Math.min(now, ...entries.map(({ time }) => time))
  return {
    State: holdsFiles(files) ? "filled" : "empty",
    IsFile: files.type === "file" || undefined,
    Age_ms: now - bornAt,
    Bytes: sizeOf(files),
    Facts,
  }
}

export const packCopies = (
  engine: SimulatedEngine,
  copies: ReadonlyArray<ExportedCopy>,
): Answer<ReadonlyArray<ExportPart>> =>
  Result.map(Result.all(copies.map((copy) => packCopy(engine, copy))), (archives) =>
    archives.flatMap((archive) => [{ size: archive.length, paused_ms: 0 }, archive]),
  )

function packCopy(engine: SimulatedEngine, copy: ExportedCopy): Answer<Uint8Array> {
  const { name } = copy
  const found = inspect(engine, { name, id: "" })
  if (!isFolderName(name)) return packVolume(engine, copy, found)
  if (found.found === "absent") return refuse(502, `${name} does not exist`)
  const entry = filesAt(engine, name) ?? folder()
  const files = entry.type === "folder" ? entry : folder({}, new Map([[bytesOf(name.replace(/^.*\//, "")), entry]]))
  return Result.succeed(pack([[".", files], ...walk(files, ".")]))
}
