// Gets a project working after a failure, as an operator would, so that the next scenario is not blamed for this one.

import { ifAnswered } from "../../../client/errors.ts"
import { seconds } from "../../../core/instant.ts"
import { isCheck } from "../../../core/model/check.ts"
import { descope } from "../../../core/model/stack.ts"
import { awaitRecovery, timeoutOf } from "./recovery.ts"
import { restart, runningOn, type Stage, servicesOf } from "./scenarios.ts"

/** A wrong guess costs this much, apart from the time in which tasks start. */
const guess_ms = seconds(20)

/** Returns what it has restarted, if that has helped. */
export async function repair(stage: Stage, blamed: string | undefined): Promise<string | undefined> {
  const { progress, stack, order } = stage
  const restarts = async (key: string): Promise<boolean> =>
    (await ifAnswered(restart(stage, key, timeoutOf(stage) / 1_000).then(() => true))) ?? false

  let hasStarted = true
  if (blamed !== undefined) {
    progress.say(`Restarting ${blamed}`)
    hasStarted = await restarts(blamed)
    if (hasStarted && (await awaitRecovery(stage, { timeout_ms: guess_ms })) === undefined) return blamed
  }
  // Nothing else would be restarted before it.
  if (!hasStarted && order[0] === blamed) return undefined

  progress.say("Restarting all services")
  const running = await runningOn(stage)
  const jobs = (await servicesOf(stage))
    .filter(({ Spec, JobStatus }) => JobStatus && !isCheck(Spec))
    .map(({ Spec }) => descope(stack, Spec.Name))
  const restartAll = async (keys: ReadonlyArray<string | undefined>): Promise<boolean> => {
    for (const key of order) if (keys.includes(key) && !(await restarts(key))) return false
    return (await awaitRecovery(stage)) === undefined
  }
  if (await restartAll([...running, blamed])) return "all services"
  if (jobs.length === 0) return undefined

  // A database that has lost its files needs its migration. This comes last, since a job may fail on existing data.
  progress.say("Running the jobs again")
  return (await restartAll([...jobs, ...running, blamed])) ? "all services and jobs" : undefined
}
