import { at, type Engine, type RequestOptions } from "../engine-client.ts"
import type { NetworkSummary } from "../types.ts"
import { getList, getObject, type List, postObject } from "./call.ts"

export const listNetworks = (engine: Engine, options?: RequestOptions): Promise<List<NetworkSummary>> =>
  getList(engine, "/networks", options)

export const inspectNetwork = (engine: Engine, name: string, options?: RequestOptions): Promise<NetworkSummary> =>
  getObject(engine, at("networks", name), options)

export const createNetwork = (
  engine: Engine,
  options?: RequestOptions,
): Promise<{ readonly Id: string; readonly Warning?: string }> => postObject(engine, "/networks/create", options)
