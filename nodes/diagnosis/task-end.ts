import type { Incident } from "../../core/model/history.ts"
import type { Service, ServiceSpec } from "../../core/model/service.ts"
import type { Task } from "../../core/model/task.ts"
import type { TaskSpec } from "../../core/model/task-spec.ts"
import { hideSecrets } from "../../core/redaction/hide.ts"
import { type Reader, specOf } from "../../core/store/reader.ts"
import { endOf, slotName } from "../../scheduler/causes.ts"
import { hasEndedByItself } from "../../scheduler/condition/slot.ts"
import { hadContainer } from "../../scheduler/data/past-tasks.ts"
import { memoryText } from "../../scheduler/explain/details.ts"
import { revisionsOf } from "../../scheduler/orchestrator/revisions.ts"
import { hostOf } from "../../scheduler/volumes/records.ts"
import { describeIncident } from "../manager/history/words.ts"
import type { Problem } from "../protocol/problem.ts"
import { unreachableServers } from "./calls.ts"
import { knownErrorOf } from "./engine-errors.ts"
import { adviceForHealth, healthCheckOf } from "./health-check.ts"
import { secretsIn } from "./log-lines.ts"

/** Why a task has ended. Docker's swarm reports some causes only in its error. */
export function incidentOf(reader: Reader, task: Task): Incident {
  const { StopCause, Status, NodeID = "" } = task
  if (!hasEndedByItself(task) && typeof StopCause === "object") return StopCause
  const end = endOf(task, reader.get("nodes", NodeID))
  if (Status.Failure) return end
  if (Status.Err?.includes("unhealthy container")) return { ...end, Type: "unhealthy" }
  return Status.Err?.startsWith("No such image") ? { ...end, Type: "pull-failed" } : end
}

/** Whether a task has ended as one does that cannot reach a server. 126 and 127 mean that its program cannot be run. */
export const mayLackServer = ({ Type, ExitCode = 0, Gap }: Incident): boolean =>
  Gap === undefined && (Type === "unhealthy" || (Type === "exit" && ExitCode < 126))

/**
 * What happened to a task, as the second half of a cause, and what to change so that it does not happen again.
 * `isOwnLoop` says that the service has crashed repeatedly while all that it needs was up.
 */
export function describeEnd(
  reader: Reader,
  service: Service,
  incident: Incident,
  task: Task | undefined,
  isOwnLoop = false,
): Pick<Problem, "Cause" | "Evidence" | "Advice" | "CrashedTask" | "HealthCheck"> {
  const spec = (task && specOf(reader, task)) ?? service.Spec.TaskTemplate
  // The last line of a program that was killed explains nothing.
  const hasLog =
    task !== undefined &&
    !incident.WasKilled &&
    task.Status.State !== "rejected" &&
    (hadContainer(task) || incident.Type === "exit")
  const isWithheld = hasLog && secretsIn(reader, spec) === undefined
  const { Cause, Evidence } = causeOf(incident, spec)
  const wasStopped = incident.Type === "exit" && incident.ExitCode === 0 && task?.Status.WasStopped
  const wasUnhealthy = incident.Type === "unhealthy"
  let advice = wasUnhealthy
    ? adviceForHealth(reader, service, spec, task)
    : adviceFor(incident, spec, service.Spec, isOwnLoop)
  if (wasStopped) advice = "it was stopped through the engine, as by 'docker stop', so deploy again to start it"
  const apart = mayLackServer(incident) && !wasStopped ? unreachableServers(reader, service, spec) : []
  if (apart[0]) advice = adviceForNetwork(reader, service, apart[0], advice)

  return {
    Cause,
    Evidence: [
      ...Evidence,
      ...apart.map(({ Spec }) => `it names ${Spec.Name} as a host, but they share no network`),
      ...(isWithheld ? [`its log may contain secrets, and is not quoted: read that of task ${task.ID}`] : []),
      ...(task ? [describeTask(reader, service, task, incident)] : []),
    ],
    ...(hasLog && !isWithheld && { CrashedTask: task.ID }),
    ...(wasUnhealthy && healthCheckOf(reader, spec)),
    Advice: incident.Gap ? "try it on a real engine, where it may well work" : advice,
  }
}

/**
 * The advice for a client that cannot reach a server. Services often share a file of variables, and name hosts that they
 * never call. So the network is certain to be the cause only if the two have shared one before.
 */
function adviceForNetwork(reader: Reader, client: Service, server: Service, otherwise: string): string {
  const networksOf = ({ ID, Spec }: Service): ReadonlyArray<string | undefined> =>
    [Spec, ...revisionsOf(reader, ID).map((revision) => revision.Spec)].flatMap(
      ({ TaskTemplate }) => TaskTemplate.Networks?.map(({ Target }) => Target) ?? [],
    )
  const ofServer = networksOf(server)
  const { Name } = server.Spec
  if (networksOf(client).some((network) => ofServer.includes(network))) return `put it and ${Name} on one network again`
  return `if it needs ${Name}, put both on one network. Otherwise ${otherwise}`
}

function causeOf(incident: Incident, { Resources, ContainerSpec }: TaskSpec): Pick<Problem, "Cause" | "Evidence"> {
  const { Type, Node = "its node", Detail = "" } = incident
  const limit = Resources?.Limits?.MemoryBytes
  if (Type === "out-of-memory" && limit)
    return { Cause: `${describeIncident(incident)}, at its limit of ${memoryText(limit)}`, Evidence: [] }
  if (Type === "pull-failed") {
    const image = ContainerSpec?.Image?.replace(/(?<=:[^/@]+)@sha256:\w+$/, "")
    return { Cause: `${Node} could not pull the image ${image}`, Evidence: Detail ? [Detail] : [] }
  }
  return {
    Cause: describeIncident(Type === "error" && Detail ? { ...incident, Detail: pointOf(Detail) } : incident),
    Evidence: [],
  }
}

/** The gist of an engine's error. The engine names each of its layers before it gets to the point. */
export const pointOf = (error: string): string =>
  /^.*(?:container process|container init|on endpoint \S+ \(\w+\)): (.+)/.exec(error)?.[1] ?? error

/** Describes a task as `docker service ps` shows it. */
function describeTask(reader: Reader, { Spec }: Service, task: Task, { Type }: Incident): string {
  const { State, Err, ContainerStatus } = task.Status
  const subject = `task ${slotName(reader, Spec.Name, task)}${task.NodeID ? ` on ${hostOf(reader, task.NodeID)}` : ""}`
  // Docker calls a task "complete" if it exits with 0 when it is stopped for being unhealthy.
  if (State === "complete" && Type === "unhealthy") return `${subject}: stopped because it was unhealthy`
  const code = ContainerStatus?.ExitCode ? `, exit code ${ContainerStatus.ExitCode}` : ""
  return `${subject}: ${State}${code}${Err ? `: ${hideSecrets(Err)}` : ""}`
}

/** The exit codes after SIGKILL and SIGTERM. */
export const signalCodes: ReadonlyArray<number | undefined> = [137, 143]

function adviceFor(
  { Type, Node = "its node", ExitCode, Detail = "" }: Incident,
  { Resources }: TaskSpec,
  service: ServiceSpec,
  isOwnLoop: boolean,
): string {
  const known = knownErrorOf(Detail)?.advice(Node, service)
  switch (Type) {
    case "pull-failed":
      return known ?? "correct the image's name and tag. If they are right, push it"
    case "error":
      return known ?? "correct the setting that the engine's error names"
    case "out-of-memory":
      return Resources?.Limits?.MemoryBytes
        ? "raise deploy.resources.limits.memory"
        : `free memory on ${Node}. Then set deploy.resources.reservations.memory`
    case "exit":
      if (ExitCode === 0)
        return "keep the program in the foreground. If it is meant to finish, set restart_policy.condition to on-failure"
      if (ExitCode === 126 || ExitCode === 127)
        return "correct command or entrypoint: it calls a program that cannot be run"
      if (signalCodes.includes(ExitCode)) return `find what has killed it on ${Node}: the swarm has not`
      return isOwnLoop
        ? "correct the command, environment or image, as its log suggests"
        : "look for the cause in its log"
    default:
      return `make ${Node} available again. Then redeploy the service`
  }
}
