// The tasks of a deployed project, as its containers.

import * as api from "../../../client/api/index.ts"
import { engineNow } from "../../../client/engine-client.ts"
import { CliError, ifAnswered } from "../../../client/errors.ts"
import { stackFilter } from "../../../client/release/namespace.ts"
import { listLiveTasks } from "../../../client/tasks/find-target.ts"
import { linesOf } from "../../../client/tasks/output.ts"
import type { ContainerSummary, Service, Task } from "../../../client/types.ts"
import { labels } from "../../../compose/engine/labels.ts"
import { humanDuration } from "../../../core/go/units.ts"
import { checkKindOfTask } from "../../../core/model/check.ts"
import { isSpared } from "../../../core/model/health.ts"
import { exportHint } from "../../../core/model/job-advice.ts"
import { describeLastRun, describeNextRun } from "../../../core/model/job-runs.ts"
import { hasTriggers } from "../../../core/model/labels/values/triggers.ts"
import { isStopped } from "../../../core/model/lifecycle.ts"
import { isTerminal, isToRun } from "../../../core/model/task-state.ts"
import type { NodeProcesses } from "../../../nodes/protocol/node-processes.ts"
import type { Cli } from "../../cli.ts"
import { type Deployed, keyOf, serviceNamed } from "./find.ts"

export const tasksOf = (cli: Cli, { ID }: Pick<Service, "ID">): Promise<ReadonlyArray<Task>> =>
  api.listTasks(cli.engine, { filters: [["service", ID]] })

export const newestFirst = (a: Task, b: Task): number => Date.parse(b.CreatedAt) - Date.parse(a.CreatedAt)

/** A service's running tasks, sorted by slot. With `index`, only that slot's. Throws CliError if there is none. */
export async function runningTasks(
  cli: Cli,
  deployed: Deployed,
  key: string,
  index: number | undefined,
): Promise<readonly [Task, ...ReadonlyArray<Task>]> {
  const { ID, Spec } = serviceNamed(deployed, key)
  const live = await listLiveTasks(cli.engine, [["service", ID]])
  const [first, ...others] = live
    .filter(({ Slot }) => !index || Slot === index)
    .sort((a, b) => (a.Slot ?? 0) - (b.Slot ?? 0))
  if (first) return [first, ...others]
  throw new CliError(
    `service ${JSON.stringify(key)} is not running${index ? ` container #${index}` : ""}${exportHint(Spec)}`,
  )
}

export interface PlacedContainer extends ContainerSummary {
  /** The host name of the container's node, if it is a task. */
  readonly Node?: string
  readonly NodeID?: string | undefined
  readonly Slot?: number
}

/**
 * The processes of a task. If its node does not respond, the result has one placeholder row, because scripts take the
 * lack of rows for a stopped project.
 */
export async function processesOfTask(cli: Cli, { Id, Node, NodeID = "" }: PlacedContainer): Promise<NodeProcesses> {
  const listed = await ifAnswered(api.listNodeProcesses(cli.engine, NodeID, Id))
  if (listed === undefined)
    cli.err(linesOf([`Warning: ${Node} has not listed the processes of container ${Id.slice(0, 12)}`]))
  return listed ?? { Titles: ["PID"], Processes: [["-"]] }
}

/** One container for each replica. */
export async function deployedContainers(cli: Cli, deployed: Deployed): Promise<ReadonlyArray<PlacedContainer>> {
  const tasks = await api.listTasks(cli.engine, { filters: [stackFilter(deployed.stack)] })
  const hosts = new Map((await api.listNodes(cli.engine)).map(({ ID, Description }) => [ID, Description.Hostname]))

  return deployed.services.flatMap((service) =>
    (hasTriggers(service.Spec) ? [[latestRun(service, tasks)]] : slotsOf(service, tasks)).flatMap(
      (slot): ReadonlyArray<PlacedContainer> => {
        const wanted = isStopped(service.Spec) ? [] : slot.filter(({ DesiredState }) => isToRun(DesiredState))
        const last = slot.find(({ Status }) => Status.ContainerStatus?.ContainerID)
        const task = wanted.find(({ Status }) => Status.State === "running") ?? wanted[0] ?? last ?? slot[0]
        if (task === undefined) return []

        const { Image = "", Command = [], Args = [], Labels } = task.Spec.ContainerSpec ?? {}
        const Node = hosts.get(task.NodeID ?? "") ?? ""
        const state = hasTriggers(service.Spec)
          ? stateOfJob(service, task, engineNow(cli))
          : stateOf(task, last, engineNow(cli))
        const ports = state.State === "running" ? portsOf(service, task) : []
        return [
          {
            Id: task.Status.ContainerStatus?.ContainerID || task.ID,
            Names: [`/${service.Spec.Name}${hasTriggers(service.Spec) ? "" : `.${task.Slot ?? Node}`}`],
            Image,
            ImageID: "",
            Command: [...Command, ...Args].join(" "),
            Created: Math.floor(Date.parse(task.CreatedAt) / 1000),
            Labels: { ...Labels, [labels.project]: deployed.stack, [labels.service]: keyOf(deployed, service) },
            Ports: ports,
            Node,
            NodeID: task.NodeID,
            Slot: task.Slot || 1,
            ...state,
          },
        ]
      },
    ),
  )
}

/** The task of a job's latest run. A job that has never run is listed as a container that was only created. */
function latestRun(job: Service, tasks: ReadonlyArray<Task>): Task {
  const { ID, Version, CreatedAt, UpdatedAt, Spec, JobStatus } = job
  const task = slotsOf(job, tasks)[0]?.find(({ JobIteration }) => JobIteration?.Index === JobStatus?.JobIteration.Index)
  const Status = { Timestamp: CreatedAt, State: "new" } as const
  return (
    task ?? { ID, Version, CreatedAt, UpdatedAt, ServiceID: ID, Spec: Spec.TaskTemplate, Status, DesiredState: "ready" }
  )
}

function stateOfJob(job: Service, task: Task, now: number): Pick<ContainerSummary, "State" | "Status"> {
  const { State, Status } = stateOf(task, undefined, now)
  // A run that was rejected or cut short has no exit code to show it.
  const { Current, Last } = job.Runs ?? {}
  const hasNoCode =
    !Current && Last !== undefined && Last.Result !== "succeeded" && !task.Status.ContainerStatus?.ExitCode
  const shown = hasNoCode ? `Exited (1), ${describeLastRun(job)}` : Status.replace(" (health: starting)", "")
  return { State: hasNoCode ? "exited" : State, Status: `${shown}; ${describeNextRun(job)}` }
}

/** The tasks of each slot, the newest first. */
function slotsOf({ ID, Spec }: Service, tasks: ReadonlyArray<Task>): ReadonlyArray<ReadonlyArray<Task>> {
  const slots = new Map<string | number | undefined, ReadonlyArray<Task>>()
  const own = tasks.filter(({ ServiceID, DesiredState }) => ServiceID === ID && DesiredState !== "remove")
  for (const task of own.sort((a, b) => (a.Slot ?? 0) - (b.Slot ?? 0) || newestFirst(a, b))) {
    const key = Spec.Mode?.Global || Spec.Mode?.GlobalJob ? task.NodeID : task.Slot
    slots.set(key, [...(slots.get(key) ?? []), task])
  }
  return [...slots.values()]
}

/** A task's state as that of a container. `last` is the slot's latest task that had a container. */
function stateOf(
  { Status, Spec }: Task,
  last: Task | undefined,
  now: number,
): Pick<ContainerSummary, "State" | "Status"> {
  const age = humanDuration(now - Date.parse(Status.Timestamp))
  const hasCheck = (Spec.ContainerSpec?.Healthcheck?.Test?.[0] ?? "NONE") !== "NONE"
  if (Status.State === "running" && checkKindOfTask(Spec) === "watching") {
    const health = Status.Check?.IsFailing ? "unhealthy" : "healthy"
    return { State: "running", Status: `Up ${age} (${Status.Check ? health : "health: starting"})` }
  }
  if (isSpared({ Status })) return { State: "running", Status: `Up ${age} (unhealthy)` }
  if (Status.State === "running") return { State: "running", Status: `Up ${age}${hasCheck ? " (healthy)" : ""}` }
  if (Status.State === "starting") return { State: "running", Status: `Up ${age} (health: starting)` }
  if (isTerminal(Status.State))
    return { State: "exited", Status: `Exited (${Status.ContainerStatus?.ExitCode ?? 0}) ${age} ago` }
  if (last === undefined) return { State: "created", Status: Status.Err ?? "Created" }
  return {
    State: "restarting",
    Status: Status.Err ?? `Restarting (${last.Status.ContainerStatus?.ExitCode ?? 0}) ${age} ago`,
  }
}

function portsOf({ Endpoint }: Service, { Status }: Task): NonNullable<ContainerSummary["Ports"]> {
  const routed = (Endpoint?.Ports ?? []).filter(({ PublishMode }) => PublishMode !== "host")
  return [...routed, ...(Status.PortStatus?.Ports ?? [])].map(
    ({ TargetPort = 0, PublishedPort = 0, Protocol = "tcp" }) => ({
      IP: "0.0.0.0",
      PrivatePort: TargetPort,
      PublicPort: PublishedPort,
      Type: Protocol,
    }),
  )
}
