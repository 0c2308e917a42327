import type { NetworkCreate } from "../../core/model/network.ts"
import { at, type Engine, type RequestOptions } from "../engine-client.ts"
import type { Config, Node, Secret, Service, Swarm, Task } from "../types.ts"
import { withoutNulls } from "../without-nulls.ts"

export interface ListedNetwork extends NetworkCreate {
  readonly Id: string
  readonly Created?: string
}

/** Only tasks tell which subnets a network was asked to have. */
export interface AttachedTask extends Task {
  readonly Spec: Task["Spec"] & { readonly NetworkAttachmentSpec?: { readonly ContainerID?: string } }
  readonly NetworksAttachments?: ReadonlyArray<{
    readonly Network: {
      readonly Spec: {
        readonly Name: string
        readonly IPAMOptions?: { readonly Configs?: ReadonlyArray<{ readonly Subnet?: string }> }
      }
    }
  }>
}

export interface EngineInfo {
  readonly Swarm?: {
    readonly NodeID?: string
    readonly NodeAddr?: string
    readonly LocalNodeState?: string
    readonly ControlAvailable?: boolean
  }
}

/** What the specs of services refer to. */
export interface SwarmObjects {
  readonly nodes: ReadonlyArray<Node>
  readonly networks: ReadonlyArray<ListedNetwork>
  readonly secrets: ReadonlyArray<Secret>
  readonly configs: ReadonlyArray<Config>
}

/** All that a manager tells of its swarm. */
export interface Inventory extends SwarmObjects {
  readonly swarm: Swarm & { readonly SubnetSize?: number; readonly DefaultAddrPool?: ReadonlyArray<string> }
  readonly services: ReadonlyArray<Service>
  readonly tasks: ReadonlyArray<AttachedTask>
  /** Of containers that are no tasks, on the swarm's networks. */
  readonly attachments: ReadonlyArray<AttachedTask>
  readonly plugins: ReadonlyArray<Service>
  /** By ID, also of "host" and "bridge", which are not listed. */
  readonly networkNames: ReadonlyMap<string, string>
}

/** GET, without the nulls that Docker says for what is absent. */
export const read = async <A>(engine: Engine, path: string, options?: RequestOptions): Promise<A> =>
  (withoutNulls(await engine.get(path, options)) ?? []) as A

export const membershipOf = async (engine: Engine): Promise<NonNullable<EngineInfo["Swarm"]>> =>
  (await engine.get<EngineInfo>("/info")).Swarm ?? {}

export const readObjects = async (engine: Engine): Promise<SwarmObjects> => ({
  nodes: await read(engine, "/nodes"),
  networks: await read(engine, "/networks", { filters: [["scope", "swarm"]] }),
  secrets: await read(engine, "/secrets"),
  configs: await read(engine, "/configs"),
})

export async function readInventory(engine: Engine): Promise<Inventory> {
  const objects = await readObjects(engine)
  const services = await read<ReadonlyArray<Service>>(engine, "/services")
  const networkNames = new Map(objects.networks.map(({ Id, Name }) => [Id, Name]))
  for (const id of services.flatMap(networksOf))
    if (!networkNames.has(id)) networkNames.set(id, (await engine.get<ListedNetwork>(at("networks", id))).Name)
  return {
    ...objects,
    services: services.toSorted((a, b) => (a.Spec.Name < b.Spec.Name ? -1 : 1)),
    networkNames,
    swarm: await read(engine, "/swarm"),
    tasks: await read(engine, "/tasks"),
    attachments: await read(engine, "/tasks", { filters: [["runtime", "attachment"]] }),
    plugins: await read(engine, "/services", { filters: [["runtime", "plugin"]] }),
  }
}

export const networksOf = ({ Spec }: Pick<Service, "Spec">): ReadonlyArray<string> =>
  (Spec.TaskTemplate.Networks ?? Spec.Networks ?? []).map(({ Target = "" }) => Target)

export const isRunning = ({ Status, DesiredState }: Task): boolean =>
  Status.State === "running" && DesiredState === "running"

/** "" for an unknown node. */
export const hostnameOf = (nodes: ReadonlyArray<Node>, id: string | undefined): string =>
  nodes.find(({ ID }) => ID === id)?.Description.Hostname ?? ""

export const subnetsOf = ({ IPAM }: NetworkCreate): ReadonlyArray<string> =>
  IPAM?.Config?.flatMap(({ Subnet }) => Subnet ?? []) ?? []
