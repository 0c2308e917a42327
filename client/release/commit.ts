import { shownText } from "../../core/shown-text.ts"
import type { Deployed, StackPlan } from "../../nodes/protocol/release.ts"
import * as api from "../api/index.ts"
import { CliError, ConnectionError, ResponseError } from "../errors.ts"
import { linesOf } from "../tasks/output.ts"
import { type Deadline, type ReleaseCaller, silence_ms_max } from "./deadline.ts"
import { exitCodes } from "./exit-codes.ts"

/** Docker and earlier releases do not know the route. A cluster that is being upgraded answers 501. */
export const lacksReleases = (error: unknown): error is ResponseError =>
  error instanceof ResponseError && (error.status === 404 || error.status === 501)

/** The number of a stack's last release; 0 if it has none, and undefined if the cluster keeps none. */
export async function lastRelease(caller: ReleaseCaller, stack: string): Promise<number | undefined> {
  try {
    return (await api.listReleases(caller.engine, stack)).Releases.at(-1)?.Number ?? 0
  } catch (error) {
    if (lacksReleases(error)) return undefined
    throw error
  }
}

/** Docker has status 500 for a lost leader, and also for these refusals. */
const refusals = /code = ResourceExhausted|update out of sequence|too large|not found/

/** Whether a request that failed in this way may have taken effect. */
export const isUncertain = (error: unknown): error is CliError =>
  error instanceof ConnectionError ||
  (error instanceof ResponseError && error.status >= 500 && error.status !== 501 && !refusals.test(error.message))

const retry_ms = 500

/** Asks until a manager answers, as the commit that follows would. */
export async function askForPreview(deadline: Deadline, send: () => Promise<Deployed>): Promise<Deployed> {
  const { caller } = deadline
  for (const start = caller.now(); ; await caller.sleep(retry_ms)) {
    try {
      return await send()
    } catch (error) {
      if (!isUncertain(error) || deadline.isOver || caller.now() - start >= silence_ms_max) throw error
    }
  }
}

/** Sends a release until a manager answers. Managers recognise one that they have committed. */
export async function commit(deadline: Deadline, stack: string, send: () => Promise<Deployed>): Promise<Deployed> {
  const { caller } = deadline
  deadline.checkInterrupt()
  let firstFailure: number | undefined
  let deployed: Deployed | undefined
  while (deployed === undefined) {
    try {
      deployed = await sendAfterMigrations(deadline, send)
    } catch (error) {
      // A later error says nothing about an earlier attempt.
      if (!(error instanceof CliError) || (firstFailure === undefined && !isUncertain(error))) throw error
      firstFailure ??= caller.now()
      await caller.sleep(retry_ms)
      if (!deadline.isOver && caller.now() - firstFailure < silence_ms_max) continue
      const advice = `It is not known whether the release was committed. To find out: drydock stack history ${stack}`
      throw new CliError(`${error.message}\n${advice}`, exitCodes.unknown)
    }
  }
  checkPlan(caller, deployed)
  return deployed
}

/** Managers refuse a release that removes a service for as long as a migration runs. */
async function sendAfterMigrations(deadline: Deadline, send: () => Promise<Deployed>): Promise<Deployed> {
  const { caller } = deadline
  for (let attempt = 1; ; attempt++) {
    const deployed = await send()
    const [refusal] = deployed.Refusals
    if (refusal?.WaitsFor === undefined) return deployed

    if (attempt === 1) caller.err(linesOf([`Waiting: ${refusal.Message}`]))
    await caller.sleep(retry_ms)
    if (deadline.isOver) return deployed
  }
}

/** Passes on a plan's warnings, and throws if the plan is refused. */
export function checkPlan(caller: Pick<ReleaseCaller, "err">, { Unapplied, Warnings, Refusals }: StackPlan): void {
  caller.err(linesOf([...Unapplied.map((line) => `Warning: ${line}`), ...Warnings]))
  if (Refusals.length > 0) throw new CliError(shownText(Refusals.map(({ Message }) => Message).join("\n")))
}
