// What the command and the screen show before a rollback.

import { CliError } from "../../../client/errors.ts"
import type { Deployed } from "../../../nodes/protocol/release.ts"
import { changesStack } from "../../../nodes/protocol/release.ts"
import { changeRows, planLines } from "./rows.ts"

export function rollbackLines(
  stack: string,
  plan: Pick<Deployed, "Steps" | "Restores" | "Restored" | "AlreadyUndone">,
): ReadonlyArray<string> {
  const { Restores, AlreadyUndone } = plan
  if (AlreadyUndone !== undefined)
    return [
      `Release ${AlreadyUndone} has failed, and the managers have already rolled ${stack} back to release ${Restores}: no changes`,
    ]
  return [
    ...planLines(`Plan for rolling ${stack} back to release ${Restores}`, changeRows(stack, plan, plan.Restored)),
    "Data in volumes and migrations that have run are not undone.",
  ]
}

/**
 * Returns the release to pass as `to` when committing a previewed rollback. Undefined if the leader has already rolled
 * back: naming a release would then also undo what its rollback has kept.
 */
export const targetOf = ({ Restores, AlreadyUndone }: Deployed): number | undefined =>
  AlreadyUndone === undefined ? Restores : undefined

/** Throws if the plan has changed, because a confirmation holds only for the plan that was shown. */
export function checkUnchanged(shown: Deployed, present: Deployed): void {
  const essence = ({ Restores, Steps }: Deployed): string => JSON.stringify([Restores, Steps.filter(changesStack)])
  if (essence(shown) !== essence(present))
    throw new CliError("nothing was done: the stack has changed since the plan was shown")
}
