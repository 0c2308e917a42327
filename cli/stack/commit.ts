import * as api from "../../client/api/index.ts"
import { CliError, ConnectionError, ResponseError } from "../../client/errors.ts"
import type { Deployed } from "../../nodes/protocol/release.ts"
import type { Cli } from "../cli.ts"
import { type Deadline, silence_ms_max } from "./deadline.ts"
import { exitCodes } from "./exit-codes.ts"
import { checkPlan, linesOf, stepLines } from "./output.ts"

/** Docker and earlier releases do not know the route. A cluster that is being upgraded answers 501. */
export const lacksReleases = (error: unknown): error is ResponseError =>
  error instanceof ResponseError && (error.status === 404 || error.status === 501)

/** The number of a stack's last release; 0 if it has none, and undefined if the cluster keeps none. */
export async function lastRelease(cli: Cli, stack: string): Promise<number | undefined> {
  try {
    return (await api.listReleases(cli.engine, stack)).Releases.at(-1)?.Number ?? 0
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
  const { cli } = deadline
  for (const start = cli.now(); ; await cli.sleep(retry_ms)) {
    try {
      return await send()
    } catch (error) {
      if (!isUncertain(error) || deadline.isOver || cli.now() - start >= silence_ms_max) throw error
    }
  }
}

/** Sends a release until a manager answers, and prints its steps. Managers recognise one that they have committed. */
export async function commit(
  deadline: Deadline,
  stack: string,
  send: () => Promise<Deployed>,
  printsSteps = true,
): Promise<Deployed> {
  const { cli } = deadline
  deadline.checkInterrupt()
  let firstFailure: number | undefined
  let deployed: Deployed | undefined
  while (deployed === undefined) {
    try {
      deployed = await sendAfterMigrations(deadline, send)
    } catch (error) {
      // A later error says nothing about an earlier attempt.
      if (!(error instanceof CliError) || (firstFailure === undefined && !isUncertain(error))) throw error
      firstFailure ??= cli.now()
      await cli.sleep(retry_ms)
      if (!deadline.isOver && cli.now() - firstFailure < silence_ms_max) continue
      const advice = `It is not known whether the release was committed. To find out: drydock stack history ${stack}`
      throw new CliError(`${error.message}\n${advice}`, exitCodes.unknown)
    }
  }
  checkPlan(cli, deployed)
  if (printsSteps) cli.out(linesOf(deployed.Steps.flatMap(stepLines)))
  return deployed
}

/** Managers refuse a release that removes a service for as long as a migration runs. */
async function sendAfterMigrations(deadline: Deadline, send: () => Promise<Deployed>): Promise<Deployed> {
  const { cli } = deadline
  for (let attempt = 1; ; attempt++) {
    const deployed = await send()
    const [refusal] = deployed.Refusals
    if (refusal?.WaitsFor === undefined) return deployed

    if (attempt === 1) cli.err(linesOf([`Waiting: ${refusal.Message}`]))
    await cli.sleep(retry_ms)
    if (deadline.isOver) return deployed
  }
}
