import type { Operation } from "../../compose/engine/operation.ts"
import type { InspectedContainer } from "../api/index.ts"
import type { Caller } from "../caller.ts"
import { CliError, ServiceError } from "../errors.ts"
import { poll } from "../poll.ts"
import type { OpenProject } from "./open.ts"
import type { ProgressLine } from "./progress.ts"
import { warn } from "./report.ts"
import { inspectContainer, nameOf, projectContainers } from "./state.ts"

type Wait = Extract<Operation, { readonly op: "wait" }>

export interface Deadline {
  /** When the wait ends, by the command's clock. */
  readonly at: number
  readonly seconds: number
}

/** The deadline of `--wait-timeout`, counted from now. 0 means none. */
export const deadlineIn = (caller: Caller, seconds: number | undefined): Deadline | undefined =>
  seconds !== undefined && seconds > 0 ? { at: caller.now() + seconds * 1000, seconds } : undefined

/**
 * The delay before the first check for readiness, so that a container that exits at once is not taken for ready. Docker
 * compose does not check earlier either.
 */
const first_ms = 500

/**
 * Waits until a service's containers meet a condition, or the signal aborts. Throws CliError once the deadline has
 * passed, or if they never will and the wait is required.
 */
export async function waitFor(
  caller: Caller,
  { project, progress }: OpenProject,
  wait: Wait,
  { signal, deadline }: { readonly signal?: AbortSignal; readonly deadline?: Deadline | undefined },
): Promise<undefined> {
  const { service, condition, required } = wait
  const containers = await projectContainers(caller, project.name, [service])
  const say = (status: string, end?: ProgressLine["end"]): undefined => {
    for (const one of containers) progress.tell({ id: `Container ${nameOf(one)}`, status, ...(end && { end }) })
  }
  if (containers.length === 0 && required)
    throw new ServiceError(service, `${project.name} is missing dependency ${service}`, false)
  say("Waiting")
  if (condition === "ready") await caller.sleep(first_ms)
  const look = async (): Promise<ServiceError | "met" | "aborted" | undefined> => {
    const verdicts = await Promise.all(
      containers.map(async ({ Id }) => verdictOf(await inspectContainer(caller, Id), wait)),
    )
    if (verdicts.every((verdict) => verdict === true)) return "met"
    if (signal?.aborted) return "aborted"
    const failed = verdicts.find((verdict) => typeof verdict !== "boolean")
    if (!failed && deadline && caller.now() > deadline.at)
      throw new CliError(`application not healthy after ${deadline.seconds}s`)
    return failed
  }
  // As with docker compose, an engine that does not answer ends the command.
  const error = await poll(caller, look, { silence_ms: 0 })
  if (error === "aborted") return
  if (error === "met") return say(condition === "completed" ? "Exited" : "Healthy", "done")

  const { message: failure, programFails } = error
  if (required) {
    if (condition !== "ready") say(condition === "healthy" ? "Error" : failure, "failed")
    throw condition === "healthy"
      ? new ServiceError(service, `dependency failed to start: ${failure}`, programFails)
      : error
  }
  const what =
    condition === "healthy"
      ? `dependency "${service}" failed to start: ${failure}`
      : failure.replace("service", "dependency")
  warn(caller, [`optional ${what}`])
  return say(`Skipped: optional ${what}`, "warned")
}

/** Whether a container meets a condition, or why it never will. */
function verdictOf({ Name, State, Config }: InspectedContainer, { service, condition }: Wait): boolean | ServiceError {
  const { Status, ExitCode, Health } = State
  const failed = (message: string): ServiceError => new ServiceError(service, message, true)
  if (condition === "completed")
    return (
      Status === "exited" &&
      (ExitCode === 0 || failed(`service "${service}" didn't complete successfully: exit ${ExitCode}`))
    )
  const container = `container ${Name.replace(/^\//, "")}`
  if (Status === "exited") return failed(`${container} exited (${ExitCode})`)
  const [test = "NONE"] = Config.Healthcheck?.Test ?? []
  if (condition === "ready" && test === "NONE") return Status === "running"
  if (Health === undefined) return new ServiceError(service, `${container} has no healthcheck configured`, false)
  return Health.Status === "unhealthy" ? failed(`${container} is unhealthy`) : Health.Status === "healthy"
}
