import * as Result from "effect/Result"
import { capabilityName } from "../../core/go/capabilities.ts"
import { parseSize } from "../../core/go/units.ts"
import { convertHealthcheck } from "../convert/container.ts"
import { convertEnvironment, convertUlimits, nanoseconds } from "../convert/values.ts"
import type { Whole } from "../decoder.ts"
import { Float } from "../document.ts"
import type { Device, Mount, Port, Project, Resource, Service } from "../spec/types.ts"

/** A value, or nothing where there is none: absent keys leave the choice to the engine. */
const given = (key: string, value: unknown): object => {
  const isEmpty = value === undefined || value === "" || (Array.isArray(value) && value.length === 0)
  return isEmpty ? {} : { [key]: value }
}

const bytes = (text: string | undefined): number | undefined =>
  text === undefined ? undefined : Number(Result.getOrElse(parseSize(text), () => 0n))

const record = (map: ReadonlyMap<string, string> | undefined) => map && Object.fromEntries(map)

export interface ContainerOptions {
  /** Its full name, e.g. shop-web-1. */
  readonly name: string
  readonly image: string
  readonly labels: Readonly<Record<string, string>>
  /** Containers by service, for `network_mode: service:db` and the like. */
  readonly containerOf: (service: string) => string
}

/** The body of POST /containers/create for a service of a project, as docker compose asks for it. */
export function containerBody(project: Project, key: string, service: Service, options: ContainerOptions): object {
  const { image, labels, containerOf } = options
  const ports = (service.ports ?? []).map(portOf)
  return {
    ...{ Image: image, AttachStdout: true, AttachStderr: true },
    Labels: { ...record(service.labels), ...labels },
    ...given("Hostname", service.hostname),
    ...given("Domainname", service.domainname),
    ...given("User", service.user),
    ...given("Env", convertEnvironment(service.environment)),
    ...given("Cmd", service.command),
    ...given("Entrypoint", service.entrypoint),
    ...given("WorkingDir", service.working_dir),
    ...given("Tty", service.tty),
    ...given("OpenStdin", service.stdin_open),
    ...given("StopSignal", service.stop_signal),
    ...given("MacAddress", service.mac_address),
    ...given("StopTimeout", seconds(service.stop_grace_period)),
    ExposedPorts: Object.fromEntries(
      [
        ...(service.expose ?? []).map((port) => (port.includes("/") ? port : `${port}/tcp`)),
        ...ports.map(([port]) => port),
      ].map((port) => [port, {}]),
    ),
    ...given(
      "Healthcheck",
      Result.getOrElse(convertHealthcheck(service.healthcheck), () => ({ Test: ["NONE"] })),
    ),
    HostConfig: hostConfig(project, service, ports, containerOf),
    NetworkingConfig: { EndpointsConfig: endpoints(project, key, service, options.name) },
  }
}

const seconds = (text: string | undefined): number | undefined => {
  const nanos = nanoseconds(text)
  return nanos === undefined ? undefined : Math.ceil(nanos / 1e9)
}

function hostConfig(
  project: Project,
  service: Service,
  ports: ReadonlyArray<readonly [string, object]>,
  containerOf: ContainerOptions["containerOf"],
): object {
  const { limits, reservations } = service.deploy?.resources ?? {}
  const [first] = byPriority(service).map(([key]) => key)
  const bindings = new Map<string, Array<object>>()
  for (const [port, binding] of ports) bindings.set(port, [...(bindings.get(port) ?? []), binding])
  const mode = (text: string | undefined) =>
    text?.replace(/^service:(.*)$/, (_, name: string) => `container:${containerOf(name)}`)
  const files = [
    ...fileMounts(project.secrets, service.secrets, "/run/secrets/"),
    ...fileMounts(project.configs, service.configs, "/"),
  ]
  return {
    NetworkMode:
      mode(service.network_mode) ?? (first === undefined ? "none" : (project.networks.get(first)?.name ?? first)),
    RestartPolicy: restartPolicy(service),
    PortBindings: Object.fromEntries(bindings),
    ...given("Mounts", [...(service.volumes ?? []).map((mount) => mountOf(project, mount)), ...files]),
    ...given(
      "Tmpfs",
      service.tmpfs &&
        Object.fromEntries(
          service.tmpfs.map((entry) => entry.split(/:(.*)/s).slice(0, 2)).map(([path, how = ""]) => [path, how]),
        ),
    ),
    ...given(
      "VolumesFrom",
      service.volumes_from?.map((entry) =>
        entry.startsWith("container:") ? entry.slice(10) : entry.replace(/^[^:]+/, containerOf),
      ),
    ),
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
    ...given("SecurityOpt", service.security_opt),
    ...given("ShmSize", bytes(service.shm_size)),
    ...given("Sysctls", record(service.sysctls)),
    ...given("Ulimits", convertUlimits(service.ulimits)),
    ...given("PidMode", mode(service.pid)),
    ...given("IpcMode", mode(service.ipc)),
    ...given("UTSMode", service.uts),
    ...given("CgroupnsMode", service.cgroup),
    ...given("Isolation", service.isolation),
    ...given("Annotations", record(service.annotations)),
    ...given("StorageOpt", record(service.storage_opt)),
    ...given("OomKillDisable", service.oom_kill_disable),
    ...given("DeviceCgroupRules", service.device_cgroup_rules),
    ...given("Links", linksOf(service, containerOf)),
    ...given("UsernsMode", service.userns_mode),
    ...given("CgroupParent", service.cgroup_parent),
    ...given("Runtime", service.runtime),
    ...given("OomScoreAdj", number(service.oom_score_adj)),
    ...given(
      "Devices",
      service.devices?.map(({ source = "", target = source, permissions = "rwm" }) => ({
        PathOnHost: source,
        PathInContainer: target,
        CgroupPermissions: permissions,
      })),
    ),
    ...given("DeviceRequests", [...(service.gpus ?? []), ...(reservations?.devices ?? [])].map(deviceRequest)),
    ...given(
      "LogConfig",
      service.logging && { Type: service.logging.driver ?? "", Config: record(service.logging.options) ?? {} },
    ),
    ...resources(service, limits, reservations),
  }
}

const number = (value: Whole | Float | undefined): number | undefined =>
  value === undefined ? undefined : value instanceof Float ? value.value : Number(value)

/** "db", "db:database" */
const linksOf = ({ links = [], external_links = [] }: Service, containerOf: (service: string) => string) => [
  ...links.map((link) => {
    const [service = "", alias = service] = link.split(":")
    return `${containerOf(service)}:${alias}`
  }),
  ...external_links.map((link) => (link.includes(":") ? link : `${link}:${link}`)),
]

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

/** `deploy.restart_policy` counts where there is no `restart`. */
function restartPolicy({ restart, deploy }: Service): object {
  const [name = "", retries = "0"] = (restart ?? "").split(":")
  if (name !== "") return { Name: name, MaximumRetryCount: Number(retries) }
  const { condition, max_attempts = 0 } = deploy?.restart_policy ?? {}
  const names = new Map([
    ["any", "always"],
    ["on-failure", "on-failure"],
  ])
  return {
    Name: names.get(condition ?? "") ?? "no",
    MaximumRetryCount: condition === "on-failure" ? Number(max_attempts) : 0,
  }
}

const portOf = ({ target, published = "", protocol = "tcp", host_ip = "" }: Port): readonly [string, object] => [
  `${target}/${protocol}`,
  { HostIp: host_ip, HostPort: published },
]

function mountOf(
  project: Project,
  { type = "volume", source, target, read_only, bind, volume, tmpfs, image }: Mount,
): object {
  const Source = type === "volume" && source !== undefined ? (project.volumes.get(source)?.name ?? source) : source
  return {
    Type: type,
    Target: target,
    ...given("Source", Source),
    ...given("ReadOnly", read_only),
    ...(type === "bind" && {
      BindOptions: { CreateMountpoint: bind?.create_host_path !== false, ...given("Propagation", bind?.propagation) },
    }),
    ...(volume && { VolumeOptions: { ...given("NoCopy", volume.nocopy), ...given("Subpath", volume.subpath) } }),
    ...(image && { ImageOptions: given("Subpath", image.subpath) }),
    ...(tmpfs && {
      TmpfsOptions: {
        ...given("SizeBytes", bytes(tmpfs.size)),
        ...given("Mode", tmpfs.mode === undefined ? undefined : Number(tmpfs.mode)),
      },
    }),
  }
}

/** Secrets and configs that are files of this machine are mounted as they are. */
const fileMounts = (
  known: Project["secrets"],
  references: Service["secrets"] = [],
  folder: string,
): ReadonlyArray<object> =>
  references.flatMap(({ source = "", target = source }) => {
    const { file } = known.get(source) ?? {}
    const Target = target.startsWith("/") ? target : `${folder}${target}`
    return file === undefined ? [] : [{ Type: "bind", Source: file, Target, ReadOnly: true }]
  })

const deviceRequest = ({ capabilities = ["gpu"], driver = "", count, device_ids = [] }: Device): object => ({
  Driver: driver,
  Count: device_ids.length > 0 ? 0 : Number(count ?? -1),
  DeviceIDs: device_ids,
  Capabilities: [capabilities],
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

/** The service's name and the container's are its names on each network. */
export function endpoints(
  project: Project,
  key: string,
  service: Service,
  container: string,
): Readonly<Record<string, object>> {
  // The first one is the container's own: the others are connected afterwards.
  const entries = byPriority(service).map(([network, own]) => [
    project.networks.get(network)?.name ?? network,
    {
      Aliases: [container, key, ...(own?.aliases ?? [])],
      ...given("IPAMConfig", addressesOf(own)),
      ...given("MacAddress", own?.mac_address),
      ...given("GwPriority", number(own?.gw_priority)),
      ...given("DriverOpts", driverOptionsOf(own)),
    },
  ])
  return Object.fromEntries(entries)
}
