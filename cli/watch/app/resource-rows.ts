import { naturalCompare } from "../../../core/go/natural-order.ts"
import { useOf } from "../../../core/model/mounts.ts"
import type { Service } from "../../../core/model/service.ts"
import type { Model } from "./model.ts"
import type { Resource } from "./resources.ts"
import type { ResourceView } from "./views.ts"

export interface ResourceRow extends Resource {
  /** Names of services. */
  readonly usedBy: ReadonlyArray<string>
}

/** A manager's list, with the services that use each item. */
export function resourceRows(
  view: ResourceView,
  resources: ReadonlyArray<Resource>,
  model: Model,
): ReadonlyArray<ResourceRow> {
  const rows = view === "volumes" ? volumeRows(resources, model) : withUsers(view, resources, model)
  return rows.toSorted((a, b) => naturalCompare(a.name, b.name) || naturalCompare(a.node ?? "", b.node ?? ""))
}

function withUsers(
  view: ResourceView,
  resources: ReadonlyArray<Resource>,
  { services }: Model,
): ReadonlyArray<ResourceRow> {
  const users = new Map<string, string[]>()
  for (const service of services.values()) {
    for (const id of new Set(referencesOf(service, view))) users.set(id, [...(users.get(id) ?? []), service.Spec.Name])
  }
  return resources.map((resource) => ({ ...resource, usedBy: (users.get(resource.id) ?? []).sort(naturalCompare) }))
}

function referencesOf({ Spec, Endpoint }: Service, view: ResourceView): ReadonlyArray<string> {
  const { ContainerSpec, Networks = Spec.Networks ?? [] } = Spec.TaskTemplate
  if (view === "secrets") return (ContainerSpec?.Secrets ?? []).map(({ SecretID = "" }) => SecretID)
  if (view === "configs") return (ContainerSpec?.Configs ?? []).map(({ ConfigID = "" }) => ConfigID)
  // A published port attaches a service to the ingress network, which its spec does not name.
  return [
    ...Networks.map(({ Target = "" }) => Target),
    ...(Endpoint.VirtualIPs ?? []).map(({ NetworkID = "" }) => NetworkID),
  ]
}

/** A manager lists only its own engine's volumes. Those of other nodes are known from the tasks that have run there. */
function volumeRows(
  own: ReadonlyArray<Resource>,
  { services, tasksOfService, nodes }: Model,
): ReadonlyArray<ResourceRow> {
  const rows = new Map(
    own.map((volume): [string, ResourceRow] => [`${volume.node}/${volume.name}`, { ...volume, usedBy: [] }]),
  )
  for (const { ID, Spec } of services.values()) {
    for (const mount of Spec.TaskTemplate.ContainerSpec?.Mounts ?? []) {
      if (!useOf(mount).isVolume || !mount.Source) continue
      for (const { NodeID = "", Slot, Status } of tasksOfService.get(ID) ?? []) {
        const node = nodes.get(NodeID)?.Description.Hostname
        if (node === undefined || !(Status.State === "running" || Status.ContainerStatus?.ContainerID)) continue
        const name = mount.Source.replace(/\{\{\s*\.Task\.Slot\s*\}\}/g, String(Slot ?? NodeID))
          .replace(/\{\{\s*\.Service\.Name\s*\}\}/g, Spec.Name)
          .replace(/\{\{\s*\.Node\.Hostname\s*\}\}/g, node)
        const { Labels = {}, DriverConfig } = mount.VolumeOptions ?? {}
        const row: ResourceRow = rows.get(`${node}/${name}`) ?? {
          id: name,
          name,
          createdAt: undefined,
          labels: Labels,
          node,
          driver: DriverConfig?.Name || "local",
          object: { Name: name, Node: node, Mount: mount },
          usedBy: [],
        }
        if (!row.usedBy.includes(Spec.Name)) rows.set(`${node}/${name}`, { ...row, usedBy: [...row.usedBy, Spec.Name] })
      }
    }
  }
  return [...rows.values()]
}
