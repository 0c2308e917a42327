import { type Instant, toRfc3339 } from "../../core/instant.ts"
import type { Service, ServiceSpec } from "../../core/model/service.ts"
import { isEqualSpec } from "../spec-equality.ts"

/** The SpecVersion of a new service. */
export const firstSpecVersion = { Index: 1 } as const

/**
 * A service with a new spec. Its former spec becomes the previous one, and a running update is forgotten. If
 * TaskTemplate (including ForceUpdate) or EndpointSpec changed, or if a rollback has taken it to an earlier
 * SpecVersion, it gets one that was never used before. Source: swarmkit manager/controlapi/service.go UpdateService.
 */
export function withNewSpec(service: Service, spec: ServiceSpec): Service {
  const { UpdateStatus: _, ...rest } = service
  const changed =
    !isEqualSpec(service.Spec.TaskTemplate, spec.TaskTemplate) ||
    !isEqualSpec(service.Spec.EndpointSpec, spec.EndpointSpec)
  const highest = Math.max(service.SpecVersion.Index, service.PreviousSpecVersion?.Index ?? 0)
  // After a rollback, PreviousSpecVersion is the highest. It is overwritten here, so move past it to avoid reusing a
  // version.
  const isRolledBack = highest > service.SpecVersion.Index
  return {
    ...rest,
    Spec: spec,
    SpecVersion: changed || isRolledBack ? { Index: highest + 1 } : service.SpecVersion,
    PreviousSpec: service.Spec,
    PreviousSpecVersion: service.SpecVersion,
  }
}

/**
 * A service after a client's rollback. Spec and previous spec are swapped, so a second rollback goes forward again.
 * Undefined if there is no previous spec.
 */
export function rolledBack(service: Service, now: Instant): Service | undefined {
  const { UpdateStatus: _, PreviousSpec, PreviousSpecVersion, ...rest } = service
  if (PreviousSpec === undefined || PreviousSpecVersion === undefined) return undefined
  const back = {
    ...rest,
    Spec: PreviousSpec,
    SpecVersion: PreviousSpecVersion,
    PreviousSpec: service.Spec,
    PreviousSpecVersion: service.SpecVersion,
  }
  return rollingBack(back, now)
}

/** Marks a service as being rolled back at a client's request. Its spec must already be the one to return to. */
export function rollingBack(service: Service, now: Instant): Service {
  // A job gets no status, because it runs again as a whole and its rollback would never complete. In Swarm it stays
  // rollback_started for ever.
  if (service.JobStatus) return service
  return {
    ...service,
    UpdateStatus: { State: "rollback_started", StartedAt: toRfc3339(now), Message: "manually requested rollback" },
  }
}

/**
 * A service after an automatic rollback. Its previous spec is dropped. Undefined if there is none. Source: swarmkit
 * manager/orchestrator/update/updater.go rollbackUpdate.
 */
export function rolledBackByFailure(service: Service, message: string): Service | undefined {
  const { PreviousSpec, PreviousSpecVersion, UpdateStatus, ...rest } = service
  if (PreviousSpec === undefined || PreviousSpecVersion === undefined) return undefined
  return {
    ...rest,
    Spec: PreviousSpec,
    SpecVersion: PreviousSpecVersion,
    // With no previous spec left, this field only records the highest version that was used.
    PreviousSpecVersion: service.SpecVersion,
    UpdateStatus: { ...UpdateStatus, State: "rollback_started", Message: message },
  }
}
