import { isJobMode, modeOf, replicasOf } from "../../../core/model/defaults.ts"
import {
  type Condition,
  type Dependency,
  dependenciesOf,
  dependsOnLabel,
  reportStartLabel,
  runOnceLabel,
} from "../../../core/model/labels/values/dependencies.ts"
import { hasTriggers } from "../../../core/model/labels/values/triggers.ts"
import type { ServiceMode, ServiceSpec } from "../../../core/model/service.ts"
import { createHash } from "../../../core/platform/crypto.ts"
import type { Project } from "../../spec/types.ts"
import { scope } from "../context.ts"
import type { ServiceKeys } from "./service-keys.ts"
import { managersLack, type StackTarget } from "./target.ts"

export interface DependencyContext {
  readonly namespace: string
  readonly project: Project
  readonly target: StackTarget | undefined
}

/** Puts `depends_on` into the service's labels, for the managers. It is dropped if they cannot honour it. */
export function withDependencies(spec: ServiceSpec, keys: ServiceKeys, context: DependencyContext): ServiceSpec {
  const { namespace, project, target } = context
  const dependencies = [...(keys.service.depends_on ?? [])]
    // An optional dependency may be in a profile that is not active.
    .filter(([name]) => project.services.has(name))
    .map(([name, { condition = "service_started", required = true, restart }]) => ({
      Service: scope(namespace, name),
      // The cast is safe, because the schema allows only these conditions.
      Condition: condition as Condition,
      ...(!required && { Optional: true }),
      ...(restart && { Restart: true }),
    }))
    .sort((a, b) => (a.Service < b.Service ? -1 : 1))
  if (dependencies.length === 0) return spec
  const lack = managersLack(target, "depends-on")
  if (lack === undefined) return { ...spec, Labels: dependsOnLabel.written(spec.Labels, dependencies) }
  keys.drop("depends_on", lack)
  return spec
}

/**
 * Adapts each service to the conditions that others have on it in `depends_on`. One whose completion is awaited becomes
 * a job, and one whose start is awaited gets a label to report it. Jobs with triggers stay as they are.
 */
export function withRoles(specs: ReadonlyArray<ServiceSpec>): ReadonlyArray<ServiceSpec> {
  const awaited = new Map<string, Array<readonly [ServiceSpec, Dependency]>>()
  for (const spec of specs) {
    for (const dependency of dependenciesOf(spec)) {
      if (hasTriggers(spec) && dependency.Condition !== "service_completed_successfully") continue
      const others = awaited.get(dependency.Service) ?? []
      awaited.set(dependency.Service, others)
      others.push([spec, dependency])
    }
  }
  /**
   * A digest of the services that wait for a job, directly or through other jobs. The job runs again when this digest
   * changes. The loop relies on a Set's iterator visiting entries that are added meanwhile.
   */
  const releaseOf = (job: ServiceSpec): string => {
    const members = new Set([job])
    for (const { Name } of members)
      for (const [spec, { Condition }] of awaited.get(Name) ?? [])
        if (Condition === "service_completed_successfully" && !hasTriggers(spec)) members.add(spec)
    const templates = [...members].slice(1).map(({ Name, TaskTemplate }) => [Name, TaskTemplate])
    return createHash("sha256").update(JSON.stringify(templates)).digest("hex").slice(0, 16)
  }
  return specs.map((spec) => {
    if (hasTriggers(spec)) return spec
    const conditions = new Set(awaited.get(spec.Name)?.map(([, { Condition }]) => Condition))
    const labelled = conditions.has("service_started")
      ? { ...spec, Labels: { ...spec.Labels, [reportStartLabel]: "true" } }
      : spec
    return conditions.has("service_completed_successfully")
      ? asJob(labelled, releaseOf(spec), conditions.has("service_healthy"))
      : labelled
  })
}

/** Turns a service into a job, because others wait for it to complete. */
function asJob(spec: ServiceSpec, release: string, needsHealthCheck: boolean): ServiceSpec {
  const { UpdateConfig: _, RollbackConfig: __, ...rest } = spec
  const { RestartPolicy, ContainerSpec } = spec.TaskTemplate
  // A migration often has its application's image or settings, whose health check would get it killed. Docker compose
  // never does that.
  const health = needsHealthCheck ? {} : { Healthcheck: { Test: ["NONE"] } }
  return {
    ...rest,
    Labels: { ...spec.Labels, [runOnceLabel]: release },
    TaskTemplate: {
      ...spec.TaskTemplate,
      ContainerSpec: { ...ContainerSpec, ...health },
      // A failure ends the deploy, unless the file asks for further attempts.
      RestartPolicy: RestartPolicy?.Condition === "on-failure" ? RestartPolicy : { Condition: "none" },
    },
    Mode: jobMode(spec),
  }
}

export function jobMode(spec: ServiceSpec): ServiceMode {
  const mode = modeOf(spec)
  if (isJobMode(mode)) return spec.Mode ?? {}
  if (mode === "global") return { GlobalJob: {} }
  return { ReplicatedJob: { MaxConcurrent: replicasOf(spec), TotalCompletions: replicasOf(spec) } }
}
