import { isDeepStrictEqual } from "node:util"
import type * as api from "../api/index.ts"
import type { ContentStore } from "./content-store.ts"
import type { ImageConfig } from "./describe.ts"

export interface Descriptor {
  readonly mediaType: string
  readonly digest: string
  readonly size: number
  readonly platform?: { readonly os: string; readonly architecture: string }
}

/** An OCI manifest, or an index of them. */
interface Manifest {
  readonly manifests?: ReadonlyArray<Descriptor>
  readonly config?: Descriptor
  readonly layers?: ReadonlyArray<Descriptor> | null
}

/**
 * Finds the config and the layers of the image for this platform, and with these diff IDs if they are given. An index
 * also lists attestations, and the images of other platforms.
 */
export async function findManifest(
  store: ContentStore,
  image: Pick<api.InspectedImage, "Os" | "Architecture" | "RootFS">,
  digest: string,
): Promise<{ readonly config: Buffer; readonly layers: ReadonlyArray<Descriptor> } | undefined> {
  const manifest: Manifest = JSON.parse(String(await store.whole(digest)))
  for (const { digest, platform } of manifest.manifests ?? []) {
    if (platform && (platform.os !== image.Os || platform.architecture !== image.Architecture)) continue
    const found = await findManifest(store, image, digest)
    if (found) return found
  }
  if (manifest.config === undefined) return undefined

  const config = await store.whole(manifest.config.digest)
  const { rootfs }: Partial<ImageConfig> = JSON.parse(String(config))
  const isInspected = image.RootFS === undefined || isDeepStrictEqual(rootfs?.diff_ids ?? [], image.RootFS.Layers ?? [])
  return isInspected ? { config, layers: manifest.layers ?? [] } : undefined
}
