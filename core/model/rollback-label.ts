import { editDistance } from "../edit-distance.ts"
import type { Labels } from "./common.ts"
import type { ServiceSpec } from "./service.ts"

/** Says whether a stack's rollback that changes a job runs it. It is a label of the job, or of its containers. */
export const rollbackLabel = "drydock.rollback"

export type RollbackChoice = "rerun" | "skip"

export const isRollbackChoice = (value: string): value is RollbackChoice => value === "rerun" || value === "skip"

/** Those of the service come last, and win. */
const labelsOf = (spec: ServiceSpec | undefined): Labels => ({
  ...spec?.TaskTemplate.ContainerSpec?.Labels,
  ...spec?.Labels,
})

/** Leaders before 0.8.0 store any value. One that is unknown counts as "skip", which overwrites nothing. */
export function rollbackChoiceOf(spec: ServiceSpec | undefined): RollbackChoice | undefined {
  const value = labelsOf(spec)[rollbackLabel]
  if (value === undefined) return undefined
  return isRollbackChoice(value) ? value : "skip"
}

/** A misspelt label would protect nothing. The value tells it from a user's own label with a similar name. */
const isMisspelt = (key: string, value: string): boolean =>
  key !== rollbackLabel && isRollbackChoice(value) && editDistance(key.toLowerCase(), rollbackLabel) <= 2

/** Why the label cannot be accepted. What the service had before is not judged, so that it can still be updated. */
export function rollbackLabelError(spec: ServiceSpec, before?: ServiceSpec): string | undefined {
  const earlier = labelsOf(before)
  for (const [key, value] of Object.entries(labelsOf(spec))) {
    if (earlier[key] === value) continue
    if (key === rollbackLabel && !isRollbackChoice(value))
      return `label ${key} must be rerun or skip, not ${JSON.stringify(value)}`
    if (isMisspelt(key, value)) return `label ${key} is unknown: did you mean ${rollbackLabel}?`
  }
  return undefined
}
