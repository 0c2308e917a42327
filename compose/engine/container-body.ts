import * as Result from "effect/Result"
import { capabilityName } from "../../core/go/capabilities.ts"
import { unmaskedPaths } from "../../core/model/labels/values/container-keys.ts"
import { convertHealthcheck } from "../convert/container.ts"
import { convertEnvironment, convertUlimits, nanoseconds } from "../convert/values.ts"
import type { Whole } from "../decoder.ts"
import { Float } from "../document.ts"
import type { Device, Port, Project, Resource, Service } from "../spec/types.ts"
import { mountsOf } from "./mounts.ts"
import { networkName } from "./project.ts"
import { type ContainersOf, linksOf, withContainerIds } from "./references.ts"

/** An object with this key, or an empty one if the value is empty. An absent key leaves the choice to the engine. */
const given = (key: string, value: unknown): object => {
  const isEmpty = value === undefined || value === "" || (Array.isArray(value) && value.length === 0)
  return isEmpty ? {} : { [key]: value }
}

const bytes = (text: string | undefined): number | undefined => (text === undefined ? undefined : Number(text))

const record = (map: ReadonlyMap<string, string> | undefined) => map && Object.fromEntries(map)

export interface ContainerOptions {
  /** The container's full name, such as shop-web-1. */
  readonly name: string
  readonly image: string
  readonly labels: Readonly<Record<string, string>>
  /** Returns a service's containers, for references such as `network_mode: service:db`. */
  readonly containersOf: ContainersOf
  /** Whether to leave out the service's names from the container's network aliases. */
  readonly noAliases?: boolean
}

export interface ContainerBody {
  readonly [key: string]: unknown
  readonly HostConfig: object
  readonly NetworkingConfig: { readonly EndpointsConfig: Readonly<Record<string, object>> }
}

/** The body of POST /containers/create for a service of a project, as docker compose asks for it. */
export function containerBody(
  project: Project,
  key: string,
  service: Service,
  options: ContainerOptions,
): ContainerBody {
  const { image, labels, containersOf } = options
  const ports = (service.ports ?? []).map(portOf)
  return {
    Image: image,
    AttachStdout: true,
    AttachStderr: true,
    Labels: { ...record(service.labels), ...labels },
    ...given("Hostname", service.hostname),
    ...given("Domainname", service.domainname),
    ...given("User", service.user),
    ...given("Env", convertEnvironment(service.environment)),
    // `Cmd` and `Entrypoint` are passed even when empty, because an empty list clears the image's.
    Cmd: service.command,
    Entrypoint: service.entrypoint,
    ...(service.network_mode === "disabled" && { NetworkDisabled: true }),
    ...given("WorkingDir", service.working_dir),
    ...given("Tty", service.tty),
    ...given("OpenStdin", service.stdin_open),
    ...given("StopSignal", service.stop_signal),
    ...given("StopTimeout", seconds(service.stop_grace_period)),
    ExposedPorts: Object.fromEntries(
      [...(service.expose ?? []).flatMap(exposedPorts), ...ports.map(([port]) => port)].map((port) => [port, {}]),
    ),
    ...given(
      "Healthcheck",
      Result.getOrElse(convertHealthcheck(service.healthcheck), () => ({ Test: ["NONE"] })),
    ),
    HostConfig: {
      ...hostConfig(project, withContainerIds(service, containersOf), ports),
      ...given("Links", linksOf(project, service, containersOf)),
    },
    NetworkingConfig: { EndpointsConfig: endpoints(project, key, service, options) },
  }
}

/** Expands an `expose` entry, such as "80", "53/udp" or "8000-8010", to single ports. */
export function exposedPorts(text: string): ReadonlyArray<string> {
  const [, first, last = first, protocol = "tcp"] = /^(\d{1,5})(?:-(\d{1,5}))?(?:\/(\w+))?$/.exec(text) ?? []
  if (first === undefined) return [text]
  return Array.from({ length: Number(last) - Number(first) + 1 }, (_, index) => `${Number(first) + index}/${protocol}`)
}

/** The path of the seccomp profile that a security option names, if any. */
export const seccompProfilePath = (option: string): string | undefined =>
  /^seccomp[=:](?!(?:unconfined|builtin)$)(.+)$/.exec(option)?.[1]

const seconds = (text: string | undefined): number | undefined => {
  const nanos = nanoseconds(text)
  return nanos === undefined ? undefined : Math.ceil(nanos / 1e9)
}

export function hostConfig(
  project: Project,
  service: Service,
  ports: ReadonlyArray<readonly [string, object]>,
): object {
  const { limits, reservations } = service.deploy?.resources ?? {}
  const [first] = byPriority(service).map(([key]) => key)
  const bindings = new Map<string, Array<object>>()
  for (const [port, binding] of ports) bindings.set(port, [...(bindings.get(port) ?? []), binding])
  return {
    NetworkMode: service.network_mode ?? (first === undefined ? "none" : networkName(project, first)),
    RestartPolicy: restartPolicy(service),
    PortBindings: Object.fromEntries(bindings),
    ...mountsOf(project, service),
    ...given(
      "Tmpfs",
      service.tmpfs &&
        Object.fromEntries(
          service.tmpfs.map((entry) => entry.split(/:(.*)/s).slice(0, 2)).map(([path, how = ""]) => [path, how]),
        ),
    ),
    ...given("VolumesFrom", service.volumes_from),
    ...given("CapAdd", service.cap_add?.map(capabilityName)),
    ...given("CapDrop", service.cap_drop?.map(capabilityName)),
    ...given("Dns", service.dns),
    ...given("DnsOptions", service.dns_opt),
    ...given("DnsSearch", service.dns_search),
    ...given(
      "ExtraHosts",
      service.extra_hosts?.map((entry) => entry.replace("=", ":")),
    ),
    ...given("GroupAdd", service.group_add),
    ...given("Init", service.init),
    ...given("Privileged", service.privileged),
    ...given("ReadonlyRootfs", service.read_only),
    ...given(
      "SecurityOpt",
      service.security_opt?.filter((option) => option !== unmaskedPaths),
    ),
    ...(service.security_opt?.includes(unmaskedPaths) && { MaskedPaths: [], ReadonlyPaths: [] }),
    ...given("ShmSize", bytes(service.shm_size)),
    ...given("Sysctls", record(service.sysctls)),
    ...given("Ulimits", convertUlimits(service.ulimits)),
    ...given("PidMode", service.pid),
    ...given("IpcMode", service.ipc),
    ...given("UTSMode", service.uts),
    ...given("CgroupnsMode", service.cgroup),
    ...given("Isolation", service.isolation),
    ...given("Annotations", record(service.annotations)),
    ...given("StorageOpt", record(service.storage_opt)),
    ...given("OomKillDisable", service.oom_kill_disable),
    ...given("DeviceCgroupRules", service.device_cgroup_rules),
    ...given("UsernsMode", service.userns_mode),
    ...given("CgroupParent", service.cgroup_parent),
    ...given("Runtime", service.runtime),
    ...given("OomScoreAdj", number(service.oom_score_adj)),
    ...devicesOf(service),
    ...given(
      "LogConfig",
      service.logging && { Type: service.logging.driver ?? "", Config: record(service.logging.options) ?? {} },
    ),
    ...resources(service, limits, reservations),
  }
}

const number = (value: Whole | Float | undefined): number | undefined =>
  value === undefined ? undefined : value instanceof Float ? value.value : Number(value)

function blockInput({ blkio_config: blkio = {} }: Service): object {
  const throttles = (devices: typeof blkio.device_read_bps) =>
    devices?.map(({ path, rate }) => ({ Path: path, Rate: bytes(rate) }))
  return {
    ...given("BlkioWeight", number(blkio.weight)),
    ...given(
      "BlkioWeightDevice",
      blkio.weight_device?.map(({ path, weight }) => ({ Path: path, Weight: number(weight) })),
    ),
    ...given("BlkioDeviceReadBps", throttles(blkio.device_read_bps)),
    ...given("BlkioDeviceReadIOps", throttles(blkio.device_read_iops)),
    ...given("BlkioDeviceWriteBps", throttles(blkio.device_write_bps)),
    ...given("BlkioDeviceWriteIOps", throttles(blkio.device_write_iops)),
  }
}

function resources(service: Service, limits: Resource | undefined, reservations: Resource | undefined): object {
  const cpus = limits?.cpus ?? service.cpus
  const pids = limits?.pids ?? service.pids_limit
  return {
    ...given("Memory", bytes(limits?.memory ?? service.mem_limit)),
    ...given("MemoryReservation", bytes(reservations?.memory ?? service.mem_reservation)),
    ...given("MemorySwap", bytes(service.memswap_limit)),
    ...given("NanoCpus", Math.round((number(cpus) ?? 0) * 1e9) || undefined),
    ...given("CpuShares", number(service.cpu_shares)),
    ...given("CpuPeriod", number(service.cpu_period)),
    ...given("CpuQuota", number(service.cpu_quota)),
    ...given("CpuRealtimePeriod", number(service.cpu_rt_period)),
    ...given("CpuRealtimeRuntime", number(service.cpu_rt_runtime)),
    ...given("CpuCount", number(service.cpu_count)),
    ...given("CpuPercent", number(service.cpu_percent)),
    ...given("MemorySwappiness", service.mem_swappiness === undefined ? undefined : Number(service.mem_swappiness)),
    ...blockInput(service),
    ...given("CpusetCpus", service.cpuset),
    ...given("PidsLimit", number(pids)),
  }
}

/** A container's restart policy. A `deploy.restart_policy` that has a condition takes precedence over `restart`. */
function restartPolicy({ restart = "no", deploy }: Service): object {
  const policy = deploy?.restart_policy
  const [name = "no", count = 0] = policy?.condition ? [policy.condition] : restart.split(":")
  const retries = policy?.max_attempts ?? count
  return {
    Name: name === "any" ? "always" : name === "none" ? "no" : name,
    MaximumRetryCount: name === "on-failure" ? Number(retries) : 0,
  }
}

const portOf = ({ target, published = "", protocol = "tcp", host_ip = "" }: Port): readonly [string, object] => [
  `${target}/${protocol}`,
  { HostIp: host_ip, HostPort: published },
]

function devicesOf({ devices = [], gpus = [], deploy }: Service): object {
  // Names of the Container Device Interface, such as nvidia.com/gpu=all, are not paths.
  const named = devices.filter(({ source = "", target = source }) => source === target && /^[^/]+\/[^/]+=/.test(source))
  const paths = devices.filter((device) => !named.includes(device))
  return {
    ...given(
      "Devices",
      paths.map(({ source = "", target = source, permissions = "rwm" }) => ({
        PathOnHost: source,
        PathInContainer: target,
        CgroupPermissions: permissions,
      })),
    ),
    ...given("DeviceRequests", [
      ...(deploy?.resources?.reservations?.devices ?? []).map(deviceRequest),
      ...(named.length > 0 ? [{ Driver: "cdi", DeviceIDs: named.map(({ source }) => source) }] : []),
      ...gpus.map((gpu) => deviceRequest({ ...gpu, capabilities: [...new Set([...(gpu.capabilities ?? []), "gpu"])] })),
    ]),
  }
}

const deviceRequest = ({ capabilities = ["gpu"], driver = "", count, device_ids = [], options }: Device): object => ({
  Driver: driver,
  Count: device_ids.length > 0 ? 0 : Number(count ?? -1),
  DeviceIDs: device_ids,
  Capabilities: [capabilities],
  Options: record(options),
})

const byPriority = ({ networks }: Service): ReadonlyArray<readonly [string, Endpoint]> =>
  [...(networks ?? [])].sort(
    ([a, one], [b, other]) => Number(other?.priority ?? 0) - Number(one?.priority ?? 0) || (a < b ? -1 : 1),
  )

type Endpoint = NonNullable<Service["networks"]> extends ReadonlyMap<string, infer E> ? E : never

function addressesOf(own: Endpoint): object | undefined {
  const addresses = {
    ...given("IPv4Address", own?.ipv4_address),
    ...given("IPv6Address", own?.ipv6_address),
    ...given("LinkLocalIPs", own?.link_local_ips),
  }
  return Object.keys(addresses).length === 0 ? undefined : addresses
}

function driverOptionsOf(own: Endpoint): object | undefined {
  const named = own?.interface_name ? { "com.docker.network.endpoint.ifname": own.interface_name } : {}
  const options = { ...record(own?.driver_opts), ...named }
  return Object.keys(options).length === 0 ? undefined : options
}

/**
 * A container's endpoint on each network. Its aliases there are the container's name, and unless `noAliases` is set,
 * the service's name and the aliases in the file.
 */
export function endpoints(
  project: Project,
  key: string,
  service: Service,
  { name, containersOf, noAliases }: Omit<ContainerOptions, "image" | "labels">,
): Readonly<Record<string, object>> {
  // The service's `mac_address` applies to the first network, which the container is created on. The others are
  // connected afterwards.
  const entries = byPriority(service).map(([network, own], index) => [
    networkName(project, network),
    {
      Aliases: noAliases ? [name] : [name, key, ...(own?.aliases ?? [])],
      ...given("Links", linksOf(project, service, containersOf)),
      ...given("IPAMConfig", addressesOf(own)),
      ...given("MacAddress", own?.mac_address ?? (index === 0 ? service.mac_address : undefined)),
      ...given("GwPriority", number(own?.gw_priority)),
      ...given("DriverOpts", driverOptionsOf(own)),
    },
  ])
  return Object.fromEntries(entries)
}
