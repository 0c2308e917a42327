import * as Result from "effect/Result"
import { splitWords } from "../../core/go/words.ts"
import type {
  ContainerSpec,
  Limits,
  Placement,
  Reservations,
  ResourceRequirements,
  TaskSpec,
} from "../../core/model/index.ts"
import {
  bool,
  bytes,
  cpus,
  duration,
  type Flag,
  type FlagValues,
  float,
  int,
  list,
  one,
  text,
  uint,
} from "../args/flag.ts"

/** Creates options that set a field of the task template, in the part of type T at this path. */
const fieldOf =
  <T>(...path: ReadonlyArray<string>) =>
  <K extends keyof T & string, A extends T[K]>(
    name: K,
    flag: Flag<A>,
  ): Flag<A> & { readonly field: ReadonlyArray<string> } => ({ ...flag, field: [...path, name] })

const container = fieldOf<ContainerSpec>("ContainerSpec")
const resources = fieldOf<ResourceRequirements>("Resources")
const limit = fieldOf<Limits>("Resources", "Limits")
const reservation = fieldOf<Reservations>("Resources", "Reservations")
const placement = fieldOf<Placement>("Placement")

const orUnlimited = (size: Flag<number | undefined>): Flag<number | undefined> => ({
  ...size,
  set: (given, previous) => (given === "-1" ? Result.succeed(-1) : size.set(given, previous)),
})

const times = "(ns|us|ms|s|m|h)"

/**
 * Options that `service create` and `service update` share. Durations are in nanoseconds, sizes in bytes, CPUs in
 * billionths.
 */
export const serviceFlags = {
  "cap-add": list("Add Linux capabilities"),
  "cap-drop": list("Drop Linux capabilities"),
  detach: bool("Exit immediately instead of waiting for the service to converge", { short: "d" }),
  "endpoint-mode": text("Endpoint mode (vip or dnsrr) (default vip)"),
  entrypoint: one("command", "Overwrite the default ENTRYPOINT of the image", splitWords),
  "health-cmd": text("Command to run to check health"),
  "health-interval": duration("Time between running the check (ms|s|m|h)"),
  "health-retries": int("Consecutive failures needed to report unhealthy"),
  "health-start-interval": duration("Time between running the check during the start period (ms|s|m|h)"),
  "health-start-period": duration(
    "Start period for the container to initialize before counting retries towards unstable (ms|s|m|h)",
  ),
  "health-timeout": duration("Maximum time to allow one check to run (ms|s|m|h)"),
  hostname: container("Hostname", text("Container hostname")),
  init: container("Init", bool("Use an init inside each service container to forward signals and reap processes")),
  isolation: container("Isolation", text("Service container isolation mode")),
  "limit-cpu": limit("NanoCPUs", cpus("Limit CPUs")),
  "limit-memory": limit("MemoryBytes", bytes("Limit Memory")),
  "limit-pids": limit("Pids", int("Limit maximum number of processes (default 0 = unlimited)")),
  "log-driver": text("Logging driver for service"),
  "log-opt": list("Logging driver options"),
  "max-concurrent": uint("Number of job tasks to run concurrently (default equal to --replicas)"),
  "memory-swap": resources("SwapBytes", orUnlimited(bytes("Swap Bytes (-1 for unlimited)"))),
  "memory-swappiness": resources("MemorySwappiness", int("Tune memory swappiness (0-100), -1 to reset to default")),
  "no-healthcheck": bool("Disable any container-specified HEALTHCHECK"),
  "no-resolve-image": bool("Do not query the registry to resolve image digest and supported platforms"),
  "oom-score-adj": container("OomScoreAdj", int("Tune host's OOM preferences (-1000 to 1000)")),
  quiet: bool("Suppress progress output", { short: "q" }),
  "read-only": container("ReadOnly", bool("Mount the container's root filesystem as read only")),
  replicas: uint("Number of tasks"),
  "replicas-max-per-node": placement("MaxReplicas", uint("Maximum number of tasks per node (default 0 = unlimited)")),
  "reserve-cpu": reservation("NanoCPUs", cpus("Reserve CPUs")),
  "reserve-memory": reservation("MemoryBytes", bytes("Reserve Memory")),
  "restart-condition": text('Restart when condition is met ("none", "on-failure", "any") (default "any")'),
  "restart-delay": duration(`Delay between restart attempts ${times} (default 5s)`),
  "restart-max-attempts": uint("Maximum number of restarts before giving up"),
  "restart-window": duration(`Window used to evaluate the restart policy ${times}`),
  "rollback-delay": duration(`Delay between task rollbacks ${times} (default 0s)`),
  "rollback-failure-action": text('Action on rollback failure ("pause", "continue") (default "pause")'),
  "rollback-max-failure-ratio": float("Failure rate to tolerate during a rollback (default 0)"),
  "rollback-monitor": duration(`Duration after each task rollback to monitor for failure ${times} (default 5s)`),
  "rollback-order": text('Rollback order ("start-first", "stop-first") (default "stop-first")'),
  "rollback-parallelism": uint(
    "Maximum number of tasks rolled back simultaneously (0 to roll back all at once) (default 1)",
  ),
  "stop-grace-period": container(
    "StopGracePeriod",
    duration(`Time to wait before force killing a container ${times} (default 10s)`),
  ),
  "stop-signal": container("StopSignal", text("Signal to stop the container")),
  tty: container("TTY", bool("Allocate a pseudo-TTY", { short: "t" })),
  "update-delay": duration(`Delay between updates ${times} (default 0s)`),
  "update-failure-action": text('Action on update failure ("pause", "continue", "rollback") (default "pause")'),
  "update-max-failure-ratio": float("Failure rate to tolerate during an update (default 0)"),
  "update-monitor": duration(`Duration after each task update to monitor for failure ${times} (default 5s)`),
  "update-order": text('Update order ("start-first", "stop-first") (default "stop-first")'),
  "update-parallelism": uint("Maximum number of tasks updated simultaneously (0 to update all at once) (default 1)"),
  user: container("User", text("Username or UID (format: <name|uid>[:<group|gid>])", { short: "u" })),
  "with-registry-auth": bool("Send registry authentication details to swarm agents"),
  workdir: container("Dir", text("Working directory inside the container", { short: "w" })),
}

export type ServiceFlagValues = FlagValues<typeof serviceFlags>

const withField = (part: object, [name = "", ...rest]: ReadonlyArray<string>, value: unknown): object => ({
  ...part,
  [name]: rest.length === 0 ? value : withField(Reflect.get(part, name) ?? {}, rest, value),
})

/** Returns the task template with the fields set whose options were given. */
export const withFieldOptions = (task: TaskSpec, flags: ServiceFlagValues, changed: ReadonlySet<string>): TaskSpec =>
  Object.entries(serviceFlags).reduce<TaskSpec>(
    (spec, [name, flag]) =>
      "field" in flag && changed.has(name) ? withField(spec, flag.field, Reflect.get(flags, name)) : spec,
    task,
  )
