// Gets a project working after a failure, as an operator would, so that the next scenario is not blamed for this one.

import { ifAnswered } from "../../../client/errors.ts"
import { joined } from "../../../core/counted.ts"
import { type Millis, seconds } from "../../../core/instant.ts"
import { rulesOf } from "../../../core/model/service-kind.ts"
import { descope } from "../../../core/model/stack.ts"
import { awaitRecovery, timeoutOf } from "./recovery.ts"
import { restart, runningOn, type Stage, servicesOf } from "./scenarios.ts"

/** How long to wait for recovery after a restart that may not be the right one. Time in which tasks start is added. */
export const guess_ms = seconds(20)

export interface Repairable {
  /** All services, each before those that depend on it. */
  readonly order: ReadonlyArray<string>
  readonly running: ReadonlyArray<string>
  readonly jobs: ReadonlyArray<string>
  dependenciesOf(key: string): ReadonlyArray<string>
  /** Restarts a service, and returns whether it has started. */
  restarts(key: string): Promise<boolean>
  recovers(timeout_ms?: Millis): Promise<boolean>
  /** Whether the checks pass, whatever the state of the services. */
  checksPass(): Promise<boolean>
}

/** Restarts services until the project works. Returns what it has restarted, if that has helped. */
export async function repair(stage: Stage, blamed: string | undefined): Promise<string | undefined> {
  const project: Repairable = {
    order: stage.order.filter((key) => !stage.stuck.has(key)),
    running: await runningOn(stage),
    jobs: (await servicesOf(stage))
      .filter(({ Spec }) => rulesOf(Spec).awaited === "completion")
      .map(({ Spec }) => descope(stage.stack, Spec.Name)),
    dependenciesOf: stage.dependenciesOf,
    async restarts(key) {
      stage.progress.say(`Restarting ${key}`)
      return (await ifAnswered(restart(stage, key, timeoutOf(stage) / 1_000).then(() => true))) ?? false
    },
    recovers: async (timeout_ms = timeoutOf(stage)) => (await awaitRecovery(stage, { timeout_ms })) === undefined,
    checksPass: async () =>
      (await awaitRecovery({ ...stage, stuck: new Set(stage.order) }, { timeout_ms: guess_ms })) === undefined,
  }
  return restartUntilWell(project, blamed)
}

export async function restartUntilWell(project: Repairable, blamed: string | undefined): Promise<string | undefined> {
  const { order, running, jobs, restarts, recovers } = project
  const services = order.filter((key) => key === blamed || running.includes(key))
  if (blamed !== undefined) {
    const hasStarted = await restarts(blamed)
    if (hasStarted && (await recovers(guess_ms))) return blamed
    // If the blamed service is first in the order, no earlier restart could help it to start.
    if (!hasStarted && order[0] === blamed) {
      await restartBeside(project, blamed, services.slice(1))
      return undefined
    }
  }

  // Stop as soon as the project works, because the next restart may be the one that breaks it.
  for (const [index, key] of services.entries()) {
    if (!(await restarts(key))) {
      await restartBeside(project, key, services.slice(index + 1))
      break
    }
    if (await recovers(key === services.at(-1) ? undefined : guess_ms))
      return joined([...new Set([blamed ?? [], services.slice(0, index + 1)].flat())], "and")
  }
  if (jobs.length === 0) return undefined

  // A database that has lost its files needs its migration. This comes last, since a job may fail on existing data.
  for (const key of order) if ([...jobs, ...services].includes(key) && !(await restarts(key))) return undefined
  return (await recovers()) ? "all services and jobs" : undefined
}

/**
 * Restarts the services that do not depend on one that fails to start. A check may be failing because of one of them,
 * and would otherwise be set aside as stuck along with that service.
 */
async function restartBeside(
  { dependenciesOf, restarts, checksPass }: Repairable,
  unstarted: string,
  rest: ReadonlyArray<string>,
): Promise<void> {
  const down = new Set([unstarted])
  for (const key of rest) {
    if (dependenciesOf(key).some((dependency) => down.has(dependency))) down.add(key)
    else if (await checksPass()) return
    else if (!(await restarts(key))) down.add(key)
  }
}
