// Fits a project to the nodes of a real rehearsal.

import type { ClusterId } from "../../../client/container-nodes/objects.ts"
import { builtImageOf } from "../../../client/container-nodes/owner.ts"
import type { DeployableProject } from "../../../client/deploy/load.ts"
import { imageOf, mapServices } from "../../../compose/engine/project.ts"
import type { Project, Service } from "../../../compose/spec/types.ts"
import { joined } from "../../../core/counted.ts"
import { taggedImage } from "../../../core/image-name.ts"
import { isCheckService } from "./refusals.ts"

export const nodeNames = ["manager1", "manager2", "manager3"] as const

export interface Fitting {
  readonly cluster: ClusterId
  /** The services that run their published image, although they could be built. */
  readonly pulled: ReadonlyArray<string>
  /** The services that get another spec, as in a new release. */
  readonly released: ReadonlyArray<string>
}

/** The service that builds the image of the service `key`, which may be that service itself. */
export function builderOf(project: Project, key: string): string | undefined {
  const nameOf = (service: string): string => taggedImage(imageOf(project, service))
  return [key, ...project.services.keys()].find(
    (other) => project.services.get(other)?.build && nameOf(other) === nameOf(key),
  )
}

/**
 * Returns a service's `pre_start` steps, each without its image if that is the service's own. The loader fills that
 * image in, but the nodes get it under another name.
 */
export const stepsOf = (service: Service): NonNullable<Service["pre_start"]> =>
  (service.pre_start ?? []).map(({ image, ...step }) => (image && image !== service.image ? { ...step, image } : step))

/** The name of a step's image on the nodes. A copy has no digest, so it gets a tag instead. */
export function copiedName(cluster: ClusterId, image: string): string {
  const [, digest] = image.split("@")
  return digest ? builtImageOf(cluster, digest.replace(":", "-").slice(0, 128)) : image
}

export function fitProject(loaded: DeployableProject, { cluster, pulled, released }: Fitting): DeployableProject {
  const adapt = (project: Project): Project => {
    const fitted = mapServices(project, ({ build, ...service }, key) => {
      const builder = builderOf(project, key)
      const isBuilt = builder !== undefined && !pulled.includes(builder)
      const { deploy } = service
      return {
        ...service,
        // Every image is shipped from the outer engine. A build moves none of the user's tags, and exports no cache.
        pull_policy: "never",
        ...(isBuilt && { image: builtImageOf(cluster, builder) }),
        ...(isBuilt && build && { build: { ...build, tags: [], cache_to: [] } }),
        ...(service.pre_start && {
          pre_start: stepsOf(service).map((step) =>
            step.image ? { ...step, image: copiedName(cluster, step.image) } : step,
          ),
        }),
        ...(deploy?.placement && {
          deploy: {
            ...deploy,
            placement: { ...deploy.placement, constraints: constraintsOf(loaded.project, service) },
          },
        }),
        ...(released.includes(key) && { labels: new Map(service.labels).set("drydock.rehearsed-release", "2") }),
      }
    })
    const networks = [...project.networks].map(([key, network]) => [key, { ...network, external: false }] as const)
    return { ...fitted, networks: new Map(networks) }
  }
  return { ...loaded, project: adapt(loaded.project), whole: adapt(loaded.whole) }
}

/**
 * The service's first constraint that selects nodes by name, ID or label. Undefined if it has none, or if
 * `max_replicas_per_node` makes it need several nodes.
 */
function pinOf({ deploy }: Service): string | undefined {
  if (deploy?.placement?.max_replicas_per_node) return undefined
  const constraints = deploy?.placement?.constraints?.map((text) => text.replaceAll(" ", ""))
  return constraints?.find((text) => /^(node\.(hostname|id)|(node|engine)\.labels\..+)==/i.test(text))
}

/** Returns the node that a service is pinned to. Services with the same pin get the same node. */
function pinnedNode({ services }: Project, service: Service): string | undefined {
  const pins = [...new Set([...services.values()].flatMap((other) => pinOf(other) ?? []))]
  return nodeNames[pins.indexOf(pinOf(service) ?? "") % nodeNames.length]
}

function constraintsOf(project: Project, service: Service): ReadonlyArray<string> {
  const node = pinnedNode(project, service)
  return node ? [`node.hostname==${node}`] : []
}

/** How the rehearsed project differs from the user's. */
export function assumptionsOf(project: Project): ReadonlyArray<string> {
  const placed = [...project.services]
    .filter(([, { deploy }]) => deploy?.placement?.constraints?.length)
    .map(([key, service]) => `the constraints of ${key} select ${pinnedNode(project, service) ?? "all nodes"}`)
  const external = [...project.networks].flatMap(([key, network]) => (network.external ? key : []))
  return [...placed, ...(external.length > 0 ? [`nothing else runs on ${joined(external, "and")}`] : [])]
}

/**
 * Returns the services that a release changes: those that the project builds, or else those without volumes, or else
 * all.
 */
export function releasedServices(project: Project): ReadonlyArray<string> {
  const all = [...project.services].filter(([, service]) => !isCheckService(service))
  const built = all.filter(([key]) => builderOf(project, key))
  const stateless = all.filter(([, service]) => !service.volumes?.some(({ type }) => type === "volume"))
  return ([built, stateless].find((some) => some.length > 0) ?? all).map(([key]) => key)
}
