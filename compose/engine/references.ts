import type { Service } from "../spec/types.ts"
import { type EngineProject, scopedName } from "./project.ts"

/*
 * Resolves references between containers. A file names services, while the engine and the config hash need containers.
 */

const namespaces = [
  ["network_mode", "network namespace"],
  ["ipc", "IPC namespace"],
  ["pid", "PID namespace"],
] as const

const serviceIn = (mode = ""): string | undefined => /^service:(.*)$/.exec(mode)?.[1]
const nameIn = (entry: string): string => entry.replace(/:.*/, "")

/** The services whose first container this service shares volumes or a namespace with, each with what is shared. */
const sharedWith = (service: Service): ReadonlyArray<readonly [service: string, what: string]> => [
  ...(service.volumes_from ?? []).flatMap((entry) =>
    entry.startsWith("container:") ? [] : [[nameIn(entry), "volume"] as const],
  ),
  ...namespaces.flatMap(([key, what]) => {
    const other = serviceIn(service[key])
    return other === undefined ? [] : [[other, what] as const]
  }),
]

/** The error if a service shares a namespace or volumes with another that has no container. */
export function sharingError(service: Service, hasContainer: (service: string) => boolean): string | undefined {
  const [other, what] = sharedWith(service).find(([one]) => !hasContainer(one)) ?? []
  return other === undefined ? undefined : `cannot share ${what} with service ${other}: container missing`
}

/** The services whose containers must exist before one of this service can be created. */
export const referencedServices = (service: Service): ReadonlyArray<string> => [
  ...sharedWith(service).map(([other]) => other),
  ...(service.links ?? []).map(nameIn),
]

/** A service's containers, in the order of their names. */
export type ContainersOf = (service: string) => ReadonlyArray<{ readonly id: string; readonly name: string }>

/** Where a service shares the namespaces or volumes of other services, replaces their names with container IDs. */
export function withContainerIds(service: Service, containersOf: ContainersOf): Service {
  const idOf = (other: string): string => containersOf(other)[0]?.id ?? other
  const modes = namespaces.flatMap(([key]) => {
    const other = serviceIn(service[key])
    return other === undefined ? [] : [[key, `container:${idOf(other)}`] as const]
  })
  const volumes_from = service.volumes_from?.map((entry) =>
    entry.startsWith("container:") ? entry.slice("container:".length) : entry.replace(/^[^:]+/, idOf),
  )
  return { ...service, ...Object.fromEntries(modes), ...(volumes_from && { volumes_from }) }
}

/**
 * The service as docker compose hashes it: with container IDs for the services that it refers to, and without the `:ro`
 * of `volumes_from`.
 */
export function asHashed(service: Service, containersOf: ContainersOf): Service {
  const resolved = withContainerIds(service, containersOf)
  return resolved.volumes_from ? { ...resolved, volumes_from: resolved.volumes_from.map(nameIn) } : resolved
}

/** "CONTAINER:ALIAS" for each name under which a service knows the containers that it links to. */
export const linksOf = (
  project: EngineProject,
  { links = [], external_links = [] }: Service,
  containersOf: ContainersOf,
): ReadonlyArray<string> => [
  ...links.flatMap((link) => {
    const [other = "", alias = other] = link.split(":")
    return containersOf(other).flatMap(({ name }, index) => {
      const numbered = scopedName(project, other, index + 1)
      return [alias, numbered.slice(project.name.length + 1), numbered].map((known) => `${name}:${known}`)
    })
  }),
  ...external_links.map((link) => (link.includes(":") ? link : `${link}:${link}`)),
]
