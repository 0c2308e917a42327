import { complete } from "../../core/work.ts"
import { namedImages } from "../../scheduler/image-reaper.ts"
import { replicationOf } from "../manager/controlapi/images.ts"
import { clusterOf } from "../manager/controlapi/swarm.ts"
import type { ImageReview } from "../protocol/shipping.ts"
import type { ShippingHost } from "./host.ts"
import type { LocalManager, Replica } from "./replica.ts"
import type { Routine } from "./routine.ts"

/**
 * Tells a node which of its images it may remove: those whose records the image reaper has deleted. While the managers
 * lack an image that is still needed, no image is removable, because the engines may have the only copies of its
 * layers.
 */
export function* reviewImages(
  { warn }: ShippingHost,
  { store, readsLocally }: LocalManager,
  replica: Replica,
  images: ReadonlyArray<string>,
): Routine<ImageReview | undefined> {
  const isKept = (image: string): boolean => store().get("images", image) !== undefined
  const answer = (removable: ReadonlyArray<string>): ImageReview => ({
    kept: images.filter(isKept),
    removable,
    restoredAt: clusterOf(store())?.RestoredAt,
  })
  if (images.every(isKept)) return answer([])

  // A store that is behind lacks the newest records.
  if (!readsLocally()) return undefined
  yield* replica.chunks.scan()
  yield* replica.catchUp()
  if (!readsLocally()) return undefined

  const lacking = [...complete(namedImages(store()))].find((image) => {
    const record = store().get("images", image)
    // An upload that has not ended is no loss, and one that a later release has replaced never ends.
    if (record?.IsAwaited) return false
    return record === undefined || !replica.holds(record) || !replicationOf(store(), image).IsHeld
  })
  if (lacking === undefined) return answer(images.filter((image) => !isKept(image)))

  warn?.("nodes keep their old images", `managers lack layers of ${lacking}, which a service or kept release needs`)
  return answer([])
}
