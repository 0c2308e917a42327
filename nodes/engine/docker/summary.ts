import type { PortConfig } from "../../../core/model/endpoint.ts"
import type { ContainerSummary, Health } from "../engine.ts"
import type { ContainerInspect } from "./api-types.ts"

/** Converts Docker's inspection to the engine interface's summary. */
export function summaryOf(container: ContainerInspect): ContainerSummary {
  const { State, Config } = container
  const state = stateOf(State.Status)
  const health = checkedHealth(container)
  const ports = state === "running" ? hostPorts(container) : []
  return {
    containerId: container.Id,
    labels: Config.Labels,
    state,
    ...(state === "exited" && { exitCode: State.ExitCode }),
    ...(state === "running" && { pid: State.Pid }),
    ...(health !== undefined && { health }),
    ...(ports.length > 0 && { ports }),
  }
}

/**
 * A container's health according to its checks. The engine also calls a container unhealthy when it stops or pauses it,
 * and after a pause until the next check.
 */
function checkedHealth({ State }: ContainerInspect): Health | undefined {
  const health = healthOf(State.Health?.Status)
  const hasPassed = State.Health?.FailingStreak === 0
  if (!State.Running) return hasPassed ? undefined : health
  return health === "unhealthy" && (hasPassed || State.Status === "paused") ? "starting" : health
}

/**
 * Converts Docker's status of a container. A paused container still counts as running, and one that is being removed
 * does not.
 */
export function stateOf(status: string): ContainerSummary["state"] {
  if (status === "created") return "created"
  return status === "running" || status === "paused" || status === "restarting" ? "running" : "exited"
}

/** Converts Docker's health status. Undefined where there is no health check ("none"). */
export const healthOf = (status: string | undefined): Health | undefined =>
  status === "starting" || status === "healthy" || status === "unhealthy" ? status : undefined

/** The host ports that a container was given, with one entry for each address family. */
export function hostPorts({ NetworkSettings }: ContainerInspect): ReadonlyArray<PortConfig> {
  return Object.entries(NetworkSettings.Ports ?? {}).flatMap(([key, bindings]): ReadonlyArray<PortConfig> => {
    const [target = "", protocol = ""] = key.split("/")
    if (protocol !== "tcp" && protocol !== "udp" && protocol !== "sctp") return []
    return (bindings ?? []).map(({ HostPort }) => ({
      Protocol: protocol,
      TargetPort: Number(target),
      PublishedPort: Number(HostPort),
      PublishMode: "host",
    }))
  })
}

/** Where the host reaches a container: on one of its bridges, or on the host itself. */
export function addressOf({ NetworkSettings, HostConfig }: ContainerInspect): string | undefined {
  if (HostConfig.NetworkMode === "host") return "127.0.0.1"
  return Object.values(NetworkSettings.Networks).find(({ IPAddress }) => IPAddress !== "")?.IPAddress
}

/** Whether a container has a health check. The engine has merged the image's into these settings. */
export const hasHealthCheck = ({ Healthcheck }: ContainerInspect["Config"]): boolean =>
  (Healthcheck?.Test?.[0] ?? "NONE") !== "NONE"
