import { setMaxListeners } from "node:events"
import * as Result from "effect/Result"
import * as api from "../../client/api/index.ts"
import type { Engine } from "../../client/engine-client.ts"
import { type ImageReference, parseImage } from "../../compose/convert/image.ts"
import { joined } from "../../core/counted.ts"
import { repositoryOf } from "../../core/image-name.ts"
import type { AuthConfig } from "../../core/registry-auth.ts"
import type { ImageBehaviour } from "../../sim/docker/engine/images/image-behaviour.ts"
import { RegistryError } from "./error.ts"
import { type ImageConfig, Registry } from "./registry.ts"

/** The timeout for all lookups together. */
const defaultTimeout_ms = 4_000

export interface LookUpOptions {
  /** An engine that may have the images. */
  readonly engine?: Engine | undefined
  /** Returns the credentials for an image's registry. */
  readonly credentials?: (image: string) => AuthConfig | undefined
  /** The images that must not be looked up, with the reason. */
  readonly withheld?: ReadonlyMap<string, string>
  readonly timeout_ms?: number
}

/** An image that could not be looked up, and why. */
class Unknown {
  readonly reason: string

  constructor(reason: string) {
    this.reason = reason
  }
}

/** The result for an image whose registry was unreachable or sent an invalid response, or whose name is invalid. */
const unreachable = new Unknown("no registry could be reached")

/**
 * Looks up whether each image exists, and its configuration: first in the engine, if there is one, then in the image's
 * registry. Whatever is still unknown after a few seconds is listed in `assumed`.
 */
export async function lookUpImages(
  images: ReadonlyArray<string>,
  { engine, credentials = () => undefined, withheld = new Map(), timeout_ms = defaultTimeout_ms }: LookUpOptions = {},
): Promise<{ readonly images: ReadonlyArray<ImageBehaviour>; readonly assumed: ReadonlyArray<string> }> {
  const ended = new AbortController()
  const late = setTimeout(() => ended.abort(), timeout_ms)
  setMaxListeners(0, ended.signal)
  const found = await Promise.all(
    [...new Set(images)].map(async (image) => {
      const reference = Result.getOrUndefined(parseImage(image))
      if (reference === undefined) return { image, config: unreachable }
      const known = await inspected(reference, engine, ended.signal)
      const reason = withheld.get(image)
      if (known !== undefined || reason !== undefined) return { image, config: known ?? new Unknown(reason ?? "") }
      return { image, config: await remote(reference, () => credentials(image), ended.signal) }
    }),
  )
  clearTimeout(late)
  ended.abort()
  const unknown = new Map<string, Array<string>>()
  for (const { image, config } of found)
    if (config instanceof Unknown) unknown.set(config.reason, [...(unknown.get(config.reason) ?? []), image])
  return {
    images: found.flatMap(({ image, config }) => (config instanceof Unknown ? [] : behavioursOf(image, config))),
    assumed: [...unknown].map(([reason, names]) => `${named(names, found.length)} (${reason})`),
  }
}

const named = (unknown: ReadonlyArray<string>, all: number): string =>
  unknown.length === all ? "all images exist" : `${joined(unknown, "and")} exist${unknown.length === 1 ? "s" : ""}`

async function inspected(
  { familiar }: ImageReference,
  engine: Engine | undefined,
  signal: AbortSignal,
): Promise<ImageConfig | undefined> {
  const never = new Promise<undefined>((done) => signal.addEventListener("abort", () => done(undefined)))
  const asked =
    engine &&
    api
      .inspectImage(engine, familiar)
      .then(({ Config }) => Config ?? {})
      .catch(() => undefined)
  return Promise.race([asked, never])
}

async function remote(
  reference: ImageReference,
  credentials: () => AuthConfig | undefined,
  signal: AbortSignal,
): Promise<ImageConfig | "missing" | Unknown> {
  const [host] = reference.name?.split("/") ?? []
  if (host === undefined) return unreachable
  try {
    return await new Registry(host, signal, credentials).config(reference)
  } catch (error) {
    return error instanceof RegistryError ? new Unknown(error.message) : unreachable
  }
}

function behavioursOf(image: string, config: ImageConfig | "missing"): ReadonlyArray<ImageBehaviour> {
  if (config === "missing") return [{ repository: image, exists: false }]
  const { Healthcheck, StopSignal, ExposedPorts, Volumes } = config
  const ports = Object.keys(ExposedPorts ?? {}).flatMap((port) =>
    port.endsWith("/tcp") ? [Number.parseInt(port, 10)] : [],
  )
  return [
    {
      // The behaviour applies to the whole repository, since the image's next releases will be like this one.
      repository: repositoryOf(image),
      // If the configuration is known and has no health check, the image certainly has none.
      ...(Object.keys(config).length > 0 && { healthcheck: Healthcheck ?? { Test: [] } }),
      ...(StopSignal && { stopSignal: StopSignal }),
      ...(ports.length > 0 && { ports }),
      ...(Volumes && { settings: { Volumes } }),
    },
  ]
}
