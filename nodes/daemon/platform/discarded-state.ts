import { readdirSync } from "node:fs"
import { join } from "node:path"
import { gzipSync } from "node:zlib"
import * as Result from "effect/Result"
import { type ApiError, apiError } from "../../../core/errors.ts"
import { complete } from "../../../core/files/work.ts"
import type { Instant } from "../../../core/instant.ts"
import type { ClusterStore } from "../../../core/store/store.ts"
import { clusterOf } from "../../manager/controlapi/swarm.ts"
import type { Manager } from "../../manager/manager.ts"
import { createBackup } from "../../node/backup/create.ts"
import { encodeHeader } from "../../node/backup/format.ts"
import type { ManagerAddress } from "../../protocol/dispatcher.ts"
import { savePrivateFile } from "../private-file.ts"

/**
 * Whether a working majority is replaced, although nobody has demoted it. Only a recovery does that, and it may lack
 * their writes. Any other former manager must keep no secrets.
 */
export function isMajorityReplaced({ store, leaderId }: Manager, successors: ReadonlyArray<ManagerAddress>): boolean {
  const members = store.find("nodes", "group", "member")
  const replaced = members.filter(
    ({ ID, Spec }) => Spec.Role === "manager" && !successors.some(({ nodeId }) => nodeId === ID),
  )
  return leaderId !== undefined && replaced.length > members.length / 2
}

/** Writes a file for `swarm restore`, and returns its path. With autolock, the unlock key is its passphrase. */
export async function saveDiscardedState(store: ClusterStore, dataDir: string, now: Instant): Promise<string> {
  const backup = complete(createBackup(store, now))
  if (Result.isFailure(backup)) throw new Error(backup.failure.message)
  const { header, snapshot } = backup.success
  const packed = gzipSync(Buffer.concat([encodeHeader(header), snapshot]), { level: 1 })

  const key = clusterOf(store)?.UnlockKey
  const path = join(dataDir, `discarded-${header.CreatedAt.replace(/[-:]|\.\d+/g, "")}.backup`)
  await savePrivateFile(path, key ? await encrypt(packed, key) : packed)
  return path
}

/** A host that leaves should keep no secrets. But the file may be their only copy, so the operator decides. */
export function discardedStateError(dataDir: string): ApiError | undefined {
  const names = readdirSync(dataDir).filter((name) => /^discarded-.*\.backup/.test(name))
  if (names.length === 0) return undefined

  const paths = names.map((name) => join(dataDir, name)).join(", ")
  return apiError(
    409,
    `this node has the state that a recovery replaced, with the swarm's secrets and root key: move or delete ${paths}`,
  )
}

async function encrypt(bytes: Uint8Array, unlockKey: string): Promise<Uint8Array> {
  const { Encrypter } = await import("age-encryption")
  const encrypter = new Encrypter()
  encrypter.setPassphrase(unlockKey)
  // A random key needs no slow hashing to resist guessing.
  encrypter.setScryptWorkFactor(10)
  return encrypter.encrypt(bytes)
}
