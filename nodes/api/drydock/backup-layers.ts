import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import type { ApiError } from "../../../core/errors.ts"
import { chunksOf, type ImageRecord, isBatch } from "../../../core/model/shipped-image.ts"
import { encodeHeader } from "../../node/backup/format.ts"
import type { Uploads } from "../backend.ts"

/**
 * Streams the layers of shipped images, which follow the snapshot in a backup. An image with a chunk that no manager
 * has is listed as lacking, so that it does not prevent a backup of the rest.
 */
export function layersOf(
  records: ReadonlyArray<ImageRecord>,
  uploads: Pick<Uploads, "get">,
  isInUse: (image: string) => boolean = () => false,
): Stream.Stream<Uint8Array, ApiError> {
  const imagesByChunk = new Map<string, Set<string>>()
  for (const { ID, Image } of records.filter((record) => !isBatch(record)))
    for (const hash of chunksOf(Image)) imagesByChunk.set(hash, (imagesByChunk.get(hash) ?? new Set<string>()).add(ID))

  const lacking = new Set<string>()
  const read = Effect.fnUntraced(function* ([Hash, images]: readonly [string, Set<string>]) {
    for (const image of images) {
      const packed = lacking.has(image) ? null : yield* uploads.get(image, Hash)
      if (packed instanceof Uint8Array)
        return [encodeHeader({ Hash, Images: [...images], Bytes: packed.length }), packed]
    }
    for (const image of images) lacking.add(image)
    return []
  })
  const end = (): Uint8Array => {
    const InUse = [...lacking].filter(isInUse)
    return encodeHeader({ Lacking: [...lacking], ...(InUse.length > 0 && { InUse }) })
  }
  return Stream.fromIterable(imagesByChunk).pipe(
    Stream.flatMap((chunk) => Stream.fromIterableEffect(read(chunk))),
    Stream.concat(Stream.suspend(() => Stream.make(end()))),
  )
}
