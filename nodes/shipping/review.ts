import { complete } from "../../core/files/work.ts"
import { namedImages } from "../../scheduler/image-reaper.ts"
import { replicationOf } from "../manager/controlapi/images.ts"
import type { ImageReview } from "../protocol/shipping.ts"
import type { LocalManager, Replica } from "./replica.ts"
import type { Routine } from "./routine.ts"

/**
 * Tells a node which of its images it may remove: those whose records the image reaper has deleted. While the managers
 * lack an image that is still needed, there are none, because the engines may have the only copies of its layers.
 */
export function* reviewImages(
  { store, readsLocally }: LocalManager,
  replica: Replica,
  images: ReadonlyArray<string>,
): Routine<ImageReview | undefined> {
  const isKept = (image: string): boolean => store().get("images", image) !== undefined
  if (images.every(isKept)) return { kept: images, removable: [] }

  // A store that is behind lacks the newest records.
  if (!readsLocally()) return undefined
  yield* replica.chunks.scan()
  yield* replica.catchUp()
  if (!readsLocally()) return undefined

  const hasAllLayers = [...complete(namedImages(store()))].every((image) => {
    const record = store().get("images", image)
    return record !== undefined && replica.holds(record) && replicationOf(store(), image).IsHeld
  })
  return { kept: images.filter(isKept), removable: hasAllLayers ? images.filter((image) => !isKept(image)) : [] }
}
