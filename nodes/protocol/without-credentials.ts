import type { Service, ServiceSpec } from "../../core/model/service.ts"

/** A service as it may be shown, without the registry logins for its image. */
export function withoutCredentials(service: Service): Service {
  const { Spec, PreviousSpec } = service
  if (!service.Logins && !hasCredentials(Spec) && !hasCredentials(PreviousSpec)) return service
  const { Logins: _, ...rest } = service
  return { ...rest, Spec: shown(Spec), ...(PreviousSpec && { PreviousSpec: shown(PreviousSpec) }) }
}

const hasCredentials = (spec: ServiceSpec | undefined): boolean =>
  spec?.TaskTemplate.ContainerSpec?.PullOptions !== undefined

function shown(spec: ServiceSpec): ServiceSpec {
  const { PullOptions: _, ...ContainerSpec } = spec.TaskTemplate.ContainerSpec ?? {}
  return hasCredentials(spec) ? { ...spec, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec } } : spec
}
