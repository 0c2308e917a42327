import { membersBeyond } from "../../core/go/json/walk.ts"
import { taggedImage } from "../../core/image-name.ts"
import { ServiceSpec } from "../../core/model/service.ts"
import { isShipped } from "../../core/model/shipped-image.ts"
import { afterBothFailed, deniesRepository, isLogin, isRefusal } from "../../core/registry-errors.ts"
import { shownLine } from "../../core/shown-text.ts"
import * as api from "../api/index.ts"
import type { Caller } from "../caller.ts"
import { CliError, ConnectionError, ResponseError, reasonOf } from "../errors.ts"
import type { UpdatedService } from "../types.ts"

export interface PreparedSpec {
  readonly spec: ServiceSpec
  /** The image whose digest no registry returned. The warning is printed once the service exists. */
  readonly unpinned?: string
}

/**
 * The spec with a tagged image and, with `query`, the registry's digest, so that all nodes run the same image. If the
 * registry does not answer or does not offer the image, `unpinned` is set. `headers` carry the login for the registry.
 */
export async function prepareImage(
  caller: Pick<Caller, "engine">,
  spec: ServiceSpec,
  query: boolean,
  headers: Readonly<Record<string, string>> = {},
): Promise<PreparedSpec> {
  const image = taggedImage(spec.TaskTemplate.ContainerSpec?.Image ?? "")
  if (!query || image === "" || isShipped(image)) return { spec: withImageOf(spec, undefined) }
  const { found } = await lookUpImage(caller, image, headers)
  return { spec: withImageOf(spec, found), ...(found === undefined && { unpinned: image }) }
}

/**
 * The result of asking a registry for an image. "missing" includes a private image without a login: registries do not
 * tell the two apart.
 */
export type Lookup =
  | { readonly state: "found"; readonly found: api.Distribution }
  | { readonly state: "missing" | "unanswered"; readonly found?: undefined; readonly reason: string }

/** Asks the registry for an image. If the registry refuses the login, this asks once more without it. */
export async function lookUpImage(
  caller: Pick<Caller, "engine">,
  image: string,
  headers: Readonly<Record<string, string>>,
): Promise<Lookup> {
  const first = await lookUpOnce(caller, image, headers)
  if (first.state !== "missing" || !isLogin(headers["X-Registry-Auth"]) || !isRefusal(first.reason)) return first
  const second = await lookUpOnce(caller, image, {})
  if (second.state !== "missing" || !isRefusal(second.reason)) return second
  if (deniesRepository(first.reason)) return first
  return { state: "unanswered", reason: afterBothFailed(first.reason, second.reason) }
}

async function lookUpOnce(
  { engine }: Pick<Caller, "engine">,
  image: string,
  headers: Readonly<Record<string, string>>,
): Promise<Lookup> {
  try {
    return { state: "found", found: await api.inspectDistribution(engine, image, { headers }) }
  } catch (error) {
    // If the manager itself does not answer, nothing is known about the registry.
    if (error instanceof ConnectionError || !(error instanceof CliError)) throw error
    const reason = shownLine(reasonOf(error))
    // Docker answers 500 for a registry that asks for a password, and for Harbor's code for a missing image.
    const isMissing =
      (error instanceof ResponseError && [400, 401, 403, 404].includes(error.status)) ||
      /no basic auth credentials|unauthorized:|^unknown: .* not found/.test(reason)
    return { state: isMissing ? "missing" : "unanswered", reason }
  }
}

/** The spec with a tagged image, and with the digest and platforms that a registry has named. */
export function withImageOf(spec: ServiceSpec, found: api.Distribution | undefined): ServiceSpec {
  const image = taggedImage(spec.TaskTemplate.ContainerSpec?.Image ?? "")
  if (found === undefined) return withImage(spec, image)
  return withPlatforms(withImage(spec, withDigest(image, found.Descriptor?.digest ?? "")), found)
}

const withDigest = (image: string, digest: string): string =>
  digest === "" || image.includes("@") ? image : `${image}@${digest}`

export const withImage = (spec: ServiceSpec, image: string): ServiceSpec =>
  spec.TaskTemplate.ContainerSpec === undefined || image === ""
    ? spec
    : {
        ...spec,
        TaskTemplate: { ...spec.TaskTemplate, ContainerSpec: { ...spec.TaskTemplate.ContainerSpec, Image: image } },
      }

/** Restricts a spec's tasks to nodes of the platforms that its image supports. */
function withPlatforms(spec: ServiceSpec, { Platforms: platforms }: api.Distribution): ServiceSpec {
  if (platforms === undefined || platforms === null || platforms.length === 0) return spec
  const Platforms = platforms.map(({ architecture = "", os = "" }) => ({ Architecture: architecture, OS: os }))
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, Placement: { ...spec.TaskTemplate.Placement, Platforms } } }
}

/** Docker's warning for a service whose image has no digest. A stack's deploy prints a different one. */
export const digestWarnings = ({ unpinned }: PreparedSpec): ReadonlyArray<string> =>
  unpinned === undefined ? [] : [digestWarning(unpinned)]

const digestWarning = (image: string): string =>
  `image ${image} could not be accessed on a registry to record\n` +
  `its digest. Each node will access ${image} independently,\n` +
  "possibly leading to different nodes running different\nversions of the image.\n"

/**
 * The engine's warnings about a spec that it has accepted, and one for each field that it is too old for and drops
 * silently.
 */
export function specWarnings(
  { engine }: Pick<Caller, "engine">,
  spec: ServiceSpec,
  { Warnings }: UpdatedService,
): ReadonlyArray<string> {
  const level = engine.apiVersion
  const dropped = (level === undefined ? [] : membersBeyond(level, spec, ServiceSpec)).map(
    ([name, { since }]) => `${name} was ignored: it requires API version ${since}, but the engine has ${level}`,
  )
  return [...(Warnings ?? []), ...new Set(dropped)]
}
