import { bytesOf } from "../../../../core/files/bytes.ts"
import { familiarName } from "../../../../core/image-name.ts"
import { type Millis, zeroTime } from "../../../../core/instant.ts"
import type { ContainerSpec, Healthcheck } from "../../../../core/model/container-spec.ts"
import type { PortConfig } from "../../../../core/model/endpoint.ts"
import { earlyChecks } from "../../../../core/model/health.ts"
import type { ContainerRequest, ContainerSummary, Health } from "../../../../nodes/engine/engine.ts"
import { signalNumber, signals } from "../../kernel/signals.ts"
import type { ImageSettings, SimulatedImage } from "../images/image.ts"
import type { ImageBehaviour } from "../images/image-behaviour.ts"
import type { EndpointAddress } from "../networks/networks.ts"
import { isQuestion, pairOf } from "../options.ts"

/** A container of the simulated engine: plain data with the names of the Engine API. Times are RFC 3339. */
export interface SimulatedContainer {
  readonly Id: string
  readonly Name: string
  readonly Created: string
  readonly Image: string
  readonly ImageID: string
  /** The registry image that the container's image is built on, if the two differ. */
  readonly Base?: string
  /** The default settings of the container's image. */
  readonly Defaults?: ImageSettings
  readonly Argv: ReadonlyArray<string>
  readonly Request: ContainerRequest
  readonly Healthcheck?: Healthcheck
  readonly StopSignal: string
  /** The exit code after the stop signal. */
  readonly StopExitCode: number
  readonly Volumes: ReadonlyArray<string>
  /** What the image's own server writes when it starts. */
  readonly Banner?: string
  /** The time from the container's start until it accepts connections: its image's `startup_ms`. */
  readonly StartupMillis?: Millis
  readonly Defect?: NonNullable<ImageBehaviour["defect"]>
  /** Whether the container is a task that fails where a real one would. */
  readonly IsStrict?: boolean
  /** Whether a strict task's database may have been initialised before, and then needs no password. */
  readonly MayHaveData?: boolean
  /** The settings from POST /containers/create. Only standalone containers have them. */
  readonly Settings?: ContainerSettings
  readonly State: ContainerState
}

type Json = Readonly<Record<string, unknown>>

/** The settings from POST /containers/create that tasks do not have. */
export interface ContainerSettings {
  readonly Config: Json
  readonly HostConfig: Json
  /** The requested settings for each network, by its name. */
  readonly Endpoints?: Readonly<Record<string, Json>>
  readonly RestartPolicy?: { readonly Name?: string; readonly MaximumRetryCount?: number }
  readonly AutoRemove?: boolean
  /** Whether the container runs a step of a build, where a program that is not simulated succeeds at once. */
  readonly IsBuildStep?: boolean
}

export interface ContainerState {
  readonly Status: "created" | "running" | "paused" | "restarting" | "exited"
  readonly Pid: number
  readonly ExitCode: number
  readonly OOMKilled: boolean
  readonly Error: string
  readonly StartedAt: string
  readonly FinishedAt: string
  readonly Health?: Health
  readonly RestartCount?: number
  /** Whether the container is connected to `fenceNetwork`. */
  readonly IsFenced?: true
  /**
   * A standalone container's address in each of its networks. Like `Ports`, it is set at a start, and is still there
   * after the exit, when the addresses are no longer in use.
   */
  readonly Addresses?: ReadonlyArray<EndpointAddress>
  readonly Ports?: ReadonlyArray<PortConfig>
}

const createdState = (healthcheck: Healthcheck | undefined): ContainerState => ({
  Status: "created",
  Pid: 0,
  ExitCode: 0,
  OOMKilled: false,
  Error: "",
  StartedAt: zeroTime,
  FinishedAt: zeroTime,
  ...(healthcheck === undefined ? {} : { Health: "starting" }),
})

/** A container's command line, from its spec or else its image. Empty for an unknown server. */
export function argvOf(spec: ContainerSpec, image: ImageBehaviour): ReadonlyArray<string> {
  const args = spec.Args ?? []
  if (spec.Command !== undefined && spec.Command.length > 0) return [...spec.Command, ...args]
  const isServer = args[0] === image.settings?.Cmd?.[0] || (image.server && args[0]?.startsWith("-"))
  if (args.length > 0 && isServer && !args.some(isQuestion)) return []
  return (image.entrypoint ?? []).concat(args.length > 0 ? args : (image.cmd ?? []))
}

/** The effective health check. The spec's takes precedence over the image's, and "NONE" turns it off. */
function healthcheckOf(spec: ContainerSpec, image: ImageBehaviour): Healthcheck | undefined {
  const own = spec.Healthcheck
  if (own?.Test?.[0] === "NONE") return undefined
  if (own?.Test !== undefined && own.Test.length > 0) return own
  return image.healthcheck && { ...image.healthcheck, ...own, Test: image.healthcheck.Test ?? [] }
}

/** The exit code of a process after a signal that it does not handle. */
const signalExitCode = (signal: string): number => 128 + (signalNumber(signal) ?? signals.TERM)

/** A new container for a request. It is not started yet. */
export function makeContainer(
  request: ContainerRequest,
  image: SimulatedImage,
  behaviour: ImageBehaviour,
  given: {
    readonly id: string
    readonly created: string
    readonly volumes: ReadonlyArray<string>
    readonly settings: ContainerSettings | undefined
  },
): SimulatedContainer {
  const spec = request.spec.ContainerSpec ?? {}
  const check = healthcheckOf(spec, behaviour)
  const healthcheck =
    check && request.checksEarly ? { ...check, ...earlyChecks(check, request.checksEarly.doublings) } : check
  const signal = spec.StopSignal || (behaviour.stopSignal ?? "SIGTERM")
  return {
    Id: given.id,
    Name: request.name,
    Created: given.created,
    Image: spec.Image ?? "",
    ImageID: image.Id,
    ...(image.Base !== familiarName(spec.Image ?? "") && { Base: image.Base }),
    Defaults: image.Settings,
    Argv: argvOf(spec, behaviour),
    Request: request,
    ...(healthcheck === undefined ? {} : { Healthcheck: healthcheck }),
    StopSignal: signal,
    StopExitCode: behaviour.stopExitCode ?? signalExitCode(signal),
    Volumes: given.volumes,
    ...(behaviour.banner === undefined ? {} : { Banner: behaviour.banner }),
    ...(behaviour.startup_ms === undefined ? {} : { StartupMillis: behaviour.startup_ms }),
    ...(behaviour.defect === undefined ? {} : { Defect: behaviour.defect }),
    ...(given.settings === undefined ? {} : { Settings: given.settings }),
    State: createdState(healthcheck),
  }
}

/** How a container ended. */
export interface ExitOutcome {
  readonly exitCode: number
  readonly error?: string
  readonly outOfMemory?: boolean
}

/** Whether the engine itself restarts a container after this exit code. The swarm restarts tasks. */
export function shouldRestart({ Settings, State }: SimulatedContainer, exitCode: number): boolean {
  const { Name = "no", MaximumRetryCount = 0 } = Settings?.RestartPolicy ?? {}
  if (Name === "on-failure")
    return exitCode !== 0 && (MaximumRetryCount === 0 || (State.RestartCount ?? 0) < MaximumRetryCount)
  return Name === "always" || Name === "unless-stopped"
}

/** The delay before a restart. It doubles each time, up to a minute. */
export const restartDelay = ({ State }: SimulatedContainer): Millis =>
  Math.min(60_000, 100 * 2 ** (State.RestartCount ?? 0))

/** The registry image that determines how a container's programs behave, or "". */
export const baseOf = ({ Base, Image }: Pick<SimulatedContainer, "Base" | "Image">): string => Base ?? Image

/** A container's command line as clients see it, even for a server that is known only by its image. */
export function wordsOf({ Defaults = {}, Request }: SimulatedContainer): ReadonlyArray<string> {
  const { Command = [], Args = [] } = Request.spec.ContainerSpec ?? {}
  if (Command.length > 0) return [...Command, ...Args]
  return [...(Defaults.Entrypoint ?? []), ...(Args.length > 0 ? Args : (Defaults.Cmd ?? []))]
}

/** A container's variables and those of its image, as the bytes that its programs see. */
export const envOf = ({ Defaults, Request }: SimulatedContainer): ReadonlyMap<string, string> =>
  new Map(
    [...(Defaults?.Env ?? []), ...(Request.spec.ContainerSpec?.Env ?? [])]
      .filter((pair) => pair.includes("="))
      .map((pair) => pairOf(bytesOf(pair))),
  )

/** The volumes of a container that none of its mounts names. */
export const anonymousVolumes = ({ Request, Volumes }: SimulatedContainer): ReadonlyArray<string> =>
  Volumes.filter((name) => !Request.spec.ContainerSpec?.Mounts?.some(({ Source }) => Source === name))

export const hostnameOf = ({ Id, Request }: Pick<SimulatedContainer, "Id" | "Request">): string =>
  Request.hostname || Id.slice(0, 12)

/** Whether a task's container runs again after it has exited. */
export const isRevived = ({ Settings, State }: SimulatedContainer): boolean =>
  Settings === undefined && isUp(State) && State.FinishedAt !== zeroTime

/** Whether a container has no network of its own, and so shares its host's ports and loopback address. */
export const isOnHostNetwork = ({ Request }: SimulatedContainer): boolean =>
  Request.networks?.some(({ name }) => name === "host") === true

/** Whether a container has processes: it is running or paused. */
export const isUp = ({ Status }: ContainerState): boolean => Status === "running" || Status === "paused"

export const summaryOf = ({ Id, Request, State }: SimulatedContainer): ContainerSummary => ({
  containerId: Id,
  labels: Request.labels,
  state: isUp(State) ? "running" : State.Status === "created" ? "created" : "exited",
  ...(State.Status === "exited" ? { exitCode: State.ExitCode } : {}),
  ...(isUp(State) ? { pid: State.Pid } : {}),
  ...(State.Health === undefined ? {} : { health: State.Health }),
})

/** A container after a crash of its host. */
export function afterCrash(container: SimulatedContainer, at: string): SimulatedContainer {
  if (!isUp(container.State)) return container
  return { ...container, State: { ...container.State, Status: "exited", Pid: 0, ExitCode: 137, FinishedAt: at } }
}

/**
 * The command that `ps` shows for a container's first process. An image's own server has replaced its entrypoint by
 * then.
 */
export function shownCommand(container: SimulatedContainer): ReadonlyArray<string> {
  const { Argv, Image, Defaults } = container
  if (Argv.length > 0) return Argv
  const words = wordsOf(container).filter((word) => !word.endsWith("entrypoint.sh"))
  const name = /^\w.*/.exec(Defaults?.Cmd?.[0] ?? "")?.[0] ?? Image.replace(/^.*\//, "").replace(/[:@].*$/, "")
  return words[0] === name ? words : [name, ...words]
}

/** Links as the API writes them: "db", "db:alias" or "/db:/web/alias". */
export const linksOf = (links: unknown): ReadonlyArray<{ readonly name: string; readonly alias: string }> =>
  (Array.isArray(links) ? links : []).map((link) => {
    const [name = "", alias = name] = String(link)
      .split(":")
      .map((part) => part.replace(/^.*\//, ""))
    return { name, alias }
  })
