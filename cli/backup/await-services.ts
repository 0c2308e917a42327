import * as api from "../../client/api/index.ts"
import { isTemporary } from "../../client/errors.ts"
import { limitAfter, poll, reportLoss } from "../../client/poll.ts"
import type { AwaitedTask } from "../../scheduler/data/backups/restore-plan.ts"
import type { Cli } from "../cli.ts"

/** A task that has to run on a node with restored data. */
export interface Expectation extends AwaitedTask {
  /** The nodes that have the data. */
  readonly nodeIds: ReadonlyArray<string | undefined>
}

/** How long a task has to run. A server that cannot read its data usually exits within that time. */
const steady_ms = 5_000

/** Waits until all tasks have run for a while, or the time is over. Returns the services of the others, each with the reason. */
export async function awaitServices(
  cli: Cli,
  expected: ReadonlyArray<Expectation>,
  timeout_ms: number,
): Promise<ReadonlyMap<string, string>> {
  const runningSince = new Map<string, number>()
  const lacking = new Map<string, string>()
  const filters = [
    ["desired-state", "running"],
    ["desired-state", "ready"],
  ] as const

  async function look(): Promise<true | undefined> {
    const tasks = await api.listTasks(cli.engine, { filters })
    for (const { ID, Status } of tasks)
      if (Status.State === "running" && !runningSince.has(ID)) runningSince.set(ID, cli.now())

    lacking.clear()
    for (const { ServiceID, Service, Slot, nodeIds } of expected) {
      const own = tasks.filter((task) => task.ServiceID === ServiceID && (Slot ?? task.Slot) === task.Slot)
      const here = own.filter((task) => nodeIds.includes(task.NodeID))
      const isSteady = here.some(
        ({ ID, Status }) => Status.State === "running" && cli.now() - (runningSince.get(ID) ?? 0) >= steady_ms,
      )
      const { Status } = here[0] ?? own.find((task) => !task.NodeID) ?? {}
      if (!isSteady)
        lacking.set(Service, Status ? Status.Err || `its task is ${Status.State}` : "it has no task on that node")
    }
    return lacking.size === 0 || undefined
  }
  if (expected.length > 0)
    await poll(cli, look, {
      every_ms: 500,
      isLost: isTemporary,
      onLost: reportLoss(cli),
      limit: limitAfter(cli, timeout_ms),
    })
  return lacking
}
