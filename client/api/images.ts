import type { Healthcheck } from "../../core/model/container-spec.ts"
import { readNodeImage } from "../../nodes/engine/node-image.ts"
import type { NodeImage } from "../../nodes/protocol/node-image.ts"
import type { Engine, RequestOptions } from "../engine-client.ts"
import type { ImageSummary } from "../types.ts"
import { getList, getObject, type List, postObject } from "./call.ts"

export interface InspectedImage {
  readonly Id: string
  readonly RepoTags?: ReadonlyArray<string> | null
  readonly RepoDigests?: ReadonlyArray<string> | null
  readonly Os: string
  readonly Architecture: string
  readonly Variant?: string
  readonly Size: number
  readonly Created: string
  /** The image's manifests. containerd's store sends them with `manifests=1`, since API 1.48. */
  readonly Manifests?: ReadonlyArray<{
    readonly ID: string
    readonly Kind: string
    readonly Available: boolean
    readonly ImageData?: {
      readonly Platform: { readonly os: string; readonly architecture: string; readonly variant?: string }
    }
  }> | null
  readonly RootFS?: { readonly Layers?: ReadonlyArray<string> | null }
  readonly Metadata?: { readonly LastTagTime?: string }
  readonly Config?: {
    readonly Healthcheck?: Healthcheck | null
    readonly StopSignal?: string | null
    readonly User?: string | null
    readonly ExposedPorts?: Readonly<Record<string, unknown>> | null
    readonly Volumes?: Readonly<Record<string, unknown>> | null
    readonly Labels?: Readonly<Record<string, string>> | null
  } | null
}

export interface RemovedImage {
  readonly Deleted?: string
  readonly Untagged?: string
}

export interface Distribution {
  readonly Descriptor?: { readonly digest?: string }
  readonly Platforms?: ReadonlyArray<{ readonly architecture?: string; readonly os?: string }> | null
}

export interface FoundImage {
  readonly name: string
  readonly description: string
  readonly star_count: number
  readonly is_official: boolean
}

export interface ImageLayer {
  readonly Id: string
  readonly CreatedBy: string
  readonly Size: number
}

/** API path of an image. Slashes in its name are kept. */
export const imagePath = (name: string, rest = ""): string =>
  `/images/${name.split("/").map(encodeURIComponent).join("/")}${rest}`

export const listImages = (engine: Engine, options?: RequestOptions): Promise<List<ImageSummary>> =>
  getList(engine, "/images/json", options)

export const inspectImage = (engine: Engine, name: string, options?: RequestOptions): Promise<InspectedImage> =>
  getObject(engine, imagePath(name, "/json"), options)

export const listImageLayers = (engine: Engine, name: string, options?: RequestOptions): Promise<List<ImageLayer>> =>
  getList(engine, imagePath(name, "/history"), options)

export const removeImage = (engine: Engine, name: string, options?: RequestOptions): Promise<List<RemovedImage>> =>
  engine.delete(imagePath(name), options)

export const searchImages = (engine: Engine, options?: RequestOptions): Promise<List<FoundImage>> =>
  getList(engine, "/images/search", options)

/** Looks an image up in its registry. */
export const inspectDistribution = (engine: Engine, name: string, options?: RequestOptions): Promise<Distribution> =>
  getObject(engine, `/distribution/${encodeURI(name)}/json`, options)

export const logIn = (engine: Engine, options?: RequestOptions): Promise<{ readonly Status: string }> =>
  postObject(engine, "/auth", options)

/**
 * Inspects the image of the last container that was started with this tag and mounted `folder` for writing. Without
 * such a container, it inspects the image that has the tag now.
 */
export function inspectImageOnFolder(engine: Engine, tag: string, folder: string | undefined): Promise<NodeImage> {
  const get = async <A>(path: string, query?: { readonly all: 1 }) =>
    (await (query ? getList(engine, path, { query }) : getObject(engine, path))) as A
  return readNodeImage(get, tag, (source) => source === folder)
}
