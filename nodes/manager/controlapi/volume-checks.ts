// Checks the volume labels of a service's spec.

import { type ApiError, apiError, rpcError } from "../../../core/errors.ts"
import { hasKeepLabel } from "../../../core/model/data/kept-volumes.ts"
import { volumeLabelError } from "../../../core/model/labels/label-errors.ts"
import { asksForHomes, volumeLabel } from "../../../core/model/labels/volume-labels.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { policyOf } from "../../../core/store/policy.ts"
import type { Reader } from "../../../core/store/reader.ts"
import { overlapError } from "../../../scheduler/data/sharing.ts"
import { homesError, keepError } from "../cluster-format.ts"

/** Refuses volume labels that are wrong, or that some node could not honour. Docker's swarm accepts any label. */
export function volumeLabelsError(
  reader: Reader,
  spec: ServiceSpec,
  before: ServiceSpec | undefined,
): ApiError | undefined {
  if (!policyOf(reader).knowsVolumes) return undefined
  const error = volumeLabelError(spec, before) ?? overlapError(spec, before)
  if (error !== undefined) return rpcError("InvalidArgument", error)
  const older = hasKeepLabel(spec.Labels) && !hasKeepLabel(before?.Labels) ? keepError(reader) : undefined
  if (older) return older
  const unable = asksForHomes(spec, before) ? homesError(reader, "all nodes") : undefined
  return unable && apiError(unable.status, `label ${volumeLabel}: ${unable.message}`)
}
