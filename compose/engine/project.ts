import type { Dependency, Project, Service } from "../spec/types.ts"

/** A project with the way in which its containers and images are named. */
export interface EngineProject extends Project {
  /** The separator in names: "-", or "_" with `--compatibility`, as in docker-compose 1. */
  readonly separator?: string
}

/** Prefixes the parts with the project's name: "shop-web-1" for "web" and 1. */
export const scopedName = (
  { name, separator = "-" }: EngineProject,
  ...parts: ReadonlyArray<string | number>
): string => [name, ...parts].join(separator)

export const containerName = (project: EngineProject, key: string, number: number): string =>
  project.services.get(key)?.container_name ?? scopedName(project, key, number)

/** The image of a service; one that is only built is named after the project. */
export const imageOf = (project: EngineProject, key: string): string =>
  project.services.get(key)?.image ?? scopedName(project, key)

export const replicasOf = ({ scale, deploy }: Service = {}): number => Number(scale ?? deploy?.replicas ?? 1)

export const networkName = ({ networks }: Project, key: string): string => networks.get(key)?.name ?? key
export const volumeName = ({ volumes }: Project, key: string): string => volumes.get(key)?.name ?? key

/** Sources of a service's mounts of one type: keys of volumes, references of images, paths. */
export const mountSources = ({ volumes = [] }: Service, type: "volume" | "image" | "bind"): ReadonlyArray<string> =>
  volumes.flatMap((mount) => (mount.type === type && mount.source !== undefined ? [mount.source] : []))

export const mapServices = (
  project: EngineProject,
  change: (service: Service, key: string) => Service,
): EngineProject => ({
  ...project,
  services: new Map([...project.services].map(([key, service]) => [key, change(service, key)])),
})

/** Depth-first order: each key after those that it needs. A cycle is cut where it closes. */
export function topologicalOrder(
  keys: Iterable<string>,
  needs: (key: string) => Iterable<string>,
): ReadonlyArray<string> {
  const seen = new Set<string>()
  const ordered: Array<string> = []
  const visit = (key: string): void => {
    if (seen.has(key)) return
    seen.add(key)
    for (const other of needs(key)) visit(other)
    ordered.push(key)
  }
  for (const key of keys) visit(key)
  return ordered
}

export interface Selection {
  /** The services that the user named. Empty means all. */
  readonly services: ReadonlyArray<string>
  readonly noDependencies: boolean
}

/**
 * The selected services, and unless `noDependencies` is set their dependencies, each after those that it depends on.
 */
export function selectedServices(
  project: Project,
  { services = [], noDependencies = false }: Partial<Selection> = {},
): ReadonlyArray<string> {
  const named = services.length > 0 ? services : [...project.services.keys()].sort()
  return topologicalOrder(named, (key) => [...(project.services.get(key)?.depends_on?.keys() ?? [])].sort()).filter(
    (key) => project.services.has(key) && (!noDependencies || named.includes(key)),
  )
}

/**
 * The services in `keys`, and all that depend on them, directly or not, through dependencies for which `counts` is
 * true.
 */
export const withDependents = (
  { services }: Project,
  keys: ReadonlyArray<string>,
  counts: (dependency: Dependency) => boolean = () => true,
): ReadonlyArray<string> =>
  topologicalOrder(keys, (other) =>
    [...services].flatMap(([key, { depends_on }]) => {
      const dependency = depends_on?.get(other)
      return dependency && counts(dependency) ? [key] : []
    }),
  )

/** The project with only these services, and without their dependencies on any others. */
export function withOnly(project: EngineProject, keys: ReadonlyArray<string>): EngineProject {
  const kept = new Set(keys)
  const only = <T>(all: Iterable<readonly [string, T]> = []) => new Map([...all].filter(([key]) => kept.has(key)))
  return mapServices({ ...project, services: only(project.services) }, (service) => ({
    ...service,
    depends_on: only(service.depends_on),
  }))
}
