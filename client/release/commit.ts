import { shellWord } from "../../core/shell-word.ts"
import { shownText } from "../../core/shown-text.ts"
import type { Deployed, StackHistory, StackPlan } from "../../nodes/protocol/release.ts"
import * as api from "../api/index.ts"
import { CliError, isCliError, isUncertain, ResponseError } from "../errors.ts"
import { poll } from "../poll.ts"
import { adviceOf, linesOf } from "../tasks/output.ts"
import type { Deadline, ReleaseCaller } from "./deadline.ts"
import { exitCodes } from "./exit-codes.ts"

/**
 * Whether an error means that the cluster keeps no releases. Docker and earlier versions of Drydock lack the route, and
 * a cluster that is being upgraded answers 501.
 */
export const lacksReleases = (error: unknown): error is ResponseError =>
  error instanceof ResponseError && (error.status === 404 || error.status === 501)

/** A stack's history, or undefined if the cluster keeps no releases. */
export async function historyIfKept(caller: ReleaseCaller, stack: string): Promise<StackHistory | undefined> {
  try {
    return await api.listReleases(caller.engine, stack)
  } catch (error) {
    if (lacksReleases(error)) return undefined
    throw error
  }
}

/** The number of a stack's last release; 0 if it has none, and undefined if the cluster keeps none. */
export async function lastRelease(caller: ReleaseCaller, stack: string): Promise<number | undefined> {
  const history = await historyIfKept(caller, stack)
  return history && (history.Releases.at(-1)?.Number ?? 0)
}

const retry_ms = 500

/** Requests a preview, and retries while no manager answers, as the commit that follows would. */
export async function askForPreview(deadline: Deadline, send: () => Promise<Deployed>): Promise<Deployed> {
  const isLost = (error: unknown): error is CliError => isUncertain(error) && !deadline.isOver
  return poll(deadline.caller, send, { every_ms: retry_ms, isLost })
}

/**
 * Sends a release until a manager accepts or refuses it, or the command gives up. Managers recognise a release that
 * they have already committed. They hold back one that removes a service for as long as a migration runs.
 */
export async function commit(deadline: Deadline, stack: string, send: () => Promise<Deployed>): Promise<Deployed> {
  const { caller } = deadline
  deadline.checkInterrupt()
  let mayBeCommitted = false
  // Once an attempt may have been committed, every error is retried: a later one says nothing about that attempt.
  const isLost = (error: unknown): error is CliError => {
    mayBeCommitted ||= isUncertain(error)
    return mayBeCommitted && isCliError(error) && !deadline.isOver
  }

  let held: Deployed | undefined
  const attempt = async (): Promise<Deployed | undefined> => {
    if (deadline.isOver && held && !mayBeCommitted) return held
    if (deadline.isInterrupted && mayBeCommitted) deadline.checkInterrupt()
    const deployed = await send()
    const [refusal] = deployed.Refusals
    if (refusal?.WaitsFor === undefined || deadline.isOver) return deployed
    if (held === undefined) caller.err(linesOf([`Waiting: ${refusal.Message}`]))
    held = deployed
    return undefined
  }

  const deployed = await poll(caller, attempt, { every_ms: retry_ms, isLost }).catch((error: unknown) => {
    if (!mayBeCommitted || !isCliError(error)) throw error
    const advice = `It is not known whether the release was committed. To find out: drydock stack history ${shellWord(stack)}`
    throw new CliError(`${error.message}\n${advice}`, exitCodes.unknown)
  })
  checkPlan(caller, deployed)
  return deployed
}

/** Passes on a plan's warnings, and throws if the plan is refused. */
export function checkPlan(caller: Pick<ReleaseCaller, "err">, { Unapplied, Warnings, Refusals }: StackPlan): void {
  caller.err(adviceOf([...Unapplied.map((line) => `Warning: ${line}`), ...Warnings]))
  if (Refusals.length > 0) throw new CliError(shownText(Refusals.map(({ Message }) => Message).join("\n")))
}
