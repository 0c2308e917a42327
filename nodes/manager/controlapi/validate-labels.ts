import * as Result from "effect/Result"
import { type ApiError, rpcError } from "../../../core/errors.ts"
import { isJobMode, modeOf } from "../../../core/model/defaults.ts"
import { rollbackLabelError } from "../../../core/model/labels/label-errors.ts"
import { containerKeysOf, containerLabel, hostIpsOf } from "../../../core/model/labels/values/container-keys.ts"
import {
  dependenciesOf,
  dependsOnLabel,
  isRunOnce,
  runOnceLabel,
} from "../../../core/model/labels/values/dependencies.ts"
import { hooksLabel } from "../../../core/model/labels/values/hooks.ts"
import { triggersLabel } from "../../../core/model/labels/values/triggers.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { policyOf } from "../../../core/store/policy.ts"
import type { Reader } from "../../../core/store/reader.ts"
import { isIngressPort } from "../../../scheduler/allocator/ports.ts"
import { triggersError } from "./jobs.ts"

/**
 * Checks the labels that carry keys of a compose file. A label that could not take effect is refused, never ignored.
 */
export function carriedLabelsError(reader: Reader, spec: ServiceSpec): ApiError | undefined {
  if (!policyOf(reader).honoursComposeKeys) return undefined
  const error =
    malformedError(spec) ??
    misplacedError(spec) ??
    conflictError(spec) ??
    triggersError(spec) ??
    cycleError(reader, spec)
  return error === undefined ? undefined : rpcError("InvalidArgument", error)
}

/** Refuses a wrong `drydock.rollback`. Docker's swarm accepts any label. */
export function jobLabelError(reader: Reader, spec: ServiceSpec, before?: ServiceSpec): ApiError | undefined {
  const error = policyOf(reader).honoursComposeKeys ? rollbackLabelError(spec, before) : undefined
  return error === undefined ? undefined : rpcError("InvalidArgument", error)
}

function malformedError({ Labels, TaskTemplate }: ServiceSpec): string | undefined {
  const own = TaskTemplate.ContainerSpec?.Labels
  const all: ReadonlyArray<Result.Result<unknown, string>> = [
    containerLabel.read(own),
    hooksLabel.read(own),
    dependsOnLabel.read(Labels),
    triggersLabel.read(Labels),
  ]
  return all.find(Result.isFailure)?.failure
}

function misplacedError({ Labels = {}, TaskTemplate }: ServiceSpec): string | undefined {
  const ofContainer = [containerLabel.name, hooksLabel.name].find((name) => name in Labels)
  if (ofContainer) return `${ofContainer} must be a label of the container, not of the service`
  const own = TaskTemplate.ContainerSpec?.Labels ?? {}
  const ofService = [dependsOnLabel.name, runOnceLabel].find((name) => name in own)
  return ofService && `${ofService} must be a label of the service, not of the container`
}

function conflictError(spec: ServiceSpec): string | undefined {
  if (isRunOnce(spec) && !isJobMode(modeOf(spec))) return `the label ${runOnceLabel} is only for jobs`
  const { NetworkMode } = containerKeysOf(spec.TaskTemplate)
  const ports = spec.EndpointSpec?.Ports ?? []
  const open = ports.find((port) => isIngressPort(port) && hostIpsOf(spec.TaskTemplate, port).length > 0)
  if (open)
    return `the label ${containerLabel.name} binds port ${open.TargetPort} to ${hostIpsOf(spec.TaskTemplate, open)[0]}, which needs mode=host`
  const networks = [...(spec.TaskTemplate.Networks ?? []), ...(spec.Networks ?? [])]
  if (NetworkMode !== undefined && networks.length + ports.length > 0)
    return `the label ${containerLabel.name} sets the network mode ${NetworkMode}, which excludes networks and published ports`
  return undefined
}

/** The error for a dependency cycle, whose services would wait for each other for ever. */
function cycleError(reader: Reader, spec: ServiceSpec): string | undefined {
  // `reached` maps each service that is needed to the direct dependency that leads to it. The loop also visits the
  // entries that it adds.
  const reached = new Map(dependenciesOf(spec).map(({ Service }) => [Service, Service]))
  for (const [name, through] of reached) {
    if (name === spec.Name)
      return `dependency cycle: ${name} depends on itself${through === name ? "" : ` through ${through}`}`
    for (const { Spec } of reader.find("services", "name", name))
      for (const { Service } of dependenciesOf(Spec)) if (!reached.has(Service)) reached.set(Service, through)
  }
  return undefined
}
