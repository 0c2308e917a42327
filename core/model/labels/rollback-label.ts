import type { Labels } from "../common.ts"
import type { ServiceSpec } from "../service.ts"

/**
 * The label that says whether a stack's rollback runs a job that it changes. It can be on the job or on its containers.
 */
export const rollbackLabel = "drydock.rollback"

export type RollbackChoice = "rerun" | "skip"

export const isRollbackChoice = (value: string): value is RollbackChoice => value === "rerun" || value === "skip"

/** The labels of the container and the service. The service's take precedence. */
export const allLabelsOf = (spec: ServiceSpec | undefined): Labels => ({
  ...spec?.TaskTemplate.ContainerSpec?.Labels,
  ...spec?.Labels,
})

/**
 * The value of a job's rollback label. Leaders before 0.8.0 store any value, and an unknown one counts as "skip", which
 * overwrites nothing.
 */
export function rollbackChoiceOf(spec: ServiceSpec | undefined): RollbackChoice | undefined {
  const value = allLabelsOf(spec)[rollbackLabel]
  if (value === undefined) return undefined
  return isRollbackChoice(value) ? value : "skip"
}
