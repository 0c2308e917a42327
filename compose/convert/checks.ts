// Turns the services with the label drydock.check into what the managers run as checks.

import {
  asksForCheck,
  type CheckKind,
  checkActionLabel,
  checkKindLabel,
  checkLabel,
  checkTimeoutLabel,
  dependsOnCheckError,
} from "../../core/model/check.ts"
import { isJobMode, modeOf } from "../../core/model/defaults.ts"
import { labelValueError } from "../../core/model/labels/user-labels.ts"
import { dependenciesOf } from "../../core/model/labels/values/dependencies.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import type { RestartPolicy } from "../../core/model/task-spec.ts"
import type { ServiceConfig } from "../config.ts"
import { type ConvertContext, descope, refuse } from "./context.ts"
import { jobMode } from "./project/dependencies.ts"
import { type DroppedKey, managersLack, type StackTarget } from "./project/target.ts"

export interface CheckedServices {
  readonly services: ReadonlyArray<ServiceSpec>
  /** The names of the checks that the managers are too old to judge. They are left out of `services`. */
  readonly skipped: ReadonlyArray<string>
  readonly dropped: ReadonlyArray<DroppedKey>
}

export function withChecks(
  specs: ReadonlyArray<ServiceSpec>,
  context: ConvertContext,
  target: StackTarget | undefined,
): CheckedServices {
  const keyOf = (name: string): string => descope(context.namespace, name)
  const checks = specs.filter(({ Labels }) => asksForCheck(Labels)).map(({ Name }) => Name)
  for (const spec of specs) refuseMistakes(context, spec, checks)

  const lack = checks.length > 0 ? managersLack(target, "checks") : undefined
  if (lack !== undefined) {
    // An older leader would start a check before the services that it tests, and take its failure for theirs.
    const reason = `an older leader cannot judge checks, so the check is not deployed (${lack})`
    return {
      services: specs.filter(({ Name }) => !checks.includes(Name)),
      skipped: checks,
      dropped: checks.map((name) => ({ service: keyOf(name), key: checkLabel, reason })),
    }
  }

  const services = specs.map((spec) => {
    if (!checks.includes(spec.Name)) return spec
    return isWatching(spec) ? ofKind(spec, "watching") : asScript(spec, context.config.services.get(keyOf(spec.Name)))
  })
  return { services, skipped: [], dropped: [] }
}

/**
 * Refuses mistakes in a service's check settings. A check that silently ran as an ordinary service would let every
 * release pass.
 */
function refuseMistakes(context: ConvertContext, spec: ServiceSpec, checks: ReadonlyArray<string>): void {
  const key = descope(context.namespace, spec.Name)
  const refuseAt = (path: ReadonlyArray<string>, message: string): undefined =>
    refuse(context, ["services", key, ...path], `service ${key}: ${message}`)

  for (const [label, value] of Object.entries(spec.Labels ?? {})) {
    const error = label === checkLabel || label === checkTimeoutLabel ? labelValueError(label, value) : undefined
    if (error !== undefined) refuseAt(["deploy", "labels"], error)
  }
  if (asksForCheck(spec.TaskTemplate.ContainerSpec?.Labels) && !asksForCheck(spec.Labels))
    refuseAt(["labels"], `label ${checkLabel} belongs in deploy.labels`)
  if (checks.includes(spec.Name) && isWatching(spec) && isJobMode(modeOf(spec)))
    refuseAt(["deploy", "mode"], "a check with a healthcheck keeps watching, so it cannot be a job")

  for (const { Service } of dependenciesOf(spec).filter(({ Service }) => checks.includes(Service)))
    refuse(context, ["services", key, "depends_on"], dependsOnCheckError(key, descope(context.namespace, Service)))
}

/**
 * Whether a check is a watching check, which is so if its compose file gives it a health check. The image's own health
 * check does not count, because it is meant for the image's server.
 */
function isWatching({ TaskTemplate }: ServiceSpec): boolean {
  const health = TaskTemplate.ContainerSpec?.Healthcheck
  return health !== undefined && health.Test?.[0] !== "NONE"
}

function ofKind(spec: ServiceSpec, kind: CheckKind): ServiceSpec {
  const { ContainerSpec } = spec.TaskTemplate
  const Labels = { ...ContainerSpec?.Labels, [checkKindLabel]: kind }
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec: { ...ContainerSpec, Labels } } }
}

function asScript(spec: ServiceSpec, service: ServiceConfig | undefined): ServiceSpec {
  const { UpdateConfig, RollbackConfig: _, TaskTemplate, ...rest } = ofKind(spec, "script")
  const action = UpdateConfig?.FailureAction
  return {
    ...rest,
    Labels: { ...spec.Labels, ...(action && { [checkActionLabel]: action }) },
    Mode: jobMode(spec),
    TaskTemplate: {
      ...TaskTemplate,
      ContainerSpec: { ...TaskTemplate.ContainerSpec, Healthcheck: { Test: ["NONE"] } },
      RestartPolicy: retriesOf(TaskTemplate.RestartPolicy, service),
    },
  }
}

const defaultAttempts = 3

/**
 * The restart policy of a script check. A spec's `MaxAttempts` does not count the first attempt. `Window` is dropped,
 * because with one a script could fail for ever.
 */
function retriesOf(policy: RestartPolicy | undefined, service: ServiceConfig | undefined): RestartPolicy {
  const { Condition, MaxAttempts, Delay } = policy ?? {}
  const hasOwnPolicy = service?.deploy?.restart_policy !== undefined
  if (Condition === "none" || (!hasOwnPolicy && service?.restart === "no")) return { Condition: "none" }

  let retries = defaultAttempts - 1
  // `restart: on-failure:N` counts retries, while a check's `max_attempts` includes the first attempt.
  if (MaxAttempts) retries = hasOwnPolicy ? MaxAttempts - 1 : MaxAttempts
  if (retries === 0) return { Condition: "none" }
  return { Condition: "on-failure", MaxAttempts: retries, ...(Delay !== undefined && { Delay }) }
}
