import { atLeast } from "../../../core/api-version.ts"
import { rotatedLog } from "../../../core/model/labels/project-labels.ts"
import { containerKeysOf } from "../../../core/model/labels/values/container-keys.ts"
import type { LocalNetwork } from "../../../nodes/api/backend.ts"
import { objectAt, withoutEmpty } from "../../../nodes/api/http/json.ts"
import { taskHostConfig } from "../../../nodes/engine/docker/create-body.ts"
import { hostnameOf, isUp, type SimulatedContainer, wordsOf } from "../engine/containers/container.ts"
import type { ImageSettings } from "../engine/images/image.ts"
import { portBindings } from "../engine/networks/container-ports.ts"
import { mountPoints } from "./container-mounts.ts"
import { endpoints } from "./container-networks.ts"
import type { LocalEngine } from "./local-engine.ts"

/** GET /containers/{id}/json. */
export function renderContainer(
  engine: LocalEngine,
  container: SimulatedContainer,
  networks: ReadonlyArray<LocalNetwork>,
  level: string,
): object {
  const hasDeprecated = !atLeast(level, "1.52")
  const [Path = "", ...Args] = wordsOf(container)
  const folder = `/var/lib/docker/containers/${container.Id}`
  return {
    Id: container.Id,
    Created: container.Created,
    Path,
    Args,
    State: renderState(engine, container),
    Image: container.ImageID,
    Name: `/${container.Name}`,
    RestartCount: container.State.RestartCount ?? 0,
    Driver: "overlay2",
    Platform: "linux",
    MountLabel: "",
    ProcessLabel: "",
    AppArmorProfile: "",
    ExecIDs: null,
    LogPath: `${folder}/${container.Id}-json.log`,
    ResolvConfPath: `${folder}/resolv.conf`,
    HostnamePath: `${folder}/hostname`,
    HostsPath: `${folder}/hosts`,
    HostConfig: hostConfig(container),
    GraphDriver: { Name: "overlay2", Data: null },
    Mounts: mountPoints(container, engine.volumes()),
    Config: withoutEmpty(config(container), hasDeprecated ? [] : ["OnBuild"]),
    NetworkSettings: {
      ...(hasDeprecated && { Bridge: "" }),
      SandboxID: "",
      ...(hasDeprecated && { HairpinMode: false }),
      Ports: portBindings(container),
      SandboxKey: "",
      ...(hasDeprecated && defaultEndpoint(container)),
      Networks: endpoints(container, networks),
    },
  }
}

/** The container's endpoint on the default bridge, in the fields where older clients look for it. */
function defaultEndpoint({ State }: SimulatedContainer): object {
  const bridge = State.Addresses?.find(({ Network }) => Network === "bridge")
  const {
    EndpointID = "",
    Gateway = "",
    IPAddress = "",
    IPPrefixLen = 0,
    MacAddress = "",
  } = (isUp(State) && bridge) || {}
  return { EndpointID, Gateway, IPAddress, IPPrefixLen, MacAddress, GlobalIPv6Address: "", GlobalIPv6PrefixLen: 0 }
}

export const healthSummary = ({ State, Healthcheck }: SimulatedContainer): object => ({
  Status: State.Health ?? "none",
  FailingStreak: State.Health === "unhealthy" ? (Healthcheck?.Retries ?? 3) : 0,
})

function renderState(engine: LocalEngine, container: SimulatedContainer): object {
  const { Id, State } = container
  const health = State.Health
  return {
    Status: State.Status,
    Running: isUp(State) || State.Status === "restarting",
    Paused: State.Status === "paused",
    Restarting: State.Status === "restarting",
    OOMKilled: State.OOMKilled,
    Dead: false,
    Pid: State.Pid,
    ExitCode: State.ExitCode,
    Error: State.Error,
    StartedAt: State.StartedAt,
    FinishedAt: State.FinishedAt,
    ...(health && {
      Health: {
        ...healthSummary(container),
        Log: engine.healthLog(Id),
      },
    }),
  }
}

/** What an engine shows for members that a container was not given. */
const unset = {
  RestartPolicy: { Name: "", MaximumRetryCount: 0 },
  AutoRemove: false,
  CapAdd: null,
  CapDrop: null,
  Dns: null,
  DnsOptions: null,
  DnsSearch: null,
  Memory: 0,
  NanoCpus: 0,
  PidsLimit: null,
  ReadonlyRootfs: false,
  Isolation: "default",
  Init: null,
  Mounts: [],
}

function hostConfig({ Request, Settings }: SimulatedContainer): object {
  const LogDriver = Request.rotatesLog ? rotatedLog : Request.spec.LogDriver
  return {
    ...unset,
    ...taskHostConfig(Request.spec),
    LogConfig: { Type: LogDriver?.Name ?? "json-file", Config: LogDriver?.Options ?? {} },
    ...Settings?.HostConfig,
    ...(Settings && {
      ...ownDefaults(Settings.HostConfig),
      LogConfig: { Type: LogDriver?.Name ?? "json-file", Config: LogDriver?.Options ?? {} },
      NetworkMode: String(Settings.HostConfig.NetworkMode || "default").replace(/^default$/, "bridge"),
      RestartPolicy: Settings.RestartPolicy,
    }),
  }
}

/** The engine's defaults for fields that the client leaves out. */
const ownDefaults = (host: Readonly<Record<string, unknown>>): object => ({
  ShmSize: host.ShmSize || 64 * 2 ** 20,
  IpcMode: host.IpcMode || "private",
  CgroupnsMode: host.CgroupnsMode || "private",
  Runtime: host.Runtime || "runc",
  MemorySwap: host.MemorySwap || 2 * Number(host.Memory ?? 0),
})

function config(container: SimulatedContainer): object {
  const { Id, Request, Argv, Healthcheck, StopSignal, Settings, Defaults = {} } = container
  const { ContainerSpec = {} } = Request.spec
  return {
    Hostname: hostnameOf({ Id, Request }),
    Domainname: containerKeysOf(Request.spec).Domainname ?? "",
    User: ContainerSpec.User ?? "",
    AttachStdin: false,
    AttachStdout: false,
    AttachStderr: false,
    Tty: ContainerSpec.TTY ?? false,
    OpenStdin: ContainerSpec.OpenStdin ?? false,
    StdinOnce: false,
    Env: ContainerSpec.Env ?? [],
    Cmd: ContainerSpec.Command ? (ContainerSpec.Args ?? null) : Argv,
    ...(Healthcheck && { Healthcheck }),
    Image: ContainerSpec.Image ?? "",
    Volumes: null,
    WorkingDir: ContainerSpec.Dir ?? "",
    Entrypoint: ContainerSpec.Command ?? null,
    OnBuild: null,
    ...(!Settings && { StopSignal }),
    ...Settings?.Config,
    // The effective values, including those that were left to the engine.
    ...(Settings && { Hostname: hostnameOf({ Id, Request }), ...ofImage(Settings.Config, Defaults) }),
    Labels: Request.labels,
  }
}

/** The settings that a container inherits from its image where the request has none. */
function ofImage(given: Readonly<Record<string, unknown>>, defaults: ImageSettings): object {
  const { Env = [], Cmd = null, Entrypoint = null, WorkingDir = "", User = "", Volumes = null } = defaults
  const { ExposedPorts, StopSignal } = defaults
  const own: ReadonlyArray<unknown> = Array.isArray(given.Env) ? given.Env : []
  const names = new Set(own.map((pair) => String(pair).replace(/=.*$/s, "")))
  return {
    Env: [...own, ...Env.filter((pair) => !names.has(pair.replace(/=.*$/s, "")))],
    // Another entrypoint does not get the image's command.
    Cmd: given.Cmd || (given.Entrypoint ? null : Cmd),
    Entrypoint: given.Entrypoint || Entrypoint,
    WorkingDir: given.WorkingDir || WorkingDir,
    User: given.User || User,
    Volumes: Object.keys(objectAt(given, "Volumes")).length > 0 ? given.Volumes : Volumes,
    ...(StopSignal && { StopSignal: given.StopSignal || StopSignal }),
    ...(ExposedPorts && { ExposedPorts: { ...ExposedPorts, ...objectAt(given, "ExposedPorts") } }),
  }
}
