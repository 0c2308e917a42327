import type { Project, Service } from "../spec/types.ts"
import { type EngineProject, imageOf, mountSources, topologicalOrder } from "./project.ts"

/** An image that the engine has. */
export interface LocalImage {
  readonly id: string
  /** The image's platform, such as "linux/arm64/v8". */
  readonly platform: string
  /** The time since the image was last pulled or tagged, or infinity if the engine does not say. */
  readonly age_ms: number
  /** Paths of its VOLUME instructions. */
  readonly volumes: ReadonlyArray<string>
  /** The manifests that the engine can run, if `id` is that of an index, as it may be in containerd's store. */
  readonly manifests?: ReadonlyArray<Pick<LocalImage, "id" | "platform">>
}

/** The images that a project's services run or mount as volumes. */
export const imageReferences = (project: EngineProject): ReadonlySet<string> =>
  new Set([...project.services].flatMap(([key, service]) => [imageOf(project, key), ...mountSources(service, "image")]))

const architectures = new Map([
  ["x86_64", "amd64"],
  ["x86-64", "amd64"],
  ["aarch64", "arm64"],
  ["armhf", "arm"],
  ["i386", "386"],
])

/** Whether `image` exists and fits the service's platform. A variant, such as v8, is compared only if both name one. */
export function isPresent({ platform }: Service, image: Pick<LocalImage, "platform"> | undefined): boolean {
  if (image === undefined) return false
  const actual = image.platform.split("/")
  const wanted = platform?.toLowerCase().split("/").slice(0, actual.length) ?? []
  return wanted.every((part) => actual.includes(architectures.get(part) ?? part))
}

/** The digest of the manifest that a service runs. Since 5.4, docker compose records that instead of the image's ID. */
export function manifestDigest(image: LocalImage, { platform = image.platform }: Service = {}): string {
  return image.manifests?.find((manifest) => isPresent({ platform }, manifest))?.id ?? image.id
}

const units_ms: Readonly<Record<string, number>> = { s: 1e3, m: 6e4, h: 36e5, d: 864e5, w: 6048e5 }

/**
 * The age in milliseconds from which the pull policies `daily`, `weekly`, `every_1d12h` and `refresh` pull an image
 * again. Undefined for other policies.
 */
function refreshAfter_ms({ pull_policy: policy = "" }: Service): number | undefined {
  const named = new Map([
    ["daily", "1d"],
    ["weekly", "1w"],
    ["refresh", "0s"],
  ])
  const period = named.get(policy) ?? /^every_(.+)$/.exec(policy)?.[1]
  if (period === undefined) return undefined
  return [...period.matchAll(/(\d+)([smhdw])/g)].reduce(
    (sum, [, count, unit = ""]) => sum + Number(count) * (units_ms[unit] ?? 0),
    0,
  )
}

/** Whether `up` asks the registry for a service's image. */
export function mustPull(service: Service, image: LocalImage | undefined): boolean {
  const { pull_policy: policy } = service
  if (service.image === undefined || policy === "never" || policy === "build") return false
  if (policy === "always" || !isPresent(service, image)) return true
  const limit_ms = refreshAfter_ms(service)
  return limit_ms !== undefined && (image?.age_ms ?? 0) >= limit_ms
}

/** Whether `up` builds a service's image, once pulls are done. */
export const mustBuild = (service: Service, image: LocalImage | undefined): boolean =>
  service.build !== undefined && (service.pull_policy === "build" || !isPresent(service, image))

/** The services in build order: each after those whose images it has as `additional_contexts`. */
export const withBases = ({ services }: Project, keys: ReadonlyArray<string>): ReadonlyArray<string> =>
  topologicalOrder(keys, (key) =>
    [...(services.get(key)?.build?.additional_contexts?.values() ?? [])].flatMap(
      (context) => /^service:(.*)$/.exec(context)?.[1] ?? [],
    ),
  )
