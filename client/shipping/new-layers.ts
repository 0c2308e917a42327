// Reads an image without the layers that the cluster has. `docker save` would export them all.
import { isDeepStrictEqual } from "node:util"
import type { ShippedLayer } from "../../core/model/shipped-image.ts"
import { type Expected, reportUnless } from "../../core/unexpected.ts"
import { blobPath } from "../../nodes/shipping/load-archive.ts"
import * as api from "../api/index.ts"
import type { Engine } from "../engine-client.ts"
import { ContentStore } from "./content-store.ts"
import type { ImageConfig } from "./describe.ts"
import { readPushedLayers } from "./pushed-layers.ts"
import type { LayerSink, SourceLayer } from "./source.ts"
import { unzstdStream } from "./zstd.ts"

export interface EngineImage {
  readonly engine: Engine
  readonly image: api.InspectedImage
  /** Those of its layers that the cluster has. */
  readonly known: ReadonlyArray<ShippedLayer>
  /** Whether the engine runs on this host. */
  readonly isLocal: boolean
  readonly signal: AbortSignal | undefined
}

/** A push compresses up to five layers at once, each slower than a save. It pays only if this little of an image is new. */
const pushedShare_max = 0.1

/** An engine or a proxy without the service, a blob that BuildKit lacks, and an engine with a loopback of its own. */
const unsupported: ReadonlyArray<Expected> = [400, 403, 404, 501, /^gRPC status (5|12):/, /connection refused/]

/** Gives the sink the layers that it lacks, and returns the image's config. Undefined: the image has to be saved. */
export async function readNewLayers(from: EngineImage, sink: LayerSink): Promise<Buffer | undefined> {
  const ended = new AbortController()
  const signal = from.signal ? AbortSignal.any([from.signal, ended.signal]) : ended.signal
  try {
    const { DriverStatus } = await api.getInfo(from.engine, { signal })
    const hasContainerdStore = DriverStatus?.some(([, value]) => value === "io.containerd.snapshotter.v1")
    const config = await (hasContainerdStore ? fromContainerd : fromClassicStore)(from, sink, signal)
    if (config && from.image.RootFS?.Layers?.some(sink.lacks)) throw new Error("a layer has another digest")
    return config
  } catch (error) {
    from.signal?.throwIfAborted()
    return reportUnless("cannot read single layers, so the whole image is exported", error, ...unsupported)
  } finally {
    ended.abort()
  }
}

async function fromClassicStore(from: EngineImage, sink: LayerSink, signal: AbortSignal): Promise<Buffer | undefined> {
  const { engine, image, known, isLocal } = from
  const newBytes = known.reduce((rest, { Size }) => rest - Size, image.Size)
  // Removing the temporary tag would delete an image that has no other.
  if (!isLocal || !image.RepoTags?.length || newBytes > image.Size * pushedShare_max) return undefined

  // A push sends the config last. BuildKit keeps it with the record of the build.
  const config = await (await ContentStore.open(engine, signal)).whole(image.Id)
  if (image.RootFS?.Layers?.some(sink.lacks)) await readPushedLayers(engine, image, sink, signal)
  return config
}

async function fromContainerd(from: EngineImage, sink: LayerSink, signal: AbortSignal): Promise<Buffer | undefined> {
  const { engine, image } = from
  const store = await ContentStore.open(engine, signal)
  const found = await findManifest(store, image, image.Id)

  for (const [index, { digest, size, mediaType }] of found?.layers.entries() ?? []) {
    if (!sink.lacks(image.RootFS?.Layers?.[index] ?? "")) continue
    if (!/(tar|gzip|zstd)$/.test(mediaType)) return undefined
    await sink.add(sourceLayer(store.read(digest), mediaType, blobPath({ Digest: digest, Size: size })))
  }
  return found?.config
}

function sourceLayer(blob: AsyncIterable<Uint8Array>, mediaType: string, savedAs: string): SourceLayer {
  if (mediaType.endsWith("gzip")) return { type: "gzip", content: blob, savedAs }
  return { type: "layer", content: mediaType.endsWith("zstd") ? unzstdStream(blob) : blob, savedAs }
}

interface Descriptor {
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

/** The image that was inspected. An index also lists attestations, and the images of other platforms. */
async function findManifest(
  store: ContentStore,
  image: api.InspectedImage,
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
  const isInspected = isDeepStrictEqual(rootfs?.diff_ids ?? [], image.RootFS?.Layers ?? [])
  return isInspected ? { config, layers: manifest.layers ?? [] } : undefined
}
