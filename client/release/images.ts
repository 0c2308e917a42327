import { registryHost } from "../../core/image-name.ts"
import { joinedLogins, pulledImagesOf } from "../../core/model/logins.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { isShipped } from "../../core/model/shipped-image.ts"
import { imageLabel } from "../../core/model/stack.ts"
import { encodeAuth } from "../../core/registry-auth.ts"
import type { WantedStack } from "../../nodes/protocol/release.ts"
import * as api from "../api/index.ts"
import { ConnectionError } from "../errors.ts"
import { type Lookup, lookUpImage, withImageOf } from "../registry/distribution.ts"
import { credentialsFor } from "../registry/registry-auth.ts"
import type { Deadline, ReleaseCaller } from "./deadline.ts"
import { stackFilter } from "./namespace.ts"

/** When to look up image digests: always, only if the image changed, or never. */
export const resolutions = ["always", "changed", "never"] as const
export type ResolveImage = (typeof resolutions)[number]

/** The value of X-Registry-Auth, by the name of the service. */
export type Logins = Readonly<Record<string, string>>

export const loginHeader = (logins: Logins, service: string): Readonly<Record<string, string>> =>
  logins[service] === undefined ? {} : { "X-Registry-Auth": logins[service] }

const imageOf = ({ TaskTemplate }: ServiceSpec): string => TaskTemplate.ContainerSpec?.Image ?? ""

/**
 * The registry logins for a stack's services. If the user is not logged in, none is sent, so a service keeps its login.
 */
export function loginsFor(caller: ReleaseCaller, { Services }: WantedStack): Logins {
  const logins = Services.flatMap((spec) => {
    const known = pulledImagesOf(spec.TaskTemplate).flatMap((image) => {
      const credentials = credentialsFor(caller, image)
      return credentials ? { Registry: registryHost(image), RegistryAuth: encodeAuth(credentials) } : []
    })
    const joined = joinedLogins(spec.TaskTemplate, known)
    return joined ? [[spec.Name, joined] as const] : []
  })
  return Object.fromEntries(logins)
}

/** How long a project waits for a registry. That does not count towards `--timeout`. */
export const lookup_ms_max = 20_000

/** Looks up an image, and counts a timeout as "unanswered". If the manager is what hangs, the next request fails. */
export const lookUpBriefly = (
  deadline: Deadline,
  image: string,
  headers: Readonly<Record<string, string>>,
): Promise<Lookup> =>
  deadline.aside(lookup_ms_max, (own) =>
    lookUpImage(own.caller, image, headers).catch((error: unknown): Lookup => {
      if (error instanceof ConnectionError && own.isOver && !own.isInterrupted)
        return { state: "unanswered", reason: "timed out" }
      throw error
    }),
  )

/** Pins images to digests. Each image is looked up once, so services that name the same tag get the same version. */
export async function resolveImages(
  deadline: Deadline,
  stack: WantedStack,
  when: ResolveImage,
  logins: Logins,
  held?: ReadonlyMap<string, ServiceSpec>,
): Promise<WantedStack> {
  const { caller } = deadline
  const isProject = held !== undefined
  const present = when === "never" ? [] : await api.listServices(caller.engine, { filters: [stackFilter(stack.Name)] })
  const deployed = new Map(present.map(({ Spec }) => [Spec.Name, Spec]))
  const found = new Map<string, api.Distribution | undefined>()
  const [kept, unpinned] = [new Set<string>(), new Set<string>()]
  const Services: Array<ServiceSpec> = []
  for (const spec of stack.Services) {
    const model = held?.get(spec.Name)
    if (model) {
      Services.push(withImageOf(spec, imageOf(model).includes("@") ? distributionOf(model) : undefined))
      continue
    }

    const image = imageOf(withImageOf(spec, undefined))
    const before = deployed.get(spec.Name)
    const isChanged = before?.Labels?.[imageLabel] !== imageOf(spec)
    const isWanted = !isShipped(image) && (when === "always" || (when === "changed" && isChanged))
    if (isWanted && !found.has(image)) {
      const headers = loginHeader(logins, spec.Name)
      found.set(
        image,
        (await (isProject ? lookUpBriefly(deadline, image, headers) : lookUpImage(caller, image, headers))).found,
      )
    }
    const hasFailed = isWanted && found.get(image) === undefined
    // Keep the earlier digest: dropping it would restart the service just when its image cannot be pulled.
    const earlier = hasFailed && before && imageOf(before).startsWith(`${image}@`) ? distributionOf(before) : undefined
    // A project whose deployed service already has this tag without a digest was warned then, and is not warned again.
    const isKnown = isProject && before !== undefined && imageOf(before) === image
    if (hasFailed && !isKnown) (earlier ? kept : unpinned).add(image)
    Services.push(withImageOf(spec, isWanted ? (found.get(image) ?? earlier) : undefined))
  }
  const warn = (images: ReadonlySet<string>, consequence: string): void => {
    if (images.size > 0) caller.err(`could not resolve the digest of ${[...images].join(", ")}: ${consequence}\n`)
  }
  warn(unpinned, "each node pulls by tag, and may get another version")
  warn(kept, "the version that is deployed stays")
  return { ...stack, Services }
}

/** The digest and platforms that the registry reported when this spec was deployed. */
const distributionOf = (spec: ServiceSpec): api.Distribution => ({
  Descriptor: { digest: imageOf(spec).replace(/^.*@/, "") },
  Platforms: (spec.TaskTemplate.Placement?.Platforms ?? []).map(({ Architecture = "", OS = "" }) => ({
    architecture: Architecture,
    os: OS,
  })),
})
