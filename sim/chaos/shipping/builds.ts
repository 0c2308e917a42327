import { file } from "../../../core/files/entry.ts"
import { limits } from "../../../core/limits.ts"
import { type ImagePart, type ShippedImage, shippedPrefix } from "../../../core/model/shipped-image.ts"
import { gzipSync } from "../../../core/platform/zlib.ts"
import { pack } from "../../../core/tar/tar.ts"
import { hashOf } from "../../../nodes/shipping/chunk-store.ts"
import { catalogueLayers } from "../../docker/engine/catalogue-image.ts"
import { archiveOf } from "../../docker/files/layer-archive.ts"

export interface Build {
  readonly image: ShippedImage
  /** Gzipped, by hash. */
  readonly chunks: ReadonlyMap<string, Buffer>
}

const base = "nginx:alpine"

/** All versions share their base, and every third has the same libraries, so clean-up has to tell chunks apart. */
export function buildVersion(version: number): Build {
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
  const archives = [
    ...catalogueLayers(base).map(({ files }) => archiveOf(files)),
    pack([["libraries", file(String(version % 3))]]),
    pack([["version", file(String(version))]]),
  ]
  const Layers = archives.map(addPart).map((part) => ({ ...part, Fingerprint: part.Digest }))
  const config = {
    config: { Cmd: ["nginx", "-g", "daemon off;"] },
    rootfs: { type: "layers", diff_ids: Layers.map(({ Digest }) => Digest) },
    "drydock.base": base,
  }
  const Config = addPart(Buffer.from(JSON.stringify(config)))
  const Name = `${shippedPrefix}shop/web:${Config.Digest.slice("sha256:".length)}`
  return { image: { Name, Fingerprint: Config.Digest, Config, Layers }, chunks }
}
