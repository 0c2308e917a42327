import { CliError } from "../errors.ts"
import { bulletList, requireConfirmation } from "./confirm.ts"
import type { Migration, MigrationContext } from "./context.ts"
import type { Journal } from "./journal.ts"
import { goBack, goForward } from "./run-steps.ts"

export const noWayBack = "After --finish there is no way back."

/** How far a migration should go. */
export interface Goal {
  /** Stop after this many steps. */
  readonly end: number
  /** Also take the steps that cannot be undone. */
  readonly finish: boolean
}

/** The number of steps until a stack has moved; for "", until all have. */
export function stepsUntil({ steps }: Migration, stack: string): number {
  const end = stack === "" ? steps.length : steps.findLastIndex(({ stacks }) => stacks?.includes(stack)) + 1
  if (end === 0) throw new CliError(`--until: there is no stack ${stack}`)
  return end
}

/**
 * Continues a migration from its journal. Returns the checks of the result, or undefined if it has paused before the
 * end.
 */
export async function carryOut(
  context: MigrationContext,
  migration: Migration,
  journal: Journal,
  { end, finish }: Goal,
): Promise<string | undefined> {
  const steps = finish || journal.isFinishing ? [...migration.steps, ...migration.finalSteps] : migration.steps
  if (journal.done < end) await migration.verify("forward")
  await goForward(context, steps, journal, end)
  if (!finish && !journal.isFinishing) await migration.stopSecondWriters()

  if (finish && !journal.isFinishing) {
    const notes = await migration.verify("finish")
    if (notes.length > 0) {
      context.user.out(`Before you finish\n${bulletList(notes)}`)
      await requireConfirmation(context.user, noWayBack)
    }
    journal.isFinishing = true
    journal.record(journal.done)
  }
  if (journal.isFinishing) await goForward(context, steps, journal)

  if (journal.done < migration.steps.length) return undefined
  const checked = await migration.checkResult()
  if (journal.isFinishing) journal.remove()
  return checked
}

/** Undoes all steps, and removes the journal. */
export async function undo(context: MigrationContext, migration: Migration, journal: Journal): Promise<void> {
  await migration.verify("back")
  const hasReturned = journal.done > 0 && (await migration.returnIfDissolved?.())
  if (!hasReturned) await goBack(context, migration.steps, journal)
  journal.remove()
}
