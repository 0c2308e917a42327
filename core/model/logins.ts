import { registryHost } from "../image-name.ts"
import { limits } from "../limits.ts"
import { encodeAuth } from "../registry-auth.ts"
import { jsonOr } from "../unexpected.ts"
import { hooksOf } from "./labels/values/hooks.ts"
import type { Service } from "./service.ts"
import { isShipped } from "./shipped-image.ts"
import type { TaskSpec } from "./task-spec.ts"

/*
 * Registry tokens expire, so a login belongs to the service and not to a version of its spec. A spec's PullOptions
 * bring a login to the managers and to the agents. They are also the only place where releases before 0.5.0 keep it.
 */

type Logins = NonNullable<Service["Logins"]>

/** The images that a task pulls from registries: its own, and those of its `pre_start` steps. */
export const pulledImagesOf = (template: TaskSpec): ReadonlyArray<string> =>
  [template.ContainerSpec ?? {}, ...(hooksOf(template).PreStart ?? [])].flatMap(({ Image }) =>
    Image && !isShipped(Image) ? Image : [],
  )

const registriesOf = (template: TaskSpec): ReadonlyArray<string> => [
  ...new Set(pulledImagesOf(template).map(registryHost)),
]

const loginAt = (logins: Logins, registry: string | undefined): string | undefined =>
  logins.find(({ Registry }) => Registry === registry)?.RegistryAuth

/** A task's login for one of its images. No other registry may see it. */
export const loginFor = (template: TaskSpec, image: string): string | undefined =>
  loginAt(loginsIn(template), registryHost(image))

/** What a node has to pull for a new task of a service. */
export function pullsOf(
  service: Service | undefined,
): ReadonlyArray<{ readonly image: string; readonly auth: string | undefined }> {
  const template = service ? withNewestLogin(service.Spec.TaskTemplate, service) : {}
  return [...new Set(pulledImagesOf(template))].map((image) => ({ image, auth: loginFor(template, image) }))
}

const fieldsOf = (auth = ""): Readonly<Record<string, unknown>> =>
  Object(jsonOr(Buffer.from(auth, "base64").toString()))

/**
 * Joins the logins for a template's registries into one value, because the Engine API has only one login for a service.
 * Those for further registries go into a field that engines ignore.
 */
export function joinedLogins(template: TaskSpec, logins: Logins): string | undefined {
  const [first, ...others] = registriesOf(template)
  const own = loginAt(logins, first)
  const further = others.map((registry) => [registry, loginAt(logins, registry)]).filter(([, auth]) => auth)
  return further.length === 0 ? own : encodeAuth({ ...fieldsOf(own), drydockLogins: Object.fromEntries(further) })
}

function loginsIn(template: TaskSpec | undefined): Logins {
  const joined = template?.ContainerSpec?.PullOptions?.RegistryAuth
  if (!template || !joined) return []
  const [first = "", ...others] = registriesOf(template)
  const { drydockLogins, ...own } = fieldsOf(joined)
  if (drydockLogins === undefined) return [{ Registry: first, RegistryAuth: joined }]

  const further = others.flatMap((Registry) => {
    const RegistryAuth: unknown = Object(drydockLogins)[Registry]
    return typeof RegistryAuth === "string" ? { Registry, RegistryAuth } : []
  })
  return Object.keys(own).length > 0 ? [{ Registry: first, RegistryAuth: encodeAuth(own) }, ...further] : further
}

/** A service's logins, newest first. */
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

/** Gives a template without a login that of an earlier one, unless its image is in another registry. */
export const withInheritedLogin = (template: TaskSpec, earlier: TaskSpec | undefined): TaskSpec =>
  withLoginAmong(template, [...loginsIn(template), ...loginsIn(earlier)])

function withLoginAmong(template: TaskSpec, logins: Logins): TaskSpec {
  const { ContainerSpec } = template
  const RegistryAuth = logins.length > 0 && joinedLogins(template, logins)
  if (!ContainerSpec || !RegistryAuth || RegistryAuth === ContainerSpec.PullOptions?.RegistryAuth) return template
  return { ...template, ContainerSpec: { ...ContainerSpec, PullOptions: { RegistryAuth } } }
}
