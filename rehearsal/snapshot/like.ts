import * as Result from "effect/Result"
import * as api from "../../client/api/index.ts"
import type { Caller } from "../../client/caller.ts"
import { namedEndpoint } from "../../client/connection/endpoint.ts"
import { httpEngine } from "../../client/connection/http.ts"
import type { Engine } from "../../client/engine-client.ts"
import { CliError } from "../../client/errors.ts"
import type { ReadObserver } from "../../client/files/read.ts"
import { existsSync, readFileSync, statSync } from "../../core/platform/files.ts"
import { readSnapshot, type Snapshot, type SwarmLists, snapshotOf } from "./snapshot.ts"

/** Reads from a swarm all that a copy of it needs. Nothing is changed. */
export async function listSwarm(engine: Engine): Promise<SwarmLists> {
  const [nodes, networks, secrets, configs, services, tasks] = await Promise.all([
    api.listNodes(engine),
    api.listNetworks(engine),
    api.listData(engine, "secret"),
    api.listData(engine, "config"),
    api.listServices(engine),
    api.listTasks(engine),
  ])
  const unlisted = await unlistedNetworks(engine, services, networks)
  return { nodes, networks: [...networks, ...unlisted], secrets, configs, services, tasks }
}

/**
 * Looks up the networks that services use and Docker does not list. These are "host" and "bridge", which every engine
 * has, and which services refer to by swarm-wide IDs.
 */
async function unlistedNetworks(
  engine: Engine,
  services: SwarmLists["services"],
  listed: SwarmLists["networks"],
): Promise<SwarmLists["networks"]> {
  const used = services.flatMap(({ Spec }) => Spec.TaskTemplate.Networks ?? Spec.Networks ?? [])
  const ids = new Set(used.flatMap(({ Target }) => Target ?? []))
  return await Promise.all(
    [...ids]
      .filter((id) => !listed.some(({ Id }) => Id === id))
      .map(async (Id) => {
        const { Name } = await api.inspectNetwork(engine, Id)
        return { Id, Name, Scope: "local" }
      }),
  )
}

/** Whether a name is that of a file. Folders do not count, because one may have the same name as a docker context. */
export const isSnapshotFile = (name: string): boolean => existsSync(name) && !statSync(name).isDirectory()

/**
 * Loads a snapshot: of the swarm behind a docker context or an address, together with its engine, or from a file that
 * `drydock snapshot` has written.
 */
export async function snapshotFrom(
  caller: Pick<Caller, "env"> & ReadObserver,
  name: string,
): Promise<{ readonly like: Snapshot; readonly engine?: Engine; readonly lists?: SwarmLists }> {
  if (isSnapshotFile(name)) {
    const bytes = readFileSync(name)
    caller.onRead?.(name, bytes)
    const read = readSnapshot(bytes.toString("utf8"))
    if (Result.isFailure(read)) throw new CliError(`${name} is not a snapshot: ${read.failure}`)
    return { like: read.success }
  }
  const { host, tls } = namedEndpoint(name, caller.env)
  const engine = httpEngine(host, "drydock", tls)
  const lists = await listSwarm(engine)
  return { like: snapshotOf(lists), engine, lists }
}
