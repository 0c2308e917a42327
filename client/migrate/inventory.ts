import type { NetworkCreate } from "../../core/model/network.ts"
import * as api from "../api/index.ts"
import type { Engine } from "../engine-client.ts"
import type { Config, NetworkSummary, Node, Secret, Service, Swarm, Task } from "../types.ts"
import { type WithoutNulls, withoutNulls } from "../without-nulls.ts"

export type ListedNetwork = WithoutNulls<NetworkSummary>

/** The objects that the specs of services refer to. */
export interface SwarmObjects {
  readonly nodes: ReadonlyArray<Node>
  readonly networks: ReadonlyArray<ListedNetwork>
  readonly secrets: ReadonlyArray<Secret>
  readonly configs: ReadonlyArray<Config>
}

/** Everything that a manager reports about its swarm. */
export interface Inventory extends SwarmObjects {
  readonly swarm: Swarm
  readonly services: ReadonlyArray<Service>
  readonly tasks: ReadonlyArray<Task>
  /** The attachments of containers that are not tasks to the swarm's networks. */
  readonly attachments: ReadonlyArray<Task>
  readonly plugins: ReadonlyArray<Service>
  /** The names of networks by ID, including "host" and "bridge", which are not in `networks`. */
  readonly networkNames: ReadonlyMap<string, string>
}

export const membershipOf = async (engine: Engine): Promise<api.SwarmInfo> => (await api.getInfo(engine)).Swarm ?? {}

export const readObjects = async (engine: Engine): Promise<SwarmObjects> => ({
  nodes: withoutNulls(await api.listNodes(engine)),
  networks: withoutNulls(await api.listNetworks(engine, { filters: [["scope", "swarm"]] })),
  secrets: withoutNulls(await api.listSecrets(engine)),
  configs: withoutNulls(await api.listConfigs(engine)),
})

export async function readInventory(engine: Engine): Promise<Inventory> {
  const objects = await readObjects(engine)
  const services = withoutNulls(await api.listServices(engine))
  const networkNames = new Map(objects.networks.map(({ Id, Name }) => [Id, Name]))
  for (const id of services.flatMap(networksOf))
    if (!networkNames.has(id)) networkNames.set(id, (await api.inspectNetwork(engine, id)).Name)
  return {
    ...objects,
    services: services.toSorted((a, b) => (a.Spec.Name < b.Spec.Name ? -1 : 1)),
    networkNames,
    swarm: withoutNulls(await api.inspectSwarm(engine)),
    tasks: withoutNulls(await api.listTasks(engine)),
    attachments: withoutNulls(await api.listTasks(engine, { filters: [["runtime", "attachment"]] })),
    plugins: withoutNulls(await api.listServices(engine, { filters: [["runtime", "plugin"]] })),
  }
}

export const networksOf = ({ Spec }: Pick<Service, "Spec">): ReadonlyArray<string> =>
  (Spec.TaskTemplate.Networks ?? Spec.Networks ?? []).map(({ Target = "" }) => Target)

export const isRunning = ({ Status, DesiredState }: Task): boolean =>
  Status.State === "running" && DesiredState === "running"

/** The hostname of a node, or "" for an unknown one. */
export const hostnameOf = (nodes: ReadonlyArray<Node>, id: string | undefined): string =>
  nodes.find(({ ID }) => ID === id)?.Description.Hostname ?? ""

export const subnetsOf = ({ IPAM }: NetworkCreate): ReadonlyArray<string> =>
  IPAM?.Config?.flatMap(({ Subnet }) => Subnet ?? []) ?? []
