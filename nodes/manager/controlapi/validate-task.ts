import * as Result from "effect/Result"
import { type ApiError, rpcError } from "../../../core/errors.ts"
import { millisToNanos } from "../../../core/instant.ts"
import type { Labels } from "../../../core/model/common.ts"
import type { ContainerSpec, Healthcheck, Mount } from "../../../core/model/container-spec.ts"
import type { Limits, Reservations } from "../../../core/model/resources.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import type { RestartPolicy, TaskSpec } from "../../../core/model/task-spec.ts"
import type { Reader } from "../../../core/store/reader.ts"
import { parseConstraints } from "../../../scheduler/placement/constraint.ts"
import { expandContainerSpec } from "../../agent/template/container-spec.ts"
import type { TemplateContext } from "../../agent/template/context.ts"
import { imageReferenceError } from "./image-reference.ts"

const invalid = (message: string): ApiError => rpcError("InvalidArgument", message)

/** Swarm's checks of a task template, in its order (swarmkit manager/controlapi/service.go validateTaskSpec). */
export function taskSpecError(spec: TaskSpec, serviceLabels: Labels = {}): ApiError | undefined {
  const container = spec.ContainerSpec ?? {}
  return (
    resourcesError(spec.Resources?.Limits) ??
    resourcesError(spec.Resources?.Reservations) ??
    restartError(spec.RestartPolicy) ??
    constraintError(spec.Placement?.Constraints ?? []) ??
    referencesError("secret", secretTargets(container)) ??
    referencesError("config", configTargets(container)) ??
    containerError(container, serviceLabels)
  )
}

const cpuMin = 1_000_000
const memoryMin = 4 * 1024 * 1024

function resourcesError(resources: Limits | Reservations | undefined): ApiError | undefined {
  const { NanoCPUs = 0, MemoryBytes = 0 } = resources ?? {}
  if (NanoCPUs !== 0 && NanoCPUs < cpuMin) {
    return invalid(`invalid cpu value ${goFloat(NanoCPUs / 1e9)}: Must be at least 0.001`)
  }
  if (MemoryBytes !== 0 && MemoryBytes < memoryMin) {
    return invalid(`invalid memory value ${MemoryBytes}: Must be at least 4MiB`)
  }
  return undefined
}

/** A small number as Go's %g prints it: exponents have two digits. */
const goFloat = (value: number): string => String(value).replace(/e([+-])(\d)$/, "e$10$2")

function restartError(policy: RestartPolicy | undefined): ApiError | undefined {
  if ((policy?.Delay ?? 0) < 0) return invalid("TaskSpec: restart-delay cannot be negative")
  if ((policy?.Window ?? 0) < 0) return invalid("TaskSpec: restart-window cannot be negative")
  return undefined
}

const secretTargets = (container: ContainerSpec) =>
  (container.Secrets ?? []).map((one) => ({
    id: one.SecretID,
    name: one.SecretName,
    file: one.File?.Name,
    plain: false,
  }))

const configTargets = (container: ContainerSpec) =>
  (container.Configs ?? []).map((one) => ({
    id: one.ConfigID,
    name: one.ConfigName,
    file: one.File?.Name,
    plain: one.Runtime !== undefined,
  }))

function containerError(spec: ContainerSpec, serviceLabels: Labels): ApiError | undefined {
  const expanded = expandContainerSpec(spec, sampleTask(serviceLabels))
  if (Result.isFailure(expanded)) return invalid(expanded.failure)
  const container = expanded.success
  const image = container.Image ?? ""
  if (image === "") return invalid("ContainerSpec: image reference must be provided")
  if (imageReferenceError(image))
    return invalid(`ContainerSpec: ${JSON.stringify(image)} is not a valid repository/tag`)
  return mountsError(container.Mounts ?? []) ?? healthError(container.Healthcheck)
}

function mountsError(mounts: ReadonlyArray<Mount>): ApiError | undefined {
  const targets = new Set<string>()
  for (const { Target = "" } of mounts) {
    if (targets.has(Target)) return invalid(`ContainerSpec: duplicate mount point: ${Target}`)
    targets.add(Target)
  }
  return undefined
}

const healthMin = millisToNanos(1)

function healthError(check: Healthcheck | undefined): ApiError | undefined {
  if (check === undefined) return undefined
  for (const key of ["Interval", "Timeout", "StartPeriod", "StartInterval"] as const) {
    const span = check[key] ?? 0
    if (span !== 0 && span < healthMin) return invalid(`ContainerSpec: ${key} in HealthConfig cannot be less than 1ms`)
  }
  return (check.Retries ?? 0) < 0 ? invalid("ContainerSpec: Retries in HealthConfig cannot be negative") : undefined
}

/**
 * The error for the first constraint that cannot be parsed. Constraints that no node meets are accepted. Swarm returns
 * these errors without a gRPC code, hence Unknown and 500.
 */
function constraintError(constraints: ReadonlyArray<string>): ApiError | undefined {
  const parsed = parseConstraints(constraints)
  return Result.isFailure(parsed) ? rpcError("Unknown", parsed.failure) : undefined
}

/**
 * A made-up task to try templates on (swarmkit manager/controlapi/service.go validateContainerSpec). It has the
 * service's labels. Swarm's has none, so Swarm refuses `.Service.Labels.name` even if the service has that label.
 */
const sampleTask = (Labels: Labels): TemplateContext => ({
  Service: { ID: "serviceid", Name: "servicename", Labels },
  Node: { ID: "nodeid", Hostname: "nodeHostname", Platform: { Architecture: "architecture", OS: "os" } },
  Task: { ID: "", Name: "taskname", Slot: "1" },
})

/** A reference to a secret or config. `plain` means that the task gets it without a file. */
export interface Reference {
  readonly id: string
  readonly name: string
  readonly file: string | undefined
  readonly plain: boolean
}

/** The error for invalid references, or two with the same target file. */
function referencesError(kind: "secret" | "config", references: ReadonlyArray<Reference>): ApiError | undefined {
  const files = new Map<string, string>()
  for (const { id, name, file, plain } of references) {
    if (id === "" || name === "") return invalid(`malformed ${kind} reference`)
    if (plain) continue
    if (file === undefined) return invalid(`malformed ${kind} reference, no target provided`)
    if (file === "") return invalid(`malformed file ${kind} reference, invalid target file name provided`)
    const other = files.get(file)
    if (other !== undefined) {
      return invalid(`${kind} references '${other}' and '${name}' have a conflicting target: '${file}'`)
    }
    files.set(file, name)
  }
  return undefined
}

/** The error for secrets and configs that do not exist with that ID and name. */
export function missingReferences(reader: Reader, spec: ServiceSpec): ApiError | undefined {
  const container = spec.TaskTemplate.ContainerSpec ?? {}
  const secrets = (container.Secrets ?? [])
    .filter((one) => reader.get("secrets", one.SecretID)?.Spec.Name !== one.SecretName)
    .map((one) => one.SecretName)
  const configs = (container.Configs ?? [])
    .filter((one) => reader.get("configs", one.ConfigID)?.Spec.Name !== one.ConfigName)
    .map((one) => one.ConfigName)
  return notFoundError("secret", secrets) ?? notFoundError("config", configs)
}

function notFoundError(kind: string, names: ReadonlyArray<string>): ApiError | undefined {
  if (names.length === 0) return undefined
  return invalid(`${kind}${names.length === 1 ? "" : "s"} not found: ${names.join(", ")}`)
}
