import * as Result from "effect/Result"
import { type Millis, nanosToMillis } from "../../core/instant.ts"
import type { ContainerSpec, Mount } from "../../core/model/container-spec.ts"
import { defaultStopGracePeriod } from "../../core/model/defaults.ts"
import { movedLabel } from "../../core/model/labels/migration-labels.ts"
import { containerNameLabel, withCreatedPaths } from "../../core/model/labels/project-labels.ts"
import { containerKeysOf } from "../../core/model/labels/values/container-keys.ts"
import { serviceNetworks } from "../../core/model/network.ts"
import type { Task } from "../../core/model/task.ts"
import type { TaskSpec } from "../../core/model/task-spec.ts"
import type { ContainerNetwork, ContainerRequest } from "../engine/engine.ts"
import { missingReference } from "../engine/references.ts"
import type { Assignment } from "../protocol/dispatcher.ts"
import { keptVolumes } from "./task-volumes.ts"
import { expandContainerSpec } from "./template/container-spec.ts"
import { type TemplateNode, templateContext } from "./template/context.ts"
import { expandPayloads } from "./template/payload.ts"

/** The label by which an agent recognizes its containers after a restart. */
export const taskIdLabel = "com.docker.swarm.task.id"
export const taskNameLabel = "com.docker.swarm.task.name"
export const serviceIdLabel = "com.docker.swarm.service.id"
/** The label with the number of a `pre_start` step. The step's container also has its task's labels. */
export const initStepLabel = "drydock.pre-start"

/** A container's name: service.slot.taskID. The node ID replaces the slot if there is none, or if it is 0. */
export function containerName(serviceName: string, task: Pick<Task, "ID" | "Slot">, nodeId: string): string {
  return `${serviceName}.${task.Slot ? task.Slot : nodeId}.${task.ID}`
}

/**
 * The engine request that creates a task's container, with templates expanded. Fails for an invalid template or a
 * missing network.
 */
export function containerRequest(assignment: Assignment, node: TemplateNode): Result.Result<ContainerRequest, string> {
  const { task, serviceName, ports } = assignment
  const name = containerName(serviceName, task, node.id)
  const context = templateContext(assignment, name, node)
  const expanded = expandContainerSpec(assignment.spec.ContainerSpec ?? {}, context)
  if (Result.isFailure(expanded)) return Result.fail(expanded.failure)
  const containerSpec = withResources(
    withCreatedPaths(expanded.success, assignment.serviceLabels),
    task.GenericResources,
  )

  const LogDriver = assignment.spec.LogDriver ?? task.LogDriver
  const { secrets = [], configs = [] } = assignment
  const payloads = expandPayloads({ spec: containerSpec, secrets, configs }, context)
  if (Result.isFailure(payloads)) return Result.fail(payloads.failure)

  const hostname = assignment.hostname ?? containerSpec.Hostname
  const networks = containerNetworks(assignment)
  const lost = assignment.spec.Networks?.find(({ Target }) => !networks.some(({ id }) => id === Target))
  if (lost) return Result.fail(`network ${lost.Target} not found`)

  const rotatesLog = !LogDriver && assignment.rotatesLog
  const givenName = assignment.serviceLabels?.[containerNameLabel]
  const kept = keptVolumes(assignment)
  return Result.succeed({
    name,
    ...(kept && { kept }),
    ...(rotatesLog && { rotatesLog }),
    ...(assignment.hasWorked && { checksEarly: { doublings: task.FailedStarts ?? 0 } }),
    spec: { ...assignment.spec, ContainerSpec: containerSpec, ...(LogDriver && { LogDriver }) },
    labels: {
      ...containerSpec.Labels,
      ...(assignment.serviceLabels?.[movedLabel] && { [movedLabel]: "true" }),
      ...(givenName && { [containerNameLabel]: givenName }),
      "com.docker.swarm.node.id": node.id,
      [serviceIdLabel]: task.ServiceID,
      "com.docker.swarm.service.name": serviceName,
      "com.docker.swarm.task": "",
      [taskIdLabel]: task.ID,
      [taskNameLabel]: name,
    },
    ...(hostname === undefined ? {} : { hostname }),
    ...(networks.length === 0 ? {} : { networks }),
    ...(ports === undefined ? {} : { ports }),
    ...(secrets.length === 0 ? {} : { secrets: payloads.success.secrets }),
    ...(configs.length === 0 ? {} : { configs: payloads.success.configs }),
  })
}

/**
 * Why a task's secrets and configs cannot be written: one is missing, has an invalid owner, or a template that fails.
 */
export function filesError(assignment: Assignment, node: TemplateNode): string | undefined {
  const {
    secrets = [],
    configs = [],
    spec: { ContainerSpec = {} },
  } = assignment
  const error = missingReference(ContainerSpec, assignment) ?? ownerError(ContainerSpec)
  if (error !== undefined || ![...secrets, ...configs].some(({ spec }) => spec.Templating)) return error
  const context = templateContext(assignment, containerName(assignment.serviceName, assignment.task, node.id), node)
  const expanded = expandContainerSpec(ContainerSpec, context)
  if (Result.isFailure(expanded)) return undefined
  const payloads = expandPayloads({ spec: expanded.success, secrets, configs }, context)
  return Result.isFailure(payloads) ? payloads.failure : undefined
}

/** The error for a file's owner that is not numeric. User names are not looked up in the image. */
function ownerError({ Secrets = [], Configs = [] }: ContainerSpec): string | undefined {
  const owners = [...Secrets, ...Configs].flatMap(({ File }) => (File ? [File.UID, File.GID] : []))
  const name = owners.find((owner) => !/^([+-]?\d+)?$/.test(owner))
  return name === undefined ? undefined : `strconv.Atoi: parsing ${JSON.stringify(name)}: invalid syntax`
}

/** Passes the task's generic resources in DOCKER_RESOURCE_<KIND>, as comma-separated names or counts. */
function withResources(spec: ContainerSpec, given: Task["GenericResources"] = []): ContainerSpec {
  if (given.length === 0) return spec
  const kinds = new Map<string, Array<string>>()
  for (const { NamedResourceSpec: named, DiscreteResourceSpec: counted } of given) {
    const kind = `DOCKER_RESOURCE_${named?.Kind ?? counted?.Kind ?? ""}`.toUpperCase()
    kinds.set(kind, [...(kinds.get(kind) ?? []), named?.Value ?? `${counted?.Value ?? 0}`])
  }
  const variables = [...kinds].map(([kind, values]) => `${kind}=${values.join(",")}`)
  return { ...spec, Env: [...(spec.Env ?? []), ...variables] }
}

/**
 * The networks of a task's container. On an overlay network a task is found by its service's name, by tasks.<service>
 * and by the aliases of its spec.
 */
function containerNetworks({ task, spec, serviceName, networks = [] }: Assignment): ReadonlyArray<ContainerNetwork> {
  const { NetworkMode } = containerKeysOf(spec)
  if (NetworkMode) return [{ id: NetworkMode, name: NetworkMode, aliases: [], addresses: [] }]
  const wanted = spec.Networks ?? []
  const own = wanted.flatMap(
    ({ Target = "" }): ReadonlyArray<ContainerNetwork> =>
      serviceNetworks.includes(Target) ? [{ id: Target, name: Target, aliases: [], addresses: [] }] : [],
  )
  const shared = networks.map(({ ID: id, Spec: spec }): ContainerNetwork => {
    const config = wanted.find(({ Target }) => Target === id)
    const isOverlay = (spec.Driver || "overlay") === "overlay"
    const names = isOverlay ? [serviceName, `tasks.${serviceName}`, ...(config?.Aliases ?? [])] : []
    return {
      id,
      name: spec.Name,
      spec,
      aliases: [...new Set(names)],
      addresses: task.NetworksAttachments?.find(({ NetworkID }) => NetworkID === id)?.Addresses ?? [],
      ...(config?.DriverOpts && { driverOpts: config.DriverOpts }),
    }
  })
  return [...own, ...shared]
}

export const stopGrace = (spec: TaskSpec | undefined): Millis =>
  nanosToMillis(spec?.ContainerSpec?.StopGracePeriod ?? defaultStopGracePeriod)

/** A task's mounts with templates expanded. Empty if the expansion fails, because the task then gets no container. */
export function taskMounts(assignment: Assignment, node: TemplateNode): ReadonlyArray<Mount> {
  const { Mounts = [] } = assignment.spec.ContainerSpec ?? {}
  if (Mounts.length === 0) return Mounts
  const context = templateContext(assignment, containerName(assignment.serviceName, assignment.task, node.id), node)
  return Result.getOrUndefined(expandContainerSpec({ Mounts }, context))?.Mounts ?? []
}
