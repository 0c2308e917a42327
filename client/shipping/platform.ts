import type { Platform } from "../../core/model/node.ts"
import { reporting } from "../../core/unexpected.ts"
import * as api from "../api/index.ts"
import type { Engine, Query } from "../engine-client.ts"
import { isNotFound } from "../errors.ts"
import { noContent, withContentStore } from "./content-store.ts"
import type { ImageConfig } from "./describe.ts"
import { findManifest } from "./manifest.ts"

export interface PlatformImage extends api.InspectedImage {
  /** The query that selects this platform among the images with this ID, if it is not the engine's default. */
  readonly selector?: Query
}

/**
 * Inspects an image for a platform. Containerd's store keeps several platforms under one name, and describes the
 * engine's own unless it is asked for another. If the image lacks `platform`, this returns the one that it has.
 */
export async function inspectForPlatform(
  engine: Engine,
  name: string,
  platform?: Platform,
  signal?: AbortSignal,
): Promise<PlatformImage> {
  const image = await selectPlatform(engine, name, platform, signal)
  return image.Os === "" ? withHiddenConfig(engine, image, platform, signal) : image
}

async function selectPlatform(
  engine: Engine,
  name: string,
  platform?: Platform,
  signal?: AbortSignal,
): Promise<PlatformImage> {
  const request = signal ? { signal } : {}
  const image = await api.inspectImage(engine, name, request)
  if (platform === undefined || image.Architecture === platform.Architecture) return image

  const selector = { platform: JSON.stringify({ os: platform.OS, architecture: platform.Architecture }) }
  try {
    const selected = await api.inspectImage(engine, name, { ...request, query: selector })
    // Engines before API 1.49 ignore the parameter. Later ones return a manifest's ID, by which nothing can be saved.
    return selected.Architecture === platform.Architecture ? { ...selected, Id: image.Id, selector } : image
  } catch (error) {
    if (isNotFound(error)) return image
    throw error
  }
}

/**
 * Adds the config from the content store. Before Docker 29.1.2, containerd's store shows no config for an image that
 * lacks the blob of a layer.
 */
async function withHiddenConfig(
  engine: Engine,
  image: api.InspectedImage,
  platform: Platform | undefined,
  signal: AbortSignal | undefined,
): Promise<api.InspectedImage> {
  const wanted = { Os: platform?.OS ?? "", Architecture: platform?.Architecture ?? "" }
  const found = await withContentStore(engine, signal, (store) => findManifest(store, wanted, image.Id)).catch(
    reporting("cannot read an image's config", ...noContent),
  )
  if (found === undefined) return image

  const { os, architecture, config, rootfs }: ImageConfig = JSON.parse(String(found.config))
  return {
    ...image,
    Os: os,
    Architecture: architecture,
    Config: { ...image.Config, ...config },
    RootFS: { Layers: rootfs.diff_ids ?? [] },
  }
}
