import { at, type Engine, type RequestOptions } from "../engine-client.ts"
import type { Volume } from "../types.ts"
import { type GoList, getObject, type List, postObject } from "./call.ts"

export const listVolumes = (engine: Engine, options?: RequestOptions): Promise<List<Volume>> =>
  getObject<{ readonly Volumes?: GoList<Volume> }>(engine, "/volumes", options).then(({ Volumes }) => Volumes ?? [])

export const inspectVolume = (engine: Engine, name: string, options?: RequestOptions): Promise<Volume> =>
  getObject(engine, at("volumes", name), options)

export const createVolume = (engine: Engine, options?: RequestOptions): Promise<Volume> =>
  postObject(engine, "/volumes/create", options)
