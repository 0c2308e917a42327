import type { Instant } from "../../core/instant.ts"
import type { Version } from "../../core/model/common.ts"
import type { ServiceSpec, Service as StoredService } from "../../core/model/service.ts"
import { type SpecRecord, specId } from "../../core/model/task.ts"
import { listReader } from "../../core/store/list-reader.ts"
import { complete } from "../../core/work.ts"
import { diagnose } from "../../nodes/diagnosis/diagnose.ts"
import type { Problem } from "../../nodes/protocol/problem.ts"
import type { Node, Service, Task } from "../types.ts"

interface ApiLists {
  readonly nodes: ReadonlyArray<Node>
  readonly services: ReadonlyArray<Service>
  readonly tasks: ReadonlyArray<Task>
}

/**
 * Diagnoses the lists of the Engine API. That does not show the versions of specs, so `isCurrent` says whether a task
 * has its service's current spec.
 */
export function problemsInLists(
  lists: ApiLists,
  now: Instant,
  isCurrent: (task: Task) => boolean,
): ReadonlyArray<Problem> {
  const present = { Index: 0 }
  const services = lists.services.map(
    ({ ServiceStatus: _, ...service }): StoredService => ({ Endpoint: { Spec: {} }, ...service, SpecVersion: present }),
  )
  const byId = new Map(services.map((service) => [service.ID, service]))
  const specs = services.map((service) => specRecord(service, present, service.Spec))

  const tasks = lists.tasks.map((task, i) => {
    const { Spec, NetworksAttachments: _, ...rest } = task
    const service = byId.get(task.ServiceID)
    if (service === undefined || isCurrent(task)) return { ...rest, SpecVersion: present }
    const SpecVersion = { Index: i + 1 }
    specs.push(specRecord(service, SpecVersion, { ...service.Spec, TaskTemplate: Spec }))
    return { ...rest, SpecVersion }
  })

  const reader = listReader({ nodes: lists.nodes, services, tasks, specs })
  return complete(diagnose({ reader, now, listed: true }))
}

const specRecord = (
  { ID, Version, CreatedAt, UpdatedAt }: StoredService,
  SpecVersion: Version,
  { Name, TaskTemplate, EndpointSpec }: ServiceSpec,
): SpecRecord => ({
  ID: specId(ID, SpecVersion),
  Version,
  CreatedAt,
  UpdatedAt,
  ServiceID: ID,
  SpecVersion,
  ServiceName: Name,
  Spec: TaskTemplate,
  ...(EndpointSpec && { EndpointSpec }),
})
