import * as api from "../../../client/api/index.ts"
import { CliError, interrupted, isTemporary } from "../../../client/errors.ts"
import { limitAfter, poll } from "../../../client/poll.ts"
import { linesOf } from "../../../client/tasks/output.ts"
import type { Node, Task } from "../../../client/types.ts"
import { volumesIfKnown } from "../../../client/volumes.ts"
import type { Millis } from "../../../core/instant.ts"
import type { Cli } from "../../cli.ts"
import { DrainProgress, type Observation, type Progress } from "./progress.ts"

const poll_ms = 500

const tasksOn = (cli: Cli, node: Node): Promise<ReadonlyArray<Task>> =>
  api.listTasks(cli.engine, { filters: [["node", node.ID]] })

/**
 * Lists the tasks of these services. A filter that names a removed service is an error, so the services are looked up
 * first.
 */
async function tasksOf(cli: Cli, serviceIds: ReadonlyArray<string>): Promise<ReadonlyArray<Task>> {
  const wanted = new Set(serviceIds)
  const services = wanted.size === 0 ? [] : (await api.listServices(cli.engine)).filter(({ ID }) => wanted.has(ID))
  const tasks: Array<Task> = []
  // The services are queried in groups, to keep the URLs short.
  for (let i = 0; i < services.length; i += 100) {
    const filters = services.slice(i, i + 100).map(({ ID }) => ["service", ID] as const)
    tasks.push(...(await api.listTasks(cli.engine, { filters })))
  }
  return tasks
}

/** Notes what runs on the node. Call it before the node is drained. */
export async function beforeDrain(cli: Cli, node: Node): Promise<DrainProgress> {
  const serviceIds = (await tasksOn(cli, node)).map(({ ServiceID }) => ServiceID)
  return new DrainProgress(node, await api.listServices(cli.engine), await tasksOf(cli, serviceIds), cli.now())
}

async function observe(cli: Cli, node: Node, serviceIds: ReadonlyArray<string>): Promise<Observation> {
  // Read the volumes before the tasks, so that a finished move already has its task at the new home.
  const volumes = (await volumesIfKnown(cli))?.Volumes ?? []
  const nodes = await api.listNodes(cli.engine)
  const here = nodes.some(({ ID }) => ID === node.ID) ? await tasksOn(cli, node) : []
  const tasks = new Map([...here, ...(await tasksOf(cli, serviceIds))].map((task) => [task.ID, task]))
  return { now: cli.now(), nodes, tasks: [...tasks.values()], volumes }
}

/** Prints the drain's progress until it has an outcome, or for `timeout_ms`. Stopping to wait does not stop the drain. */
export async function followDrain(cli: Cli, node: Node, drain: DrainProgress, timeout_ms: Millis): Promise<Progress> {
  let isInterrupted = false
  const stop = cli.onInterrupt(() => {
    isInterrupted = true
  })
  let last: Progress = { news: [], open: [] }
  const look = async (): Promise<Progress | undefined> => {
    if (isInterrupted) throw new CliError("The drain continues. Run the command again to follow it.", interrupted)
    try {
      last = drain.see(await observe(cli, node, drain.serviceIds))
    } catch (error) {
      // The command waits for a manager until its timeout.
      if (!isTemporary(error)) throw error
      const problem = `the state of the drain is unknown: ${error.message}`
      last = { news: last.open[0] === problem ? [] : [problem], open: [problem] }
    }
    cli.out(linesOf(last.news))
    return last.outcome === undefined ? undefined : last
  }
  return (await poll(cli, look, { every_ms: poll_ms, limit: limitAfter(cli, timeout_ms) }).finally(stop)) ?? last
}
