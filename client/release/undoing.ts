import { hasFailed } from "../../core/model/worked.ts"
import type { StackHistory } from "../../nodes/protocol/release.ts"
import * as api from "../api/index.ts"
import { isCliError } from "../errors.ts"
import { poll } from "../poll.ts"
import type { Deadline } from "./deadline.ts"
import type { OnReleaseEvent, Undoing } from "./events.ts"
import { type DeployVerdict, failsOnlyChecks, notTheCause } from "./exit-codes.ts"
import { WaitCauses } from "./wait-causes.ts"

export interface Undone {
  readonly verdict: DeployVerdict
  /** The end of the sentence "Release 2 has failed, and". */
  readonly ending: string
}

/** Watches the leader undo a failed release. */
export async function watchUndo(
  deadline: Deadline,
  stack: string,
  release: number,
  onEvent?: OnReleaseEvent,
): Promise<Undone> {
  const { caller } = deadline
  const unfinished = "the managers go on rolling it back"
  const interrupted: Undone = { verdict: "interrupted", ending: unfinished }

  const causes = new WaitCauses(caller, stack)
  const look = async (): Promise<Undone | undefined> => {
    if (deadline.isInterrupted) return interrupted
    const history = await api.listReleases(caller.engine, stack, { query: { undone: release } })
    onEvent?.({ type: "undoing", undoing: progressOf(history, release) })
    const end = endOf(history, release)
    const report = end ? "" : await causes.read()
    if (report !== "") onEvent?.({ type: "wait-causes", report })
    return end
  }

  try {
    const end = await poll(caller, look, { limit: deadline, isLost: isCliError })
    return end ?? (deadline.isInterrupted ? interrupted : { verdict: "timed out", ending: unfinished })
  } catch (error) {
    if (!isCliError(error)) throw error
    return deadline.isInterrupted ? interrupted : { verdict: "unknown", ending: `then: ${error.message}` }
  }
}

function progressOf({ Releases, UndoneSteps = [] }: StackHistory, release: number): Undoing {
  const { Restores, Copies = [] } = Releases.find(({ Undoes }) => Undoes === release) ?? {}
  const migration = Releases.at(-1)?.WaitsFor?.find((wait) => wait.Kind === "migration")
  return { restores: Restores, steps: UndoneSteps, copies: Copies, migration }
}

function endOf({ Releases }: StackHistory, release: number): Undone | undefined {
  const replaced: Undone = { verdict: "superseded", ending: "another command has changed the stack since" }
  const rollback = Releases.find(({ Undoes }) => Undoes === release)
  if (rollback === undefined) {
    const last = Releases.at(-1)
    const { State, Undo } = (last?.Number === release ? last.Outcome : undefined) ?? {}
    if (Undo?.State === "refused") return { verdict: "failed", ending: `could not be undone: ${Undo.Reason}` }
    return State === "deploying" || Undo ? undefined : replaced
  }

  const { State, Reason, Failures } = rollback.Outcome ?? {}
  if (State === "deploying") return undefined
  if (State === "good") return { verdict: "rolled back", ending: "was rolled back" }
  if (failsOnlyChecks(Failures)) return { verdict: "failed", ending: `was rolled back. ${notTheCause}: ${Reason}` }
  return hasFailed(rollback) ? { verdict: "failed", ending: `its rollback has not converged: ${Reason}` } : replaced
}
