import { file } from "../../../core/files/entry.ts"
import { limits } from "../../../core/limits.ts"
import {
  diffIdOf,
  type ImagePart,
  type ShippedImage,
  type ShippedLayer,
  shippedPrefix,
} from "../../../core/model/shipped-image.ts"
import { gzipSync } from "../../../core/platform/zlib.ts"
import { pack } from "../../../core/tar/tar.ts"
import { hashOf } from "../../../nodes/shipping/chunk-store.ts"
import { imageTag } from "../../../nodes/shipping/image-tag.ts"
import { catalogueLayers } from "../../../sim/docker/engine/images/catalogue-image.ts"
import { archiveOf } from "../../../sim/docker/files/layer-archive.ts"

export interface Build {
  readonly image: ShippedImage
  /** The image's gzipped chunks, by hash. */
  readonly chunks: ReadonlyMap<string, Buffer>
}

const base = "nginx:alpine"

/**
 * Builds a version of the image. All versions share their base, and every third has the same libraries, so clean-up has
 * to tell chunks apart. Even-numbered versions have compressed layers on that plain base, so the same libraries also
 * come in both forms. A patch gives plain layers.
 */
export function buildVersion(version: number, isPatched = false): Build {
  const chunks = new Map<string, Buffer>()
  const addPart = (bytes: Buffer): ImagePart => {
    const Chunks: Array<string> = []
    for (let at = 0; at < bytes.length; at += limits.chunkBytes) {
      const content = bytes.subarray(at, at + limits.chunkBytes)
      const hash = hashOf(content)
      Chunks.push(hash)
      chunks.set(hash, gzipSync(content))
    }
    return { Digest: `sha256:${hashOf(bytes)}`, Size: bytes.length, Chunks }
  }
  const addPlain = (tar: Buffer): ShippedLayer => ({ ...addPart(tar), Fingerprint: hashOf(tar) })
  const addCompressed = (tar: Buffer): ShippedLayer => ({
    ...addPart(gzipSync(tar)),
    Fingerprint: hashOf(tar),
    DiffID: `sha256:${hashOf(tar)}`,
  })
  const addOwn = version % 2 === 0 && !isPatched ? addCompressed : addPlain

  const Layers = [
    ...catalogueLayers(base).map(({ files }) => addPlain(archiveOf(files))),
    addOwn(pack([["libraries", file(String(version % 3))]])),
    addOwn(pack([["version", file(String(version))]])),
  ]
  const config = {
    config: { Cmd: ["nginx", "-g", "daemon off;"] },
    rootfs: { type: "layers", diff_ids: Layers.map(diffIdOf) },
    "drydock.base": base,
  }
  const Config = addPart(Buffer.from(JSON.stringify(config)))
  const Name = `${shippedPrefix}shop/web:${imageTag({ Config, Layers })}`
  return { image: { Name, Fingerprint: Config.Digest, Config, Layers }, chunks }
}
