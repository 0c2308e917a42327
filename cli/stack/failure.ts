import * as api from "../../client/api/index.ts"
import { CliError } from "../../client/errors.ts"
import type { Task } from "../../client/types.ts"
import { fromRfc3339 } from "../../core/instant.ts"
import { shownLine } from "../../core/shown-text.ts"
import { sentence } from "../../nodes/protocol/history.ts"
import { blamedTask } from "../../scheduler/condition/condition.ts"
import { hasEndedByItself } from "../../scheduler/condition/slot.ts"
import type { Cli } from "../cli.ts"
import { lastLogLines } from "../history/last-lines.ts"
import type { Followed } from "./follow.ts"

/** The task that shows why this release is not well. Failures of older releases are not its fault. */
async function failedTask(cli: Cli, { id, verdict, condition }: Followed): Promise<Task | undefined> {
  if (verdict !== "paused" && verdict !== "rolled back") return condition && blamedTask(condition)
  // The old tasks may be running, so that the condition blames none.
  const { UpdateStatus } = await api.inspectService(cli.engine, id)
  const startedAt = Date.parse(UpdateStatus?.StartedAt ?? "")
  return (await api.listTasks(cli.engine, { filters: [["service", id]] }))
    .filter((task) => hasEndedByItself(task) && !(Date.parse(task.CreatedAt) < startedAt))
    .sort((a, b) => fromRfc3339(b.Status.Timestamp) - fromRfc3339(a.Status.Timestamp))[0]
}

async function lastLines(cli: Cli, task: Task): Promise<ReadonlyArray<string>> {
  const lines = await lastLogLines(cli, task)
  return lines?.length === 0 ? ["(no output)"] : (lines ?? ["(no logs)"])
}

const nameOf = (service: string, task: Task): string => `${service}.${task.Slot ?? task.NodeID ?? task.ID}`

const exitOf = (task: Task): string => {
  const code = task.Status.ContainerStatus?.ExitCode
  return code === undefined || (code === 0 && task.Status.State !== "complete" && task.Status.State !== "failed")
    ? ""
    : `, exit code ${code}`
}

/** The last failure. A wait that ran out without one has a task that is stuck, which `why` names. */
async function causeOf(cli: Cli, { id, verdict, cause }: Followed): Promise<string | undefined> {
  if (cause !== undefined || verdict !== "timed out") return cause
  try {
    const { Statements } = await api.explainState(cli.engine, id)
    const stuck = Statements.find(({ Depth, At }) => Depth === 1 && At === undefined)
    return stuck && sentence(stuck)
  } catch (error) {
    if (error instanceof CliError) return undefined
    throw error
  }
}

/** Explains why a service failed: its failing task with node, exit code and last log lines. */
export async function explain(cli: Cli, followed: Followed): Promise<string> {
  const { name, verdict, condition } = followed
  // A service that waits for another has no failure of its own.
  const [first] = condition?.reasons ?? []
  if (first?.type === "dependency") return `${name}: ${verdict}: ${shownLine(first.message)}\n`
  const reason = (await causeOf(cli, followed)) ?? followed.reason
  const head = `${name}: ${verdict}${reason === undefined ? "" : `: ${shownLine(reason)}`}\n`
  const task = await failedTask(cli, followed)
  if (task === undefined) return head
  const nodes = await api.listNodes(cli.engine)
  const node = nodes.find((listed) => listed.ID === task.NodeID)?.Description?.Hostname ?? task.NodeID
  const where = node === undefined || node === "" ? "" : ` on ${node}`
  const error = task.Status.Err ?? ""
  // Docker calls a task "complete" if it exits with 0 when it is stopped for being unhealthy.
  const wasUnhealthy =
    task.Status.State === "complete" && `${reason} ${followed.reason}`.includes("failed its health check")
  const end = wasUnhealthy ? "stopped because it was unhealthy" : `${task.Status.State}${exitOf(task)}`
  const what = `  task ${nameOf(name, task)}${where}: ${end}${error === "" ? "" : `: ${error}`}\n`
  const lines = task.NodeID === undefined || task.NodeID === "" ? [] : await lastLines(cli, task)
  return head + what + lines.map((line) => `  | ${line}\n`).join("")
}
