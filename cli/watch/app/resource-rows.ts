import { naturalCompare } from "../../../core/go/natural-order.ts"
import type { Mount } from "../../../core/model/container-spec.ts"
import { useOf } from "../../../core/model/mounts.ts"
import type { Service } from "../../../core/model/service.ts"
import { isTerminal } from "../../../core/model/task-state.ts"
import type { Model } from "./model.ts"
import type { Resource } from "./resources.ts"
import type { ResourceView } from "./views.ts"

export interface ResourceRow extends Resource {
  /** The names of the services that use the resource. */
  readonly usedBy: ReadonlyArray<string>
}

/** Turns the resources that a manager has listed into sorted rows, each with the services that use it. */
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

/**
 * The rows of volumes. A manager lists only its own engine's, so those of other nodes come from the tasks that have run
 * there.
 */
function volumeRows(
  own: ReadonlyArray<Resource>,
  { services, tasksOfService, nodes, volumes }: Model,
): ReadonlyArray<ResourceRow> {
  const rows = new Map(
    own.map((volume): [string, ResourceRow] => [`${volume.node}/${volume.name}`, { ...volume, usedBy: [] }]),
  )
  const addUser = (service: string, node: string | undefined, name: string, mount?: Mount): void => {
    if (node === undefined) return
    const { Labels = {}, DriverConfig } = mount?.VolumeOptions ?? {}
    const row: ResourceRow = rows.get(`${node}/${name}`) ?? {
      id: name,
      name,
      createdAt: undefined,
      labels: Labels,
      node,
      driver: DriverConfig?.Name || "local",
      object: { Name: name, Node: node, ...(mount && { Mount: mount }) },
      usedBy: [],
    }
    if (!row.usedBy.includes(service)) rows.set(`${node}/${name}`, { ...row, usedBy: [...row.usedBy, service] })
  }

  for (const { ID, Spec } of services.values()) {
    for (const mount of Spec.TaskTemplate.ContainerSpec?.Mounts ?? []) {
      if (!useOf(mount).isVolume || !mount.Source) continue
      for (const { NodeID = "", Slot, Status } of tasksOfService.get(ID) ?? []) {
        const node = nodes.get(NodeID)?.Description.Hostname
        if (node === undefined || !(Status.State === "running" || Status.ContainerStatus?.ContainerID)) continue
        const name = mount.Source.replace(/\{\{\s*\.Task\.Slot\s*\}\}/g, String(Slot ?? NodeID))
          .replace(/\{\{\s*\.Service\.Name\s*\}\}/g, Spec.Name)
          .replace(/\{\{\s*\.Node\.Hostname\s*\}\}/g, node)
        addUser(Spec.Name, node, name, mount)
      }
    }

    // Anonymous volumes and the copies of a project's paths are in no spec, so they come from the tasks' statuses.
    for (const { NodeID = "", Status } of tasksOfService.get(ID) ?? [])
      for (const { Name } of isTerminal(Status.State) ? [] : (Status.Volumes ?? []))
        addUser(Spec.Name, nodes.get(NodeID)?.Description.Hostname, Name)
  }

  // A stopped service has no task but still needs its data, so the managers' records of volumes are added too.
  for (const { Name, Home, Services, IsNew, IsMissing } of volumes)
    for (const service of IsNew || IsMissing ? [] : Services) addUser(service, Home, Name)
  return [...rows.values()]
}
