import * as api from "../../../client/api/index.ts"
import type { Engine, Query } from "../../../client/engine-client.ts"
import { CliError, ResponseError } from "../../../client/errors.ts"
import { needing } from "../../../client/missing-routes.ts"
import { retrying } from "../../../client/shipping/upload.ts"
import { messageOf } from "../../../core/thrown.ts"
import type { ChunkHeader } from "../../../nodes/node/backup/format.ts"
import type { Restored } from "../../../nodes/node/backup/restore.ts"
import { stateFileOf } from "../../backup/manifest.ts"
import type { Cli } from "../../cli.ts"
import { readHidden } from "../unlock.ts"
import { type BackupPart, bytesOf, partsOf } from "./contents.ts"
import { openBackup } from "./file.ts"

/** A backup file that was read to its end. */
export interface CheckedBackup {
  readonly state: Buffer | undefined
  readonly hasLayers: boolean
  /** Reads the file again, because its layers may not fit in memory. */
  parts(): AsyncIterable<BackupPart>
}

/** Checks the whole file, or that in a backup's folder, before anything changes. It asks for a passphrase that it needs and was not given. */
export async function checkBackup(cli: Cli, given: string, passphrase: string | undefined): Promise<CheckedBackup> {
  const path = stateFileOf(cli, given)
  const read = await openBackup(cli, path, async () => passphrase ?? readHidden(cli, "Enter the backup's passphrase: "))
  const parts = () => partsOf(path, read())

  let state: Buffer | undefined
  let hasLayers = false
  for await (const part of parts()) {
    if (part.type === "state") state = Buffer.concat(bytesOf(part))
    hasLayers ||= part.type === "chunk"
  }
  return { state, hasLayers, parts }
}

/** Makes a host the only manager of the backup's swarm. `query` has its addresses. */
export async function sendBackup(engine: Engine, backup: CheckedBackup, query: Query): Promise<Restored> {
  const restored = await needing("restores", api.restoreSwarm(engine, { query, body: backup.state }))
  if (backup.hasLayers) await uploadLayers(engine, backup.parts())
  return restored
}

async function uploadLayers(engine: Engine, parts: AsyncIterable<BackupPart>): Promise<void> {
  try {
    for await (const part of parts) if (part.type === "chunk") await uploadChunk(engine, part.header, part.packed)
  } catch (error) {
    const advice = "Run `drydock swarm leave --force` and restore again, or run `drydock deploy` for each project"
    throw new CliError(`the swarm is restored, but not all its shipped images: ${messageOf(error)}\n${advice}`)
  }
}

async function uploadChunk(engine: Engine, { Hash, Images }: ChunkHeader, body: Uint8Array): Promise<void> {
  for (const image of Images) {
    try {
      return await retrying(undefined, () => engine.put(`/drydock/images/chunks/${Hash}`, { query: { image }, body }))
    } catch (error) {
      // A 404 means that the manager has dropped this image, which no release names, so try the chunk's next image.
      if (!(error instanceof ResponseError && error.status === 404)) throw error
    }
  }
}
