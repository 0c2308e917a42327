import { joined } from "../../core/counted.ts"
import { referencesOf } from "../../core/model/reference-ids.ts"
import type { Service } from "../../core/model/service.ts"
import { shippedImagesOf } from "../../core/model/shipped-image.ts"
import { policyOf } from "../../core/store/policy.ts"
import type { Reader } from "../../core/store/reader.ts"

/**
 * Why a service cannot return to its previous spec: an image of that spec that was never uploaded in full, or its
 * secrets and configs that have been removed.
 */
export function rollbackObstacle(reader: Reader, { Spec, PreviousSpec }: Service): string | undefined {
  if (PreviousSpec === undefined || !policyOf(reader).guardsRollbackFiles) return undefined
  const present = shippedImagesOf(Spec.TaskTemplate)
  const isAwaited = (image: string): boolean =>
    !present.includes(image) && reader.get("images", image)?.IsAwaited === true
  if (shippedImagesOf(PreviousSpec.TaskTemplate).some(isAwaited))
    return "cannot roll back: the upload of the previous spec's image has not ended"

  const removed = referencesOf(PreviousSpec).filter(({ kind, id }) => !reader.get(`${kind}s`, id))
  const names = [...new Set(removed.map(({ kind, name }) => `${kind} ${name}`))]
  if (names.length === 0) return undefined
  return `cannot roll back: ${joined(names, "and")} of the previous spec ${names.length === 1 ? "was" : "were"} removed`
}
