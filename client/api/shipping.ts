import type { PatchResult } from "../../nodes/protocol/patches.ts"
import type { KnownImages, UploadStatus } from "../../nodes/protocol/shipping.ts"
import type { Engine, RequestOptions } from "../engine-client.ts"
import { CliError } from "../errors.ts"
import { postObject } from "./call.ts"

export const findShippedImages = (engine: Engine, options: RequestOptions): Promise<KnownImages> =>
  postObject(engine, "/drydock/images/find", options)

export async function runPatchJob(
  engine: Engine,
  job: "index" | "rebuild",
  options: RequestOptions,
): Promise<PatchResult> {
  const result = await postObject<PatchResult>(engine, `/drydock/images/${job}`, options)
  if (result.error !== undefined) throw new CliError(result.error)
  return result
}

/** Sends a body that the manager only reads and drops. */
export const sendProbe = (engine: Engine, options: RequestOptions): Promise<void> =>
  engine.post("/drydock/images/probe", options)

export const getUploadStatus = (engine: Engine, options: RequestOptions): Promise<UploadStatus> =>
  postObject(engine, "/drydock/images/status", options)
