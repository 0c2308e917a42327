import type { DnsConfig, Privileges } from "../../../core/model/container-spec.ts"
import type { PortConfig } from "../../../core/model/endpoint.ts"
import {
  containerKeysOf,
  exposeLabel,
  hostIpsOf,
  unmaskedPaths,
} from "../../../core/model/labels/values/container-keys.ts"
import { oneOffLabel } from "../../../core/model/lifecycle.ts"
import { memorySwapOf } from "../../../core/model/resources.ts"
import type { TaskSpec } from "../../../core/model/task-spec.ts"
import type { ContainerRequest } from "../engine.ts"
import { type NetworkNames, resolverConfig } from "./resolver-config.ts"

/** A container's endpoint on a network, as the Engine API takes it. */
export interface Attachment {
  /** A network's ID on this engine; "host", "none" or "bridge" for those that every engine has. */
  readonly network: string
  readonly endpoint: object
  /** How the container resolves names on this network. Absent if only the engine resolves them. */
  readonly names?: NetworkNames
}

/** The host-specific parts of a container's configuration. */
export interface HostContext {
  /** The container's endpoints. The first is on its main network. */
  readonly attachments: ReadonlyArray<Attachment>
  /** Whether to configure only the main network. The container is then connected to the others after it is created. */
  readonly isMainAlone?: boolean
  /** Secrets and configs as bind mounts of the host's files. */
  readonly files: ReadonlyArray<FileMount>
  /** Additional labels for the host's own use. */
  readonly labels?: Readonly<Record<string, string>>
}

export interface FileMount {
  readonly source: string
  readonly target: string
}

/** The body of POST /containers/create. Source: moby daemon/cluster/executor/container/container.go. */
export function createBody(request: ContainerRequest, around: HostContext): object {
  const { spec, labels, hostname, ports = [], volumesFrom } = request
  const container = spec.ContainerSpec ?? {}
  const places = around.attachments.slice(0, around.isMainAlone ? 1 : undefined)
  const exposed = [...ports.map(portKey), ...(labels[exposeLabel]?.match(/\d+\/\w+/g) ?? [])]
  return withoutUndefined({
    Image: container.Image,
    Labels: { ...labels, ...around.labels },
    Entrypoint: nonEmpty(container.Command),
    Cmd: nonEmpty(container.Args),
    Hostname: hostname,
    Domainname: containerKeysOf(spec).Domainname,
    Env: container.Env,
    WorkingDir: container.Dir,
    User: container.User,
    Tty: container.TTY,
    OpenStdin: container.OpenStdin,
    StdinOnce: oneOffLabel in labels ? container.OpenStdin : undefined,
    StopSignal: container.StopSignal,
    // The engine uses this timeout when it shuts down, or when a user stops the container directly.
    StopTimeout: container.StopGracePeriod && Math.floor(container.StopGracePeriod / 1e9),
    Healthcheck: container.Healthcheck,
    ExposedPorts: nonEmpty(exposed) && Object.fromEntries(exposed.map((port) => [port, {}])),
    HostConfig: { ...taskHostConfig(spec, ports, around), ...(volumesFrom && { VolumesFrom: [volumesFrom] }) },
    NetworkingConfig: nonEmpty(places) && {
      EndpointsConfig: Object.fromEntries(places.map(({ network, endpoint }) => [network, endpoint])),
    },
  })
}

/** The HostConfig of a task's container. Simulated engines use it too. */
export function taskHostConfig(
  spec: TaskSpec,
  ports: ReadonlyArray<PortConfig> = [],
  { attachments, files }: HostContext = { attachments: [], files: [] },
): object {
  const container = spec.ContainerSpec ?? {}
  const { Domainname: _, HostAddresses: __, SecurityOpt = [], ...carried } = containerKeysOf(spec)
  const security = [
    ...securityOptions(container.Privileges ?? {}),
    ...SecurityOpt.filter((one) => one !== unmaskedPaths),
  ]
  const mounts = [
    ...(container.Mounts ?? []).map((mount) => ({ Type: "bind", ...mount })),
    ...files.map(({ source, target }) => ({ Type: "bind", Source: source, Target: target, ReadOnly: true })),
  ]
  return withoutUndefined({
    ...resources(spec),
    ...dns(container.DNSConfig ?? {}, attachments),
    NetworkMode: attachments[0]?.network ?? "default",
    ...carried,
    ...(SecurityOpt.includes(unmaskedPaths) && { MaskedPaths: [], ReadonlyPaths: [] }),
    GroupAdd: container.Groups,
    PortBindings: ports.length === 0 ? undefined : bindings(spec, ports),
    Mounts: nonEmpty(mounts),
    ReadonlyRootfs: container.ReadOnly,
    Isolation: container.Isolation,
    Init: container.Init,
    Sysctls: container.Sysctls,
    CapAdd: container.CapabilityAdd,
    CapDrop: container.CapabilityDrop,
    OomScoreAdj: container.OomScoreAdj,
    ExtraHosts: nonEmpty((container.Hosts ?? []).flatMap(extraHost)),
    SecurityOpt: nonEmpty(security),
    Ulimits: nonEmpty(container.Ulimits),
    LogConfig: spec.LogDriver && { Type: spec.LogDriver.Name ?? "", Config: spec.LogDriver.Options ?? {} },
  })
}

/**
 * The resource settings of a container's HostConfig. Reservations are left out, because they affect only scheduling.
 */
function resources({ Resources = {} }: TaskSpec): object {
  const { MemoryBytes = 0, NanoCPUs = 0, Pids = 0 } = Resources.Limits ?? {}
  return {
    ...(MemoryBytes > 0 && { Memory: MemoryBytes }),
    MemorySwap: memorySwapOf(Resources),
    MemorySwappiness: Resources.MemorySwappiness,
    ...(NanoCPUs > 0 && { NanoCpus: NanoCPUs }),
    ...(Pids > 0 && { PidsLimit: Pids }),
  }
}

const dns = ({ Nameservers, Search, Options }: DnsConfig, attachments: ReadonlyArray<Attachment>): object => ({
  ...resolverConfig(
    attachments.flatMap(({ names }) => names ?? []),
    { ...(Nameservers && { Dns: Nameservers }), ...(Options && { DnsOptions: Options }) },
  ),
  DnsSearch: Search,
})

/** Converts "IP name aliases.." as in hosts(5) to name:IP. Swarm takes only the first name. */
function extraHost(line: string): ReadonlyArray<string> {
  const [address, name] = line.split(/\s+/).filter((word) => word !== "")
  return address === undefined || name === undefined ? [] : [`${name}:${address}`]
}

const portKey = ({ TargetPort = 0, Protocol = "tcp" }: PortConfig): string => `${TargetPort}/${Protocol}`

/** The container's PortBindings. One port of a container may be published more than once. */
function bindings(spec: TaskSpec, ports: ReadonlyArray<PortConfig>): Record<string, ReadonlyArray<object>> {
  const made: Record<string, Array<object>> = {}
  for (const port of ports) {
    const binding = port.PublishedPort ? { HostPort: String(port.PublishedPort) } : {}
    const bound = hostIpsOf(spec, port).map((HostIp) => ({ HostIp, ...binding }))
    const all = made[portKey(port)] ?? []
    all.push(...(bound.length > 0 ? bound : [binding]))
    made[portKey(port)] = all
  }
  return made
}

function securityOptions({
  CredentialSpec,
  SELinuxContext,
  Seccomp,
  AppArmor,
  NoNewPrivileges,
}: Privileges): ReadonlyArray<string> {
  const options: Array<string> = []
  if (CredentialSpec?.File) options.push(`credentialspec=file://${CredentialSpec.File}`)
  if (CredentialSpec?.Registry) options.push(`credentialspec=registry://${CredentialSpec.Registry}`)
  if (CredentialSpec?.Config) options.push(`credentialspec=config://${CredentialSpec.Config}`)
  if (SELinuxContext?.Disable) options.push("label=disable")
  for (const key of ["User", "Role", "Level", "Type"] as const) {
    const value = SELinuxContext?.[key]
    if (value) options.push(`label=${key.toLowerCase()}:${value}`)
  }
  if (Seccomp?.Mode === "unconfined") options.push("seccomp=unconfined")
  // The profile travels as the base64 of its JSON.
  if (Seccomp?.Mode === "custom")
    options.push(`seccomp=${Buffer.from(Seccomp.Profile ?? "", "base64").toString("utf8")}`)
  if (AppArmor?.Mode === "disabled") options.push("apparmor=unconfined")
  if (NoNewPrivileges) options.push("no-new-privileges=true")
  return options
}

const nonEmpty = <A>(list: ReadonlyArray<A> | undefined): ReadonlyArray<A> | undefined =>
  list === undefined || list.length === 0 ? undefined : list

const withoutUndefined = (object: object): object =>
  Object.fromEntries(Object.entries(object).filter(([, value]) => value !== undefined))
