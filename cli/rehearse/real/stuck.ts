// Sets aside what no restart repairs, so that it hides neither lost data nor the failures of later scenarios.

import { noteUsualErrors } from "./evidence.ts"
import { awaitRecovery, unwellServices } from "./recovery.ts"
import { guess_ms } from "./repair.ts"
import type { RealScenario, Stage } from "./scenarios.ts"

export interface Unrepaired {
  /** The checks that have not been set aside. */
  readonly checks: ReadonlyArray<string>
  /** The services that do not run as they should now, and the checks that have just failed. */
  look(): Promise<{ readonly services: ReadonlyArray<string>; readonly checks: ReadonlyArray<string> }>
  /** Whether all other services run, and all other checks keep passing. */
  worksWithout(names: ReadonlyArray<string>): Promise<boolean>
}

/**
 * Returns the services and checks that have to be set aside for the rest of the project to work. Undefined if the rest
 * does not work, or if no check would be left.
 */
export async function findStuck(project: Unrepaired): Promise<ReadonlyArray<string> | undefined> {
  // A check may fail only because the repair has just restarted what it uses, so the first try keeps all of them.
  for (const givesUpChecks of [false, true]) {
    const { services, checks } = await project.look()
    const names = [...new Set([...services, ...(givesUpChecks ? checks : [])])]
    if (names.length === 0 && !givesUpChecks) continue
    if (project.checks.every((name) => names.includes(name))) return undefined
    if (!(await project.worksWithout(names))) continue

    // Look again, because some of the services may only have been starting.
    const later = await project.look()
    return names.filter((name) => later.services.includes(name) || later.checks.includes(name))
  }
  return undefined
}

/** Finds the services and checks that are stuck, adds them to `stage.stuck`, and returns them. */
export async function setAsideStuck(stage: Stage): Promise<ReadonlyArray<string> | undefined> {
  const { checks, cli } = stage
  const begun = cli.now()
  const found = await findStuck({
    checks: checks.map(({ name }) => name),
    look: async () => ({
      services: await unwellServices(stage),
      checks: checks.flatMap(({ name, isPassing }) => (isPassing ? [] : name)),
    }),
    async worksWithout(names) {
      const rest = {
        ...stage,
        stuck: new Set([...stage.stuck, ...names]),
        checks: checks.filter(({ name }) => !names.includes(name)),
      }
      return (await awaitRecovery(rest, { timeout_ms: guess_ms })) === undefined
    },
  })
  for (const name of found ?? []) stage.stuck.add(name)
  if (found?.length) await noteUsualErrors(stage, begun)
  return found
}

/** The stuck services that a scenario needs. `affected` are the services whose tasks it ends. */
export function neededBy(
  { service, node, waitsForTasks }: RealScenario,
  affected: ReadonlyArray<string>,
  { stuck, dependenciesOf }: Pick<Stage, "stuck" | "dependenciesOf">,
): ReadonlyArray<string> {
  const isRelease = waitsForTasks && service === undefined && node === undefined
  const needed = [...affected.flatMap(dependenciesOf), ...(waitsForTasks ? affected : [])]
  return [...stuck].filter((name) => isRelease || needed.includes(name))
}
