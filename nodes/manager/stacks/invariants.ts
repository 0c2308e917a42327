// What always holds for a stack's releases: see README.md. Each function says which rule a write would break.

import type { ReleaseOutcome, ReleaseRecord } from "../../../core/model/stack.ts"

type State = ReleaseOutcome["State"]

const nextStates: Readonly<Record<State, ReadonlyArray<State>>> = {
  deploying: ["good", "failed", "superseded"],
  good: ["failed later"],
  "failed later": ["good"],
  failed: ["good", "deploying"],
  superseded: ["good", "deploying"],
}

/** The rule that a new outcome would break. `before` is undefined if no leader has judged the release. */
export function outcomeError(
  before: ReleaseOutcome | undefined,
  { State, Failures = [], Undo }: ReleaseOutcome,
  isLast: boolean,
): string | undefined {
  if (!isLast && State !== "good" && State !== "failed later") return `becomes ${State}, but is not the last`
  if (Undo !== undefined && State !== "failed") return `is ${State}, but has an automatic rollback`
  if (before?.Undo?.State === "committed") return "changes after it was undone"
  if (before?.State === State) return undefined

  if (before && !nextStates[before.State].includes(State)) return `goes from ${before.State} to ${State}`
  const isWell = State === "good" || State === "deploying"
  if (isWell && Failures.length > 0) return `is ${State}, but has failures`
  return isWell || Failures.length > 0 ? undefined : `is ${State}, but names no service`
}

/** Why the release `next` cannot follow `last`. */
export function successorError(last: ReleaseRecord | undefined, next: ReleaseRecord["Release"]): string | undefined {
  const { State, Undo } = last?.Release.Outcome ?? {}
  if (State === "deploying" || Undo?.State === "pending") return "follows one that is not decided"
  if (next.Restores !== undefined && next.Restores >= next.Number) return "restores no earlier release"

  const undone = Undo?.State === "committed" ? last?.Release.Number : undefined
  return next.Undoes === undone ? undefined : "and the one before it disagree about an automatic rollback"
}
