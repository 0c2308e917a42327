// Runs and cancels the jobs of a deployed project. The leader starts each run, so that none overlaps with a scheduled
// one.

import * as api from "../../../client/api/index.ts"
import { at } from "../../../client/engine-client.ts"
import { CliError, ifAnswered, interrupted, isTemporary } from "../../../client/errors.ts"
import { outlastingElections, poll, reportLoss } from "../../../client/poll.ts"
import { WaitCauses } from "../../../client/release/wait-causes.ts"
import { linesOf, printStream } from "../../../client/tasks/output.ts"
import type { Service, Task } from "../../../client/types.ts"
import { isOnNode, isTerminal, stateRank } from "../../../core/model/task-state.ts"
import { shellWord } from "../../../core/shell-word.ts"
import type { Cli } from "../../cli.ts"
import { newestFirst, tasksOf } from "./tasks.ts"

/** Runs a job, prints its output, and throws its exit code. Ctrl-C cancels the run. */
export async function runJob(cli: Cli, job: Service, detach = false): Promise<void> {
  const { Name, TaskTemplate } = job.Spec
  const { Run = 0 } = await api.controlJob(cli.engine, job.ID, "run")
  if (detach) return cli.out(`${Name}\n`)

  const over = new AbortController()
  const { signal } = over
  const forget = cli.onInterrupt(() => over.abort())
  try {
    const started = await awaitTask(
      cli,
      job,
      Run,
      signal,
      ({ Status }) => stateRank(Status.State) >= stateRank("running"),
    )
    let isOutputLost = false
    if (started.Status.ContainerStatus?.ContainerID && TaskTemplate.LogDriver?.Name !== "none") {
      const logs = cli.engine.stream(at("tasks", started.ID, "/logs"), {
        query: { follow: 1, stdout: 1, stderr: 1 },
        signal,
      })
      isOutputLost = !(await ifAnswered(
        printStream(cli, logs, TaskTemplate.ContainerSpec?.TTY === true).then(() => true),
      ))
    }

    const { Status } = await awaitTask(cli, job, Run, signal, (task) => isTerminal(task.Status.State))
    const code = Status.State === "failed" ? Status.ContainerStatus?.ExitCode : undefined
    if (code) throw new CliError("", code)
    const { Last } = (await api.inspectService(outlastingElections(cli).engine, job.ID)).Runs ?? {}
    if (Last?.Number === Run ? Last.Result !== "succeeded" : Status.State !== "complete")
      throw new CliError(`job ${Name} did not finish: ${Status.Err ?? "it was stopped"}`)
    if (isOutputLost) throw new CliError(`job ${Name} has succeeded, but some of its output is missing here`)
  } catch (error) {
    if (!signal.aborted) throw error
    if ((await currentRun(cli, job)) === Run) await api.controlJob(cli.engine, job.ID, "cancel")
    throw new CliError("", interrupted)
  } finally {
    forget()
  }
}

const currentRun = async (cli: Cli, { ID }: Service): Promise<number | undefined> =>
  (await api.inspectService(cli.engine, ID)).Runs?.Current?.Number

/**
 * Waits until the run's task passes `isWanted`, or the run is over, and returns the task. Meanwhile it reports what the
 * task waits for.
 */
async function awaitTask(
  cli: Cli,
  job: Service,
  run: number,
  signal: AbortSignal,
  isWanted: (task: Task) => boolean,
): Promise<Task> {
  const { Name } = job.Spec
  let said: string | undefined
  const causes = new WaitCauses(cli, job.ID)
  const look = async (): Promise<Task | undefined> => {
    signal.throwIfAborted()
    const isOver = (await currentRun(cli, job)) !== run
    const task = (await tasksOf(cli, job))
      .filter(({ JobIteration, DesiredState }) => JobIteration?.Index === run && DesiredState !== "remove")
      .sort(newestFirst)[0]
    if (task && (isOver || isWanted(task))) return task
    if (isOver)
      throw new CliError(`the cluster no longer has this run of ${Name}. See 'drydock why ${shellWord(Name)}'`)
    if (task?.Status.Err && task.Status.Err !== said) cli.err(linesOf([`${Name} waits: ${task.Status.Err}`]))
    said = task?.Status.Err
    cli.err(await causes.read(({ Kind }) => Kind === "node"))
    return undefined
  }
  return poll(cli, look, { isLost: isTemporary, onLost: reportLoss(cli) })
}

/** Cancels a job's run. Returns when it no longer keeps the next one from starting. */
export async function cancelJob(cli: Cli, job: Service): Promise<void> {
  const { Run } = await api.controlJob(cli.engine, job.ID, "cancel")
  if (Run === undefined) return cli.err(`${job.Spec.Name} is not running\n`)
  const waiter = outlastingElections(cli)
  await poll(cli, async () => (await currentRun(waiter, job)) !== Run || undefined)

  const isLeft = (await tasksOf(waiter, job)).some(
    ({ JobIteration, Status }) => JobIteration?.Index === Run && isOnNode(Status.State),
  )
  cli.err(
    `${job.Spec.Name} was cancelled${isLeft ? ". Its node is down, so the container may run until that is back" : ""}\n`,
  )
}
