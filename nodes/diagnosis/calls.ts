// Which other services a service connects to, as far as its spec shows.

import { addressesOf, type ContainerFile, withoutTasks } from "../../core/model/addresses.ts"
import type { Service } from "../../core/model/service.ts"
import { stackNameOf } from "../../core/model/stack.ts"
import type { Task } from "../../core/model/task.ts"
import type { TaskSpec } from "../../core/model/task-spec.ts"
import { type Reader, specOf } from "../../core/store/reader.ts"
import { isReady } from "../../scheduler/condition/readiness.ts"
import { serviceNamed } from "../../scheduler/volumes/users.ts"

export interface Call {
  readonly service: Service
  /** The name by which the client calls it. */
  readonly host: string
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
export const callsOf = (reader: Reader, client: Service, spec = client.Spec.TaskTemplate): ReadonlyArray<Call> =>
  callsWithin(reader, client, spec, (network) => spec.Networks?.some(({ Target }) => Target === network) ?? false)

/** The services that a task names as hosts, but cannot resolve, because it shares no network with them. */
export function unreachableServers(reader: Reader, client: Service, spec: TaskSpec): ReadonlyArray<Service> {
  // A name may also be that of another stack's service on the task's networks, or come from `extra_hosts`.
  const networks = (spec.Networks ?? []).map(({ Target = "" }) => Target)
  const neighbours = networks.flatMap((network) =>
    reader.find("services", "network", network).filter((service) => !runsOnlyElsewhere(reader, service, network)),
  )
  const resolvable = new Set([
    ...neighbours.flatMap(({ Spec }) => Spec.TaskTemplate.Networks?.flatMap(({ Aliases = [] }) => Aliases) ?? []),
    ...neighbours.map(({ Spec }) => Spec.Name),
    ...(spec.ContainerSpec?.Hosts ?? []).flatMap((entry) => entry.split(/\s+/)),
  ])
  const calls = callsWithin(reader, client, spec, () => true).filter(({ host }) => !resolvable.has(host))
  return [...new Set(calls.map(({ service }) => service))]
}

/** Whether a service has running tasks, and none is on a network of its spec, as in an update that is paused. */
function runsOnlyElsewhere(reader: Reader, { ID }: Service, network: string): boolean {
  const running = reader.find("tasks", "service", ID).filter(isReady)
  const isAttached = (task: Task): boolean =>
    specOf(reader, task)?.Networks?.some(({ Target }) => Target === network) ?? false
  return running.length > 0 && !running.some(isAttached)
}

/** The services that a task names as hosts, among those that are on a network for which `isShared` holds. */
function callsWithin(
  reader: Reader,
  client: Service,
  spec: TaskSpec,
  isShared: (network: string | undefined) => boolean,
): ReadonlyArray<Call> {
  const sharedWith = ({ Spec }: Service) => Spec.TaskTemplate.Networks?.filter(({ Target }) => isShared(Target)) ?? []
  const stack = stackNameOf(client.Spec)
  const byAlias = new Map<string, Service>()
  for (const other of stack === undefined ? [] : reader.find("services", "stack", stack))
    for (const alias of sharedWith(other).flatMap(({ Aliases = [] }) => Aliases)) byAlias.set(alias, other)

  function resolve(host: string): Service | undefined {
    const service = byAlias.get(host) ?? serviceNamed(reader, host)
    return service && service.ID !== client.ID && sharedWith(service).length > 0 ? service : undefined
  }
  const names = { has: (host: string): boolean => resolve(host) !== undefined }
  return addressesOf(spec.ContainerSpec ?? {}, names, configsOf(reader, spec)).flatMap((address) => {
    const host = withoutTasks(address.host)
    const service = address.isSure && resolve(host)
    return service ? [{ service, host, isOfHealthCheck: address.key === "healthcheck" }] : []
  })
}
