import * as api from "../../../client/api/index.ts"
import type { Engine } from "../../../client/engine-client.ts"
import type { ResourceView } from "./views.ts"

/** A secret, config, network or volume, as a manager lists it. */
export interface Resource {
  readonly id: string
  readonly name: string
  readonly createdAt: string | undefined
  readonly labels: Readonly<Record<string, string>>
  /** The node that has the resource, if it belongs to one engine. */
  readonly node?: string
  readonly driver?: string
  /** A network's subnets, or a config's size. */
  readonly detail?: string
  /** A config's content. The API never returns a secret's. */
  readonly content?: string
  /** The API object, for the `describe` and YAML pages. */
  readonly object: unknown
}

export type Listing = { readonly resources: ReadonlyArray<Resource> } | { readonly error: string }

export async function listResources(
  engine: Engine,
  view: ResourceView,
  signal?: AbortSignal,
): Promise<ReadonlyArray<Resource>> {
  const options = signal && { signal }
  if (view === "secrets" || view === "configs") {
    const objects = await api.listData(engine, view === "secrets" ? "secret" : "config", options)
    return objects.map((object): Resource => {
      const { ID, CreatedAt, Spec } = object
      const resource = { id: ID, name: Spec.Name ?? "", createdAt: CreatedAt, labels: Spec.Labels ?? {}, object }
      if (view === "secrets") return resource
      const data = Buffer.from(Spec.Data ?? "", "base64")
      return { ...resource, detail: `${data.length} B`, content: data.toString("utf8") }
    })
  }
  const { Name: node = "" } = await api.getInfo(engine, options)
  if (view === "volumes") {
    return (await api.listVolumes(engine, options)).map((object) => {
      const { Name, CreatedAt, Labels, Driver } = object
      return { id: Name, name: Name, createdAt: CreatedAt, labels: Labels ?? {}, node, driver: Driver, object }
    })
  }
  return (await api.listNetworks(engine, options)).map((object) => ({
    id: object.Id,
    name: object.Name,
    createdAt: object.Created,
    labels: object.Labels ?? {},
    ...(object.Scope !== "swarm" && { node }),
    driver: object.Driver,
    detail: (object.IPAM?.Config ?? []).map(({ Subnet }) => Subnet).join(" "),
    object,
  }))
}
