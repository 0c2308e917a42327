import type { PatchResult } from "../../nodes/protocol/patches.ts"
import type { KnownImages, UploadStatus } from "../../nodes/protocol/shipping.ts"
import type { Engine, RequestOptions } from "../engine-client.ts"
import { postObject } from "./call.ts"

export const findShippedImages = (engine: Engine, options: RequestOptions): Promise<KnownImages> =>
  postObject(engine, "/drydock/images/find", options)

export const runPatchJob = (engine: Engine, job: "index" | "rebuild", options: RequestOptions): Promise<PatchResult> =>
  postObject(engine, `/drydock/images/${job}`, options)

export const getUploadStatus = (engine: Engine, options: RequestOptions): Promise<UploadStatus> =>
  postObject(engine, "/drydock/images/status", options)
