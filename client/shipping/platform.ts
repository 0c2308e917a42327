import type { Platform } from "../../core/model/node.ts"
import * as api from "../api/index.ts"
import type { Engine, Query } from "../engine-client.ts"
import { isNotFound } from "../errors.ts"

export interface PlatformImage extends api.InspectedImage {
  /** Selects it among the images with this ID, if it is not the engine's default. */
  readonly selector?: Query
}

/**
 * Containerd's store keeps several platforms under one name, and describes the engine's own unless it is asked for
 * another. If the image lacks `platform`, this returns the one that it has.
 */
export async function inspectForPlatform(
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
