import { at, type Engine, type RequestOptions } from "../engine-client.ts"
import type { Config, CreatedService, Node, Secret, Service, Swarm, Task, UpdatedService } from "../types.ts"
import { getList, getObject, type List, postObject } from "./call.ts"

/* The swarm and its objects. `name` is an ID, a name or a unique prefix of an ID. */

export const inspectSwarm = (engine: Engine, options?: RequestOptions): Promise<Swarm> =>
  getObject(engine, "/swarm", options)

/** Creates a swarm, and returns the node's ID. */
export const initSwarm = (engine: Engine, options?: RequestOptions): Promise<string> =>
  engine.post("/swarm/init", options)

export const getUnlockKey = (engine: Engine, options?: RequestOptions): Promise<{ readonly UnlockKey?: string }> =>
  getObject(engine, "/swarm/unlockkey", options)

export const listNodes = (engine: Engine, options?: RequestOptions): Promise<List<Node>> =>
  getList(engine, "/nodes", options)

export const inspectNode = (engine: Engine, name: string, options?: RequestOptions): Promise<Node> =>
  getObject(engine, at("nodes", name), options)

export const listServices = (engine: Engine, options?: RequestOptions): Promise<List<Service>> =>
  getList(engine, "/services", options)

export const inspectService = (engine: Engine, name: string, options?: RequestOptions): Promise<Service> =>
  getObject(engine, at("services", name), options)

export const createService = (engine: Engine, options?: RequestOptions): Promise<CreatedService> =>
  postObject(engine, "/services/create", options)

export const updateService = (engine: Engine, name: string, options?: RequestOptions): Promise<UpdatedService> =>
  postObject(engine, at("services", name, "/update"), options)

export const listTasks = (engine: Engine, options?: RequestOptions): Promise<List<Task>> =>
  getList(engine, "/tasks", options)

export const inspectTask = (engine: Engine, name: string, options?: RequestOptions): Promise<Task> =>
  getObject(engine, at("tasks", name), options)

/** A secret or a config, which have the same endpoints. */
export type DataKind = "secret" | "config"

export const listData = (engine: Engine, kind: DataKind, options?: RequestOptions): Promise<List<Secret | Config>> =>
  getList(engine, `/${kind}s`, options)

export const listSecrets = (engine: Engine, options?: RequestOptions): Promise<List<Secret>> =>
  getList(engine, "/secrets", options)

export const listConfigs = (engine: Engine, options?: RequestOptions): Promise<List<Config>> =>
  getList(engine, "/configs", options)

export const inspectData = (
  engine: Engine,
  kind: DataKind,
  name: string,
  options?: RequestOptions,
): Promise<Secret | Config> => getObject(engine, at(`${kind}s`, name), options)

export const createData = (
  engine: Engine,
  kind: DataKind,
  options?: RequestOptions,
): Promise<{ readonly ID: string }> => postObject(engine, `/${kind}s/create`, options)
