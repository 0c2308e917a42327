import type { Instant } from "../../core/instant.ts"
import type { FirstStart, LoggedImport } from "../../core/model/data/databases.ts"
import type { MountTimes } from "../../core/model/data/file-times.ts"
import type { TaskVolume } from "../../core/model/data/kept-volumes.ts"
import type { UpcomingFiles } from "../../core/model/data/project-files.ts"
import type { PortConfig } from "../../core/model/endpoint.ts"
import type { Hook } from "../../core/model/labels/values/hooks.ts"
import type { NetworkCreate } from "../../core/model/network.ts"
import type { TaskSpec } from "../../core/model/task-spec.ts"
import type { ConfigFile, SecretFile } from "../protocol/dispatcher.ts"
import type { LogEntry } from "../protocol/log-entry.ts"

/**
 * The commands that an agent sends to its host's container engine. Each gets exactly one `done` or `failed` event with
 * its number, unless the host crashes. A container that exits by itself causes an `exited` event, always after the
 * reply to its `start`. An exit caused by `stop` is reported only in that command's reply.
 */
export type EngineCommand =
  /** Pulls an image. `auth` has the registry credentials, as in the X-Registry-Auth header (base64url of JSON). */
  | {
      readonly op: "pull"
      readonly image: string
      readonly auth?: string
      /** Whether a failed pull counts as a success if the engine already has the image. */
      readonly orLocal?: boolean
      /** For a shipped image: load all its layers, even if the engine lists it. */
      readonly reload?: boolean
    }
  /** Ends a `pull`, which then fails. Its download goes on while another command waits for it. */
  | { readonly op: "pull-stop"; readonly command: number }
  /** Unpacks files for a running task's replacement. This only saves time: `create` unpacks whatever is missing. */
  | { readonly op: "unpack"; readonly taskId: string; readonly files: UpcomingFiles }
  | { readonly op: "create"; readonly container: ContainerRequest }
  /** Sets the times of the project's files that a container mounts, before its start or while it runs. */
  | { readonly op: "retime"; readonly containerId: string; readonly mounts: ReadonlyArray<MountTimes> }
  /**
   * Starts a container. With `mayImport`, it first finds out whether that is a database without data.
   */
  | { readonly op: "start"; readonly containerId: string; readonly mayImport?: true }
  /** Stops a container with its stop signal (by default the image's own, or SIGTERM), and kills it after `grace_ms`. */
  | { readonly op: "stop"; readonly containerId: string; readonly signal?: string; readonly grace_ms: number }
  /**
   * Makes the engine refuse every later start of a container, unless the container is running now. Its logs and files
   * stay readable.
   */
  | { readonly op: "fence"; readonly containerId: string }
  /** Removes a container. With `keepsVolumes`, its anonymous volumes stay. */
  | { readonly op: "remove"; readonly containerId: string; readonly keepsVolumes?: true }
  /**
   * Reads what a container's health check has printed. With `afterExits`, the answer follows the events of all
   * containers that have exited.
   */
  | { readonly op: "health"; readonly containerId: string; readonly afterExits?: true }
  /** Asks whether a user's `exec` runs a command in an unhealthy container. An idle shell does not count. */
  | { readonly op: "activity"; readonly containerId: string }
  /** Reads in the log of a database that has exited how its first import has ended. */
  | { readonly op: "import"; readonly containerId: string }
  /** Runs a command in a running container. The reply comes when the command has exited. */
  | { readonly op: "hook"; readonly containerId: string; readonly hook: Hook }
  /**
   * Lists the containers of this node's tasks, when the agent starts and after a name conflict. Several nodes may share
   * an engine; each sees only its own (label com.docker.swarm.node.id).
   */
  | { readonly op: "list" }
  /**
   * Streams a container's output as `log` events, oldest first. It is done at the end of the log, or with `follow` when
   * the container exits. `since` is applied first, then `tail`.
   */
  | {
      readonly op: "logs"
      readonly containerId: string
      readonly follow: boolean
      readonly tail?: number
      readonly since?: Instant
    }
  /**
   * Holds back the events of a `logs` command, or lets them flow again. The engine may end the command with `isCut`
   * instead.
   */
  | { readonly op: "logs-pause"; readonly command: number; readonly isPaused: boolean }
  /** Ends a `logs` command, which is then done at once; no event of it follows. */
  | { readonly op: "logs-stop"; readonly command: number }

export type EngineOp = EngineCommand["op"]

export type PullCommand = Extract<EngineCommand, { readonly op: "pull" }>

/** The error of a pull after `pull-stop`. */
export const pullStopped = "context canceled"

/**
 * How long a pull may go without progress before it is restarted. The limit doubles after a stall, up to eight times
 * this.
 */
export const pullStall_s = 120

export interface ContainerRequest {
  /** The container's name, such as SERVICE.SLOT.TASK_ID. */
  readonly name: string
  readonly spec: TaskSpec
  /** The container's labels: com.docker.swarm.* and those of the spec. */
  readonly labels: Readonly<Record<string, string>>
  readonly hostname?: string
  /**
   * The container's swarm networks, and the local ones that its spec names. If this is absent, it is on the engine's
   * default bridge.
   */
  readonly networks?: ReadonlyArray<ContainerNetwork>
  /** The ports that are published in host mode. */
  readonly ports?: ReadonlyArray<PortConfig>
  readonly secrets?: ReadonlyArray<SecretFile>
  readonly configs?: ReadonlyArray<ConfigFile>
  /** The ID of another container, whose volumes and bind mounts this one gets too. */
  readonly volumesFrom?: string
  /** Present if the volumes that the spec does not name outlast the container. */
  readonly kept?: KeptVolumes
  /** Set if the container's log is to be rotated. An engine's own log settings take precedence. */
  readonly rotatesLog?: true
  /** Set if the container's health check, which may be the image's, gets the settings of `earlyChecks`. */
  readonly checksEarly?: { readonly doublings: number }
}

export interface KeptVolumes {
  /** The volumes that the managers have recorded for the task. */
  readonly volumes: ReadonlyArray<TaskVolume>
  /** The prefix for the names of new anonymous volumes. Without it they are disposable. */
  readonly prefix?: string
  /** The labels of new volumes. */
  readonly labels: Readonly<Record<string, string>>
  /** The targets of named volumes that stand for folders of the project. */
  readonly dataFolders: ReadonlyArray<string>
  /** The user who owns the project's files under docker compose. */
  readonly ownerUid: number
}

/**
 * A fenced container is connected to this network, which does not exist. The engine allows that only while a container
 * is stopped, whatever its network mode, and remembers it. A start then fails with an error that quotes this name.
 */
export const fenceNetwork = "drydock-has-replaced-this-container"

/**
 * How many of a hook's last bytes of output are kept. A hook's error quotes fewer, so that a secret in the quoted part
 * is whole and can be hidden.
 */
export const hookOutput_max = 4_096

/** A swarm network (with `spec`), or a predefined local one (without `spec`; its ID is its name). */
export interface ContainerNetwork {
  readonly id: string
  readonly name: string
  readonly spec?: NetworkCreate
  /** Names under which others on the network find the container. */
  readonly aliases: ReadonlyArray<string>
  /** The addresses that the cluster has allocated to the container, in CIDR form. */
  readonly addresses: ReadonlyArray<string>
  readonly driverOpts?: Readonly<Record<string, string>>
}

export type Health = "starting" | "healthy" | "unhealthy"

export interface ContainerSummary {
  readonly containerId: string
  readonly labels: Readonly<Record<string, string>>
  readonly state: "created" | "running" | "exited"
  readonly exitCode?: number
  /** The ID of the container's main process. Absent unless the container is running. */
  readonly pid?: number
  /** The container's health. Absent if it has no health check, and for an exited container whose last check passed. */
  readonly health?: Health
  /** Set if the container was created but cannot start, because its secrets or configs were lost in a reboot. */
  readonly lacksFiles?: true
  /** Set if an earlier release has given the container a mount through which it can reach the node's files. */
  readonly isUnsafe?: true
  /** Set if the container's mounted Docker socket is that of an earlier daemon process, and no longer works. */
  readonly hasDeadSocket?: true
  readonly volumes?: ReadonlyArray<TaskVolume>
  /** The host ports of a running container, as in the reply to `start`. */
  readonly ports?: ReadonlyArray<PortConfig>
}

export type EngineReply =
  | { readonly op: "pull" }
  | { readonly op: "pull-stop" }
  | { readonly op: "unpack" }
  | { readonly op: "retime" }
  /**
   * The reply to `create`. `volumes` are those that the spec does not name. Unless they are kept, they may be reported
   * only with the start.
   */
  | { readonly op: "create"; readonly containerId: string; readonly volumes?: ReadonlyArray<TaskVolume> }
  /**
   * `health` is "starting" if the spec or the image has a health check; the results follow as events. `ports`: the host
   * ports that the container got, one entry per address family; absent if the engine does not report them.
   */
  | {
      readonly op: "start"
      readonly pid: number
      readonly health?: "starting"
      readonly firstStart?: FirstStart
      readonly volumes?: ReadonlyArray<TaskVolume>
      readonly ports?: ReadonlyArray<PortConfig>
    }
  /**
   * The reply to `stop`. `failedCheck` is the last health check before the stop, if that check failed.
   */
  | { readonly op: "stop"; readonly exitCode: number; readonly failedCheck?: FailedCheck; readonly gap?: string }
  | { readonly op: "fence"; readonly isRunning: boolean }
  | { readonly op: "remove" }
  /** The reply to `health`: the output and exit code of the last failed health check that the engine still has. */
  | {
      readonly op: "health"
      readonly failedCheck: string
      readonly exitCode?: number
      readonly gap?: string
      /** The last five runs of the health check, the oldest first. */
      readonly runs?: ReadonlyArray<HealthRun>
    }
  /**
   * The reply to `activity`. `failures` counts consecutive failed health checks, and `retries` is how many make the
   * container unhealthy.
   */
  | { readonly op: "activity"; readonly runsCommand: boolean; readonly failures: number; readonly retries: number }
  | { readonly op: "import"; readonly end: LoggedImport }
  | { readonly op: "hook"; readonly exitCode: number; readonly output: string }
  | { readonly op: "list"; readonly containers: ReadonlyArray<ContainerSummary> }
  /** The reply to `logs`. `isCut` means that the log goes on, and another command has to read the rest. */
  | { readonly op: "logs"; readonly isCut?: true }
  | { readonly op: "logs-pause" }
  | { readonly op: "logs-stop" }

/** A health check that has failed. Its exit code is -1 if it timed out, or could not be started. */
export interface FailedCheck {
  readonly exitCode: number
  readonly output: string
}

/** One run of a container's health check. */
export interface HealthRun {
  readonly endedAt: Instant
  readonly hasPassed: boolean
}

export const healthRunOf = ({ End, ExitCode }: { readonly End: string; readonly ExitCode: number }): HealthRun => ({
  endedAt: Date.parse(End),
  hasPassed: ExitCode === 0,
})

export type EngineEvent =
  | { readonly type: "done"; readonly command: number; readonly reply: EngineReply }
  /** A command has failed. `error` is in the engine's own words, such as "No such image: nosuch/image:1". */
  | { readonly type: "failed"; readonly command: number; readonly error: string }
  | {
      readonly type: "exited"
      readonly containerId: string
      readonly exitCode: number
      readonly error?: string
      readonly outOfMemory?: true
      /** What a simulated engine lacks, if that made the container exit. See `TaskStatus.Gap`. */
      readonly gap?: string
      /** Set if the exit code is 0 and the engine had sent the container a signal, as it does when it shuts down. */
      readonly wasSignalled?: true
      /** Set if the engine had asked the container to stop, as for `docker stop`, whatever the exit code. */
      readonly wasStopped?: true
      /** Set if the engine has killed the container without asking it to stop, as for `docker kill`. */
      readonly wasKilled?: true
    }
  /** Somebody else has started a container that did not run. Its exit is reported like any other. */
  | { readonly type: "revived"; readonly containerId: string }
  | { readonly type: "health"; readonly containerId: string; readonly health: Health }
  /** The kernel's OOM killer has killed one of a container's processes. If that was the main one, `exited` follows. */
  | { readonly type: "out-of-memory"; readonly containerId: string }
  /**
   * Reports writes or set-aside files in the copy of a project path. Without `containerId`, it concerns all containers
   * that mount the copy.
   */
  | { readonly type: "volume"; readonly containerId?: string; readonly volume: TaskVolume }
  | { readonly type: "log"; readonly command: number; readonly entries: ReadonlyArray<LogEntry> }
  /** The engine is unreachable. What its containers did in the meantime is reported before `back`. */
  | { readonly type: "away"; readonly reason: string }
  | { readonly type: "back" }
  /**
   * A running container exited while the engine was unreachable. `exited` follows with the exit code once it is back.
   */
  | { readonly type: "vanished"; readonly containerId: string }

export const isNoSuchImage = (error: string): boolean => error.startsWith("No such image")

/** Whether an engine's error says that a container does not exist. */
export const isNoSuchContainer = (error: string): boolean => error.startsWith("No such container")
/** Whether an error says that a container cannot start because it, or its network, is removed or being removed. */
export const isPruned = (error: string): boolean =>
  isNoSuchContainer(error) || /marked for removal|(^|: )network \S+ not found$/.test(error)
/** Whether an error says that another network has the subnet. */
export const isSubnetTaken = (error: string): boolean =>
  // For a network with an IP range, the engine notices the overlap only later, and reports it in other words.
  /Pool overlaps|networks have overlapping IPv|failed to allocate gateway .*already in use/.test(error)
export const isNameConflict = (error: string): boolean => error.startsWith("Conflict. The container name")
