// Which other services a service connects to, as far as its spec shows.

import { addressesOf, type ContainerFile, withoutTasks } from "../../core/model/addresses.ts"
import type { Service } from "../../core/model/service.ts"
import { stackNameOf } from "../../core/model/stack.ts"
import type { TaskSpec } from "../../core/model/task-spec.ts"
import type { Reader } from "../../core/store/reader.ts"
import { serviceNamed } from "../../scheduler/volumes/users.ts"

export interface Call {
  readonly service: Service
  readonly isOfHealthCheck: boolean
}

/** The largest config that is searched, in base64. A manager searches it on its only thread. */
const config_max = 32_768

function configsOf(reader: Reader, { ContainerSpec }: TaskSpec): ReadonlyArray<ContainerFile> {
  return (ContainerSpec?.Configs ?? []).flatMap(({ ConfigID = "", File }) => {
    const data = reader.get("configs", ConfigID)?.Spec.Data ?? ""
    if (data.length > config_max) return []
    return [{ path: File?.Name ?? "", key: "configs" as const, text: Buffer.from(data, "base64").toString() }]
  })
}

/** The services on a task's networks that its variables, command, health check or configs name as hosts. */
export function callsOf(reader: Reader, client: Service, spec = client.Spec.TaskTemplate): ReadonlyArray<Call> {
  const networks = new Set(spec.Networks?.map(({ Target }) => Target))
  const sharedWith = ({ Spec }: Service) =>
    Spec.TaskTemplate.Networks?.filter(({ Target }) => networks.has(Target)) ?? []
  const stack = stackNameOf(client.Spec)
  const byAlias = new Map<string, Service>()
  for (const other of stack === undefined ? [] : reader.find("services", "stack", stack))
    for (const alias of sharedWith(other).flatMap(({ Aliases = [] }) => Aliases)) byAlias.set(alias, other)

  function resolve(host: string): Service | undefined {
    const service = byAlias.get(host) ?? serviceNamed(reader, host)
    return service && service.ID !== client.ID && sharedWith(service).length > 0 ? service : undefined
  }
  const names = { has: (host: string): boolean => resolve(host) !== undefined }
  return addressesOf(spec.ContainerSpec ?? {}, names, configsOf(reader, spec)).flatMap(({ host, key, isSure }) => {
    const service = isSure && resolve(withoutTasks(host))
    return service ? [{ service, isOfHealthCheck: key === "healthcheck" }] : []
  })
}
