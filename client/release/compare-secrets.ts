// Finds out which version of a secret has a file's content, although no client can read a secret.

import type { Secret } from "../../core/model/secrets-and-configs.ts"
import { versionOfLabel, type WantedFile } from "../../nodes/protocol/release.ts"
import { at } from "../engine-client.ts"
import { isImmutable, isOutOfSequence } from "../errors.ts"
import type { ReleaseCaller } from "./deadline.ts"

/**
 * Compares each versioned secret with its file. Its `Data` becomes the file's if the content is equal, and "" if it
 * differs. Other secrets are returned unchanged.
 */
export async function comparedSecrets(
  caller: ReleaseCaller,
  secrets: ReadonlyArray<Secret>,
  files: ReadonlyArray<WantedFile>,
): Promise<ReadonlyArray<Secret>> {
  const compared: Array<Secret> = []
  for (const secret of secrets) {
    const data = files.find(({ Name }) => Name === secret.Spec.Labels?.[versionOfLabel])?.Data
    if (!data) compared.push(secret)
    else compared.push({ ...secret, Spec: { ...secret.Spec, Data: (await hasData(caller, secret, data)) ? data : "" } })
  }
  return compared
}

/**
 * Whether a secret has this content. It sends an update for version 0, which no object has: a manager checks the
 * content before the version, and writes nothing.
 */
export async function hasData({ engine }: ReleaseCaller, { ID, Spec }: Secret, Data: string): Promise<boolean> {
  try {
    await engine.post(at("secrets", ID, "/update"), { query: { version: "0" }, body: { ...Spec, Data } })
  } catch (error) {
    if (isImmutable(error)) return false
    if (!isOutOfSequence(error)) throw error
  }
  return true
}
