import type { ServiceFailure } from "../../core/model/stack.ts"

/**
 * The exit code for each way in which a deploy or rollback ends. Code 1 is not among them: it means that nothing was
 * changed.
 */
export const exitCodes = {
  converged: 0,
  completed: 0,
  failed: 2,
  paused: 3,
  "rolled back": 4,
  "timed out": 5,
  superseded: 6,
  unknown: 7,
  interrupted: 130,
} as const

/** Outcome of a deploy, for one service or the whole stack. */
export type DeployVerdict = keyof typeof exitCodes

/** The verdicts from worst to best. */
const order: ReadonlyArray<DeployVerdict> = [
  "superseded",
  "failed",
  "rolled back",
  "paused",
  "unknown",
  "timed out",
  "interrupted",
  "converged",
  "completed",
]

/** Outcome of a stack: the worst of its services'. `completed` only if all have completed. */
export const worst = (verdicts: ReadonlyArray<DeployVerdict>): DeployVerdict =>
  order.find((verdict) => verdicts.includes(verdict)) ?? "converged"

/** Whether only a release's checks have failed, so that its services have converged. */
export const failsOnlyChecks = (failures: ReadonlyArray<ServiceFailure> = []): boolean =>
  failures.length > 0 && failures.every(({ IsCheck }) => IsCheck)

export const notTheCause =
  "The restored release fails its checks too, so the release that was undone may not be the cause, and nothing more is undone"
