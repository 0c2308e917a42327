import { gunzipStream } from "../../core/platform/zlib.ts"
import { block } from "../../core/tar/tar-reader.ts"
import { hashOf } from "../../nodes/shipping/chunk-store.ts"
import { at, type Engine, type Query } from "../engine-client.ts"
import type { ImageConfig } from "./describe.ts"
import { type Bytes, joined, prepended, tarEntries } from "./tar-stream.ts"
import { isZstd, unpackStream, unzstdStream } from "./zstd.ts"

/**
 * A layer as the source provides it. `savedAs` is a path that is derived from its content. A layer may be left unread.
 */
export type SourceLayer =
  | { readonly type: "layer"; readonly content: Bytes; readonly savedAs?: string }
  /**
   * A compressed file of the engine's store, which is the same each time it is read.
   * `stated` is what the image's manifest and config say of it.
   */
  | {
      readonly type: "compressed"
      readonly content: AsyncIterable<Uint8Array>
      readonly savedAs: string
      readonly isZstd?: boolean
      readonly stated?: { readonly diffId: string; readonly size: number }
    }

export type SourcePart = SourceLayer | { readonly type: "config"; readonly content: Bytes }

export const plainContent = (part: SourcePart): Bytes =>
  part.type === "compressed" ? unpackStream(part.content, part.isZstd) : part.content

/** Reads an image from its beginning: layers in any order, and then the config. */
export type ImageSource = () => AsyncIterable<SourcePart> | Iterable<SourcePart>

/** Collects an image's layers. */
export interface LayerSink {
  readonly lacks: (diffId: string) => boolean
  /** Reads a layer unless its path is known, and computes its diff ID. Several may be read at once. */
  readonly add: (layer: SourceLayer) => Promise<void>
}

export interface ImagePlatform {
  readonly OS: string
  readonly Architecture: string
  readonly Variant?: string
}

/** An image with one layer. It has a command only because an engine creates no container without one. */
export function filesImage(tar: Uint8Array, { OS, Architecture, Variant }: ImagePlatform): ReadonlyArray<SourcePart> {
  const config: ImageConfig = {
    architecture: Architecture,
    os: OS,
    ...(Variant && { variant: Variant }),
    config: { Cmd: ["/none"] },
    rootfs: { type: "layers", diff_ids: [`sha256:${hashOf(tar)}`] },
  }
  return [
    { type: "layer", content: [tar] },
    { type: "config", content: [Buffer.from(JSON.stringify(config))] },
  ]
}

/** The largest JSON file that is read. Larger ones are attestations. */
const json_bytes_max = 4 * 2 ** 20

/** The parts of `docker save`. Its manifest comes last, so files are told apart by their first bytes. */
export async function* savedImage(
  engine: Engine,
  reference: string,
  signal: AbortSignal | undefined,
  query: Query = {},
): AsyncGenerator<SourcePart> {
  const ended = new AbortController()
  const texts = new Map<string, Buffer>()
  try {
    const options = { query, signal: signal ? AbortSignal.any([signal, ended.signal]) : ended.signal }
    for await (const { name, type, size, read } of tarEntries(
      engine.stream(at("images", reference, "/get"), options),
    )) {
      if (type !== "0") continue
      const start = await joined(read(block))
      const content = prepended(start, read())
      const isGzip = start.toString("hex", 0, 3) === "1f8b08"
      const path = name.startsWith("blobs/") && { savedAs: name }
      if (isZstd(start) && path) yield { type: "compressed", content, isZstd: true, ...path }
      else if (isZstd(start)) yield { type: "layer", content: unzstdStream(content) }
      else if (isGzip && path) yield { type: "compressed", content, ...path }
      else if (isGzip) yield { type: "layer", content: gunzipStream(content), ...path }
      else if (size === 0 || start.includes(0)) yield { type: "layer", content, ...path }
      else if (size <= json_bytes_max) texts.set(name, await joined(content))
    }
  } finally {
    ended.abort()
    signal?.throwIfAborted()
  }

  const manifests: ReadonlyArray<{ readonly Config: string }> | null = JSON.parse(
    String(texts.get("manifest.json") ?? null),
  )
  const config = texts.get(manifests?.[0]?.Config ?? "")
  if (config !== undefined) yield { type: "config", content: [config] }
}
