import * as api from "../../client/api/index.ts"
import { CliError } from "../../client/errors.ts"
import { describeCopy } from "../../core/model/rollback-copy.ts"
import { kindOfWait, type StackHistory } from "../../nodes/protocol/release.ts"
import { type Deadline, silence_ms_max } from "./deadline.ts"
import type { Verdict } from "./exit-codes.ts"
import { linesOf } from "./output.ts"
import { rollbackLines } from "./plan/rollback.ts"
import { failsOnlyChecks, notTheCause } from "./release-words.ts"

export interface Undone {
  readonly verdict: Verdict
  /** Follows "Release 2 has failed, and". */
  readonly ending: string
}

const poll_ms = 200

/** Watches the leader undo a failed release. */
export async function watchUndo(deadline: Deadline, stack: string, release: number): Promise<Undone> {
  const { cli } = deadline
  const printed = new Set<string>()
  const unfinished = "the managers go on rolling it back"
  let answeredAt = cli.now()

  for (; !deadline.isInterrupted; await cli.sleep(poll_ms)) {
    try {
      const history = await api.listReleases(cli.engine, stack, { query: { undone: release } })
      answeredAt = cli.now()
      const news = progressOf(stack, history, release).filter((text) => !printed.has(text))
      for (const text of news) printed.add(text)
      cli.out(news.join(""))

      const end = endOf(history, release)
      if (end) return end
      if (deadline.isOver && !deadline.isInterrupted) return { verdict: "timed out", ending: unfinished }
    } catch (error) {
      if (!(error instanceof CliError)) throw error
      const givesUp = deadline.isOver || cli.now() - answeredAt >= silence_ms_max
      if (givesUp && !deadline.isInterrupted) return { verdict: "unknown", ending: `then: ${error.message}` }
    }
  }
  return { verdict: "interrupted", ending: unfinished }
}

function progressOf(
  stack: string,
  { Releases, UndoneSteps = [] }: StackHistory,
  release: number,
): ReadonlyArray<string> {
  const { Restores: to, Copies = [] } = Releases.find(({ Undoes }) => Undoes === release) ?? {}
  const migration = Releases.at(-1)?.WaitsFor?.find((wait) => kindOfWait(wait) === "migration")
  return [
    ...(to ? [linesOf(rollbackLines(stack, { Steps: UndoneSteps, Restores: to }))] : []),
    ...Copies.map((copy) => linesOf([describeCopy(copy)])),
    ...(migration ? [linesOf([`${migration.Name}: ${migration.Reason}`])] : []),
  ]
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
  return rollback.Failed ? { verdict: "failed", ending: `its rollback has not converged: ${Reason}` } : replaced
}
