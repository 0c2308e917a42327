import { file } from "../../core/files/entry.ts"
import { type ImagePart, isCompressed, type ShippedImage, type ShippedLayer } from "../../core/model/shipped-image.ts"
import { pack } from "../../core/tar/tar.ts"
import { hashOf } from "./chunk-store.ts"

type Blob = Pick<ImagePart, "Digest" | "Size">

export const blobPath = ({ Digest }: Blob): string => `blobs/${Digest.replace(":", "/")}`

const mediaType = (type: string): string => `application/vnd.oci.image.${type}`

const layerType = (layer: ShippedLayer): string =>
  `layer.v1.tar${isCompressed(layer) ? (layer.IsZstd ? "+zstd" : "+gzip") : ""}`

const descriptor = (type: string, { Digest, Size }: Blob) => ({
  mediaType: mediaType(type),
  digest: Digest,
  size: Size,
})

/**
 * What follows the config and the layers in an archive for `docker load`. The classic image store reads manifest.json.
 * Containerd's accepts omitted layers only with an OCI index. Both check what they unpack against the config's diff
 * IDs, and ignore the archive of a layer that they have.
 */
export function archiveEnd({ Name, Config, Layers }: ShippedImage): Uint8Array {
  const manifest = JSON.stringify({
    schemaVersion: 2,
    mediaType: mediaType("manifest.v1+json"),
    config: descriptor("config.v1+json", Config),
    layers: Layers.map((layer) => descriptor(layerType(layer), layer)),
  })
  const blob = { Digest: `sha256:${hashOf(manifest)}`, Size: manifest.length }
  const named = { ...descriptor("manifest.v1+json", blob), annotations: { "io.containerd.image.name": Name } }
  const json = (value: object) => file(JSON.stringify(value))
  return pack([
    [blobPath(blob), file(manifest)],
    ["oci-layout", json({ imageLayoutVersion: "1.0.0" })],
    ["index.json", json({ schemaVersion: 2, manifests: [named] })],
    ["manifest.json", json([{ Config: blobPath(Config), RepoTags: [Name], Layers: Layers.map(blobPath) }])],
  ])
}
