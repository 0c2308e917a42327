import { type ApiError, apiError, rpcError } from "../../../core/errors.ts"
import { limits } from "../../../core/limits.ts"
import type { EndpointSpec } from "../../../core/model/endpoint.ts"
import type { ServiceMode, ServiceSpec, UpdateConfig } from "../../../core/model/service.ts"
import { taskSpecError } from "./validate-task.ts"

const invalid = (message: string): ApiError => rpcError("InvalidArgument", message)

export const modeChange = rpcError("Unimplemented", "service mode change is not allowed")

export const serviceNameTaken = (name: string): ApiError =>
  rpcError("AlreadyExists", `name conflicts with an existing object: service ${name} already exists`)

/** The engine's own checks before it passes a spec to Swarm (moby daemon/cluster/convert/service.go). */
export function conversionError(spec: ServiceSpec): ApiError | undefined {
  const { ContainerSpec, Runtime = "" } = spec.TaskTemplate
  if (Runtime !== "" && Runtime !== "container" && Runtime !== "plugin") return apiError(400, "unsupported runtime")
  if (Runtime === "plugin")
    return apiError(
      400,
      "unsupported runtime: plugin services are not supported. Run 'docker plugin install' on each host",
    )
  if (ContainerSpec === undefined) return apiError(400, "mismatched Runtime and *Spec fields")
  return modeCount(spec.Mode) > 1 ? apiError(400, "must specify only one service mode") : undefined
}

const modeCount = (mode: ServiceMode = {}): number =>
  [mode.Replicated, mode.Global, mode.ReplicatedJob, mode.GlobalJob].filter((one) => one !== undefined).length

/** Swarm's checks of a service spec, in its order (swarmkit manager/controlapi/service.go validateServiceSpec). */
export function serviceSpecError(spec: ServiceSpec): ApiError | undefined {
  return (
    nameError(spec.Name) ??
    taskSpecError(spec.TaskTemplate, spec.Labels) ??
    modeError(spec.Mode) ??
    (isJob(spec.Mode) ? jobError(spec) : updateError(spec.UpdateConfig)) ??
    endpointError(spec.EndpointSpec)
  )
}

/** Matches a name of letters and digits, which may have hyphens or underscores between them. */
const dnsName = /^[a-zA-Z0-9](?:[-_a-zA-Z0-9]*[a-zA-Z0-9])?$/

/** The error for an invalid service or network name. Names must be usable as DNS labels. */
export function nameError(name: string): ApiError | undefined {
  if (name === "") return invalid("meta: name must be provided")
  if (!dnsName.test(name)) return invalid("name must be valid as a DNS name component")
  const max = limits.serviceNameLength
  return name.length > max ? invalid(`name must be ${max} characters or fewer`) : undefined
}

const isJob = (mode: ServiceMode = {}): boolean => mode.ReplicatedJob !== undefined || mode.GlobalJob !== undefined

/** The most replicas of a service. With more, a single request would fill the cluster's memory. */
const replicasMax = 1_000_000

function modeError(mode: ServiceMode = {}): ApiError | undefined {
  return (
    countError("Number of replicas", mode.Replicated?.Replicas) ??
    countError("Maximum concurrent jobs", mode.ReplicatedJob?.MaxConcurrent) ??
    countError("Total completed jobs", mode.ReplicatedJob?.TotalCompletions)
  )
}

function countError(what: string, count: number | undefined): ApiError | undefined {
  if (count === undefined) return undefined
  if (!Number.isInteger(count) || count < 0) return invalid(`${what} must be non-negative`)
  return count > replicasMax ? invalid(`${what} must not be more than ${replicasMax}`) : undefined
}

const jobError = (spec: ServiceSpec): ApiError | undefined =>
  spec.UpdateConfig ? invalid("Jobs may not have an update config") : undefined

function updateError(config: UpdateConfig | undefined): ApiError | undefined {
  if (config === undefined) return undefined
  const { Delay = 0, Monitor = 0, MaxFailureRatio = 0, Parallelism } = config
  if (Delay < 0) return invalid("TaskSpec: update-delay cannot be negative")
  if (Monitor < 0) return invalid("TaskSpec: update-monitor cannot be negative")
  if (!(MaxFailureRatio >= 0 && MaxFailureRatio <= 1)) {
    return invalid("TaskSpec: update-maxfailureratio cannot be less than 0 or bigger than 1")
  }
  return Number.isInteger(Parallelism) && Parallelism >= 0
    ? undefined
    : invalid("TaskSpec: update-parallelism must be non-negative")
}

function endpointError(spec: EndpointSpec | undefined): ApiError | undefined {
  const seen = new Set<string>()
  for (const port of spec?.Ports ?? []) {
    if (spec?.Mode === "dnsrr" && port.PublishMode !== "host") {
      return invalid("EndpointSpec: port published with ingress mode can't be used with dnsrr mode")
    }
    if (!isPort(port.TargetPort ?? 0) || !isPort(port.PublishedPort ?? 0)) {
      return invalid("EndpointSpec: ports must be numbers from 0 to 65535")
    }
    if (!port.PublishedPort) continue
    const key = `${port.PublishedPort}/${port.Protocol ?? "tcp"}`
    if (seen.has(key)) return invalid("EndpointSpec: duplicate published ports provided")
    seen.add(key)
  }
  return undefined
}

const sctpIngressPorts = (spec: ServiceSpec | undefined): ReadonlyArray<number> =>
  (spec?.EndpointSpec?.Ports ?? [])
    .filter(({ Protocol, PublishMode }) => Protocol === "sctp" && PublishMode !== "host")
    .map(({ TargetPort = 0 }) => TargetPort)

/**
 * The error for an SCTP port in ingress mode, which the routing mesh does not forward. Earlier releases accepted such
 * ports, and their services can still be updated.
 */
export function sctpError(spec: ServiceSpec, before: ServiceSpec | undefined): ApiError | undefined {
  const known = new Set(sctpIngressPorts(before))
  const port = sctpIngressPorts(spec).find((one) => !known.has(one))
  if (port === undefined) return undefined
  return invalid(
    `EndpointSpec: unsupported port ${port}/sctp: SCTP is not supported in ingress mode. Publish it with mode=host`,
  )
}

const isPort = (port: number): boolean => Number.isInteger(port) && port >= 0 && port <= 65_535
