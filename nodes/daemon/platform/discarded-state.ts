import { readdirSync } from "node:fs"
import { join } from "node:path"
import { promisify } from "node:util"
import { gunzip } from "node:zlib"
import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import * as Stream from "effect/Stream"
import { type ApiError, apiError } from "../../../core/errors.ts"
import type { Instant } from "../../../core/instant.ts"
import type { ClusterStore } from "../../../core/store/store.ts"
import { reporting } from "../../../core/unexpected.ts"
import { complete } from "../../../core/work.ts"
import { layersOf } from "../../api/drydock/backup-layers.ts"
import { clusterOf } from "../../manager/controlapi/swarm.ts"
import type { Manager } from "../../manager/manager.ts"
import { createBackup } from "../../node/backup/create.ts"
import { backupFormat, encodeHeader } from "../../node/backup/format.ts"
import type { ManagerAddress } from "../../protocol/dispatcher.ts"
import { savePrivateFile } from "../files/private-file.ts"
import { type ChunkFolder, checkSpace } from "../shipping/chunk-folder.ts"

/**
 * Whether `successors` leave out a majority of the managers of a working cluster, although nobody has demoted them.
 * Only a recovery does that, and it may lack their writes, so their state is saved. Any other former manager must keep
 * no secrets.
 */
export function isMajorityReplaced({ store, leaderId }: Manager, successors: ReadonlyArray<ManagerAddress>): boolean {
  const members = store.find("nodes", "group", "member")
  const replaced = members.filter(
    ({ ID, Spec }) => Spec.Role === "manager" && !successors.some(({ nodeId }) => nodeId === ID),
  )
  return leaderId !== undefined && replaced.length > members.length / 2
}

/**
 * Saves the state in a file for `swarm restore`, and returns its path. With autolock, the unlock key is its passphrase.
 */
export async function saveDiscardedState(
  store: ClusterStore,
  dataDir: string,
  chunks: ChunkFolder,
  now: Instant,
): Promise<string> {
  const backup = complete(createBackup(store, now))
  if (Result.isFailure(backup)) throw new Error(backup.failure.message)
  const { header, snapshot } = backup.success
  const images = [...store.all("images")]
  const key = clusterOf(store)?.UnlockKey

  const path = join(dataDir, `discarded-${header.CreatedAt.replace(/[-:]|\.\d+/g, "")}.backup`)
  const { packBackup } = await import("../files/backup-file.ts")
  const save = (parts: Stream.Stream<Uint8Array, ApiError>): Promise<void> =>
    savePrivateFile(path, packBackup(Stream.toAsyncIterable(parts), key ? { text: key, isRandom: true } : undefined))

  // The state exists nowhere else, so it is saved first without the layers, which may not even fit on the disk.
  await save(Stream.make(encodeHeader(header), snapshot))
  if (images.length === 0) return path

  const state = Stream.make(encodeHeader({ ...header, Format: backupFormat }), snapshot)
  const layers = layersOf(images, { get: (_image, hash) => Effect.promise(() => readToCopy(chunks, hash, dataDir)) })
  await save(Stream.concat(state, layers)).catch(reporting("the saved state lacks the layers of shipped images"))
  return path
}

/**
 * Reads a chunk for the saved state. Returns null if this manager has no intact copy of it. Throws if the folder has no
 * room for another copy.
 */
async function readToCopy(chunks: ChunkFolder, hash: string, folder: string): Promise<Uint8Array | null> {
  const readSound = async (): Promise<Uint8Array> => {
    const packed = await chunks.read(hash)
    await promisify(gunzip)(packed)
    return packed
  }
  const packed = await readSound().catch(reporting("cannot read a chunk", "ENOENT"))
  if (!packed) return null

  await checkSpace(folder, packed.length)
  return packed
}

/**
 * The error for leaving while a discarded state is on disk. A host that leaves should keep no secrets, but the file may
 * be their only copy, so the operator decides.
 */
export function discardedStateError(dataDir: string): ApiError | undefined {
  const names = readdirSync(dataDir).filter((name) => /^discarded-.*\.backup/.test(name))
  if (names.length === 0) return undefined

  const paths = names.map((name) => join(dataDir, name)).join(", ")
  return apiError(
    409,
    `this node has the state that a recovery replaced, with the swarm's secrets and root key: move or delete ${paths}`,
  )
}
