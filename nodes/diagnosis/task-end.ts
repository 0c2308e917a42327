import type { Incident } from "../../core/model/history.ts"
import type { Service } from "../../core/model/service.ts"
import type { Task } from "../../core/model/task.ts"
import type { TaskSpec } from "../../core/model/task-spec.ts"
import { maskSecrets } from "../../core/redaction/mask.ts"
import { type Reader, specOf } from "../../core/store/reader.ts"
import { endOf, slotName } from "../../scheduler/causes.ts"
import { hasEndedByItself } from "../../scheduler/condition/slot.ts"
import { hadContainer } from "../../scheduler/data/whereabouts.ts"
import { memoryText } from "../../scheduler/explain/details.ts"
import { hostOf } from "../../scheduler/volumes/records.ts"
import { describeIncident } from "../manager/history/words.ts"
import type { Problem } from "../protocol/problem.ts"
import { secretsIn } from "./log-lines.ts"

/** Why a task has ended. Docker's swarm says some things only in its error. */
export function incidentOf(reader: Reader, task: Task): Incident {
  const { StopCause, Status, NodeID = "" } = task
  if (!hasEndedByItself(task) && typeof StopCause === "object") return StopCause
  const end = endOf(task, reader.get("nodes", NodeID))
  if (Status.Failure) return end
  if (Status.Err?.includes("unhealthy container")) return { ...end, Type: "unhealthy" }
  return Status.Err?.startsWith("No such image") ? { ...end, Type: "pull-failed" } : end
}

/** What happened to a task, as the second half of a cause, and what to change so that it does not happen again. */
export function describeEnd(
  reader: Reader,
  service: Service,
  incident: Incident,
  task: Task | undefined,
): Pick<Problem, "Cause" | "Evidence" | "Advice" | "CrashedTask"> {
  const spec = (task && specOf(reader, task)) ?? service.Spec.TaskTemplate
  const hasLog =
    task !== undefined && task.Status.State !== "rejected" && (hadContainer(task) || incident.Type === "exit")
  const isWithheld = hasLog && secretsIn(reader, spec) === undefined
  const { Cause, Evidence } = causeOf(incident, spec)

  return {
    Cause,
    Evidence: [
      ...Evidence,
      ...(isWithheld ? [`its log may contain secrets, and is not quoted: read that of task ${task.ID}`] : []),
      ...(task ? [describeTask(reader, service, task, incident)] : []),
    ],
    ...(hasLog && !isWithheld && { CrashedTask: task.ID }),
    Advice: incident.Gap ? "try it on a real engine, where it may well work" : adviceFor(incident, spec),
  }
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
  // The engine names each of its layers before it gets to the point.
  const [, point] = /^.*(?:container process|container init|on endpoint \S+ \(\w+\)): (.+)/.exec(Detail) ?? []
  return {
    Cause: describeIncident(Type === "error" && point ? { ...incident, Detail: point } : incident),
    Evidence: [],
  }
}

/** As `docker service ps` has it. */
function describeTask(reader: Reader, { Spec }: Service, task: Task, { Type }: Incident): string {
  const { State, Err, ContainerStatus } = task.Status
  const subject = `task ${slotName(reader, Spec.Name, task)}${task.NodeID ? ` on ${hostOf(reader, task.NodeID)}` : ""}`
  // Docker calls a task "complete" if it exits with 0 when it is stopped for being unhealthy.
  if (State === "complete" && Type === "unhealthy") return `${subject}: stopped because it was unhealthy`
  const code = ContainerStatus?.ExitCode ? `, exit code ${ContainerStatus.ExitCode}` : ""
  return `${subject}: ${State}${code}${Err ? `: ${maskSecrets(Err)}` : ""}`
}

/** Errors of Docker and of registries. They choose the advice, but no part of them goes into it. */
const knownErrors: ReadonlyArray<readonly [RegExp, (host: string) => string]> = [
  [/no space left/i, (host) => `free space in Docker's folder on ${host}: delete old images or logs, but no volumes`],
  [
    /source path does not exist/,
    (host) => `create that path on ${host}, correct it under volumes, or constrain the service to a node that has it`,
  ],
  [
    /port is already allocated|address already in use/,
    (host) => `stop what holds that port on ${host} (ss -lntup names it), or publish another`,
  ],
  [/no matching manifest|exec format error/, () => "build the image for the platform of your nodes"],
  [
    /exec: |executable file not found/,
    () => "correct command or entrypoint: the image must have that program, and it must be executable",
  ],
  [/unable to find (user|group)/, () => "set user to a name that the image has, or to a number"],
  [
    /failed to mount|error while mounting/,
    (host) => `check the volume's driver_opts, and that ${host} reaches its server`,
  ],
  [
    /toomanyrequests/,
    () => "log in to the registry and deploy with --with-registry-auth, or wait until its rate limit ends",
  ],
  [
    /access denied|unauthorized|no basic auth/,
    () => "check the image's name. If it is private, log in and deploy with --with-registry-auth",
  ],
  [/addresses may be exhausted/, () => "run fewer tasks on its networks, or create them again with larger subnets"],
  [/x509: /, (host) => `make Docker on ${host} trust the registry's certificate`],
  [/dial tcp|Client\.Timeout|no such host/, (host) => `check that this server is up, and that ${host} can reach it`],
]

function adviceFor({ Type, Node = "its node", ExitCode, Detail = "" }: Incident, { Resources }: TaskSpec): string {
  const known = knownErrors.find(([pattern]) => pattern.test(Detail))?.[1](Node)
  switch (Type) {
    case "pull-failed":
      return known ?? "correct the image's name and tag, or push it"
    case "error":
      return known ?? "correct the setting that the engine's error names"
    case "unhealthy":
      return "make healthcheck.test pass. If the program starts slowly, raise healthcheck.start_period"
    case "out-of-memory":
      return Resources?.Limits?.MemoryBytes
        ? "raise deploy.resources.limits.memory, or make the program use less"
        : `free memory on ${Node}, and set deploy.resources.reservations.memory`
    case "exit":
      if (ExitCode === 0)
        return "keep the program in the foreground. If it is meant to finish, set restart_policy.condition to on-failure"
      if (ExitCode === 126 || ExitCode === 127)
        return "correct command or entrypoint: it calls a program that cannot be run"
      return "correct the command, environment or image, as its log suggests"
    default:
      return `make ${Node} available again, and then redeploy the service`
  }
}
