// Finds out which version of a secret has a file's content, although no client can read a secret.

import type { Secret } from "../../core/model/secrets-and-configs.ts"
import { versionOfLabel, type WantedFile } from "../../nodes/protocol/release.ts"
import { at } from "../engine-client.ts"
import { isImmutable, isOutOfSequence } from "../errors.ts"
import type { ReleaseCaller } from "./deadline.ts"

/** Gives each version the data of its file if it has that content, and empty data if it has another. */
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

/** A manager checks an update's content before its version. No object has version 0, so nothing is written. */
export async function hasData({ engine }: ReleaseCaller, { ID, Spec }: Secret, Data: string): Promise<boolean> {
  try {
    await engine.post(at("secrets", ID, "/update"), { query: { version: "0" }, body: { ...Spec, Data } })
  } catch (error) {
    if (isImmutable(error)) return false
    if (!isOutOfSequence(error)) throw error
  }
  return true
}
