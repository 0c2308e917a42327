/**
 * What happens to every project, in this order. A deploy follows each outage, so that the data of a service that
 * compose leaves stopped is compared too. Under compose, a drain does nothing, and a rollback is an `up` of the
 * earlier files.
 */
export const steps = [
  "first deploy",
  "crash",
  "changed variable",
  "engine restart",
  "changed files",
  "next release",
  "rollback",
  "drain",
  "end of the drain",
] as const
export type Step = (typeof steps)[number]

export const isDeploy = (step: Step): boolean =>
  ["first deploy", "changed variable", "changed files", "next release", "rollback"].includes(step)

export const hasReached = (step: Step, other: Step): boolean => steps.indexOf(step) >= steps.indexOf(other)
