import { registryHost } from "../image-name.ts"
import { limits } from "../limits.ts"
import { hooksOf } from "./carried/hooks.ts"
import type { Service } from "./service.ts"
import { isShipped } from "./shipped-image.ts"
import type { TaskSpec } from "./task-spec.ts"

/*
 * Registry tokens expire, so a login belongs to the service and not to a version of its spec. A spec's PullOptions
 * bring a login to the managers and to the agents. They are also the only place where releases before 0.5.0 keep it.
 */

type Logins = NonNullable<Service["Logins"]>

/** The image for whose registry a task has a login: its own, or if that is shipped, the first that a `pre_start` step pulls. */
export function loginImageOf(template: TaskSpec): string {
  const own = template.ContainerSpec?.Image ?? ""
  if (!isShipped(own)) return own
  return hooksOf(template).PreStart?.find(({ Image }) => Image && !isShipped(Image))?.Image ?? own
}

const registryOf = (template: TaskSpec): string => registryHost(loginImageOf(template))

/** A task's login for one of its images. No other registry may see it. */
export const loginFor = (template: TaskSpec, image: string): string | undefined =>
  registryHost(image) === registryOf(template) ? template.ContainerSpec?.PullOptions?.RegistryAuth : undefined

function loginsIn(template: TaskSpec | undefined): Logins {
  const RegistryAuth = template?.ContainerSpec?.PullOptions?.RegistryAuth
  return template && RegistryAuth ? [{ Registry: registryOf(template), RegistryAuth }] : []
}

/** The newest first. */
const knownLogins = ({ Logins, Spec, PreviousSpec }: Service): Logins =>
  Logins ?? [...loginsIn(Spec.TaskTemplate), ...loginsIn(PreviousSpec?.TaskTemplate)]

/** A service's `Logins` after a client has sent this template. */
export function renewedLogins(service: Service, sent?: TaskSpec): Logins {
  const all = [...loginsIn(sent), ...knownLogins(service)]
  const newest = all.filter((login) => login === all.find(({ Registry }) => Registry === login.Registry))
  return newest.slice(0, limits.revisions)
}

/** A template with the newest login for its image's registry, from the first of these services that has one. */
export const withNewestLogin = (template: TaskSpec, ...services: ReadonlyArray<Service | undefined>): TaskSpec =>
  withLoginAmong(
    template,
    services.flatMap((service) => (service ? knownLogins(service) : [])),
  )

/** A template without a login gets that of an earlier one, unless its image is in another registry. */
export const withInheritedLogin = (template: TaskSpec, earlier: TaskSpec | undefined): TaskSpec =>
  withLoginAmong(template, [...loginsIn(template), ...loginsIn(earlier)])

function withLoginAmong(template: TaskSpec, logins: Logins): TaskSpec {
  const { ContainerSpec } = template
  const { RegistryAuth } = logins.find(({ Registry }) => Registry === registryOf(template)) ?? {}
  if (!ContainerSpec || !RegistryAuth || RegistryAuth === ContainerSpec.PullOptions?.RegistryAuth) return template
  return { ...template, ContainerSpec: { ...ContainerSpec, PullOptions: { RegistryAuth } } }
}
