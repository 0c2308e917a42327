import { type Json, listAt, objectAt } from "../../../nodes/api/http/json.ts"
import type { SimulatedContainer } from "../engine/containers/container.ts"
import { linksOf } from "../engine/containers/container.ts"
import { simulatedDevices } from "../engine/description.ts"

/** What the checks of a container's settings need to know about its host. */
interface Machine {
  readonly cpus: number
  readonly find: (name: string) => SimulatedContainer | undefined
}

const text = (host: Json, key: string): string => (typeof host[key] === "string" ? host[key] : "")
const number = (host: Json, key: string): number => (typeof host[key] === "number" ? host[key] : 0)
const texts = (host: Json, key: string): ReadonlyArray<string> => listAt(host, key).map(String)

const isGiven = (value: unknown): boolean =>
  typeof value === "object" && value !== null ? Object.keys(value).length > 0 : Boolean(value)

/** The settings that conflict with sharing another container's network, and Docker's words for each. */
const ownNetwork: ReadonlyArray<readonly [key: string, why: string]> = [
  ["Hostname", "hostname and the network mode"],
  ["Links", "container type network can't be used with links. This would result in undefined behavior"],
  ["Dns", "dns and the network mode"],
  ["ExtraHosts", "custom host-to-IP mapping and the network mode"],
  ["PortBindings", "port publishing and the container type network mode"],
  ["PublishAllPorts", "port publishing and the container type network mode"],
  ["ExposedPorts", "port exposing and the container type network mode"],
]

/**
 * The checks of a HostConfig. Each validates one setting, with Docker's message. Most settings have no effect here, but
 * are still validated.
 */
const checks: ReadonlyArray<(host: Json, machine: Machine, config: Json) => string | false | undefined> = [
  (host, _, config) => {
    const mode = text(host, "NetworkMode")
    if (mode === "container:") return "invalid network mode: invalid container format container:<name|id>"
    const shares = mode.startsWith("container:")
    const [, why] = (shares && ownNetwork.find(([key]) => isGiven(host[key]) || isGiven(config[key]))) || []
    if (why) return `conflicting options: ${why}`
    if (mode === "host" && isGiven(host.Links))
      return "conflicting options: host type networking can't be used with links. This would result in undefined behavior"
    return host.UTSMode === "host" && isGiven(config.Hostname) && "conflicting options: hostname and the UTS mode"
  },
  (_host, _, config) => {
    const networks = Object.keys(objectAt(config, "NetworkingConfig", "EndpointsConfig"))
    const isWrong = networks.length > 1 && networks.includes("none")
    return (
      isWrong && "container cannot be connected to multiple networks with one of the networks in private (none) mode"
    )
  },
  (_host, _, config) => {
    const isShort = (key: string): boolean => {
      const nanos = number(objectAt(config, "Healthcheck"), key)
      return nanos !== 0 && nanos < 1e6
    }
    const wrong = ["Interval", "Timeout", "StartPeriod", "StartInterval"].find(isShort)
    return wrong && `${wrong} in Healthcheck cannot be less than 1ms`
  },
  (host) =>
    !/^(|runc|io\.containerd\.runc\.v2)$/.test(text(host, "Runtime")) &&
    `unknown or invalid runtime name: ${text(host, "Runtime")}`,
  (host) =>
    !/^(|none|host|private|shareable|container:.+)$/.test(text(host, "IpcMode")) &&
    `invalid IPC mode: ${text(host, "IpcMode")}`,
  (host, { find }) => {
    const [missing] = ["IpcMode", "PidMode"]
      .flatMap((key) => /^container:(.+)$/.exec(text(host, key))?.[1] ?? [])
      .concat(texts(host, "VolumesFrom").map((from) => from.replace(/:.*/, "")))
      .filter((name) => !find(name))
    return missing && `No such container: ${missing}`
  },
  (host) => {
    const modes = texts(host, "VolumesFrom").map((from) => from.split(":")[1] ?? "")
    const wrong = modes.find((mode) => !/^(|(r[ow]|z|nocopy)(,(r[ow]|z|nocopy))*)$/i.test(mode))
    return wrong && `invalid mode: ${wrong}`
  },
  (host, { find }) => {
    // On a user-defined network, a link is only a DNS alias, so its target need not exist yet.
    if (!/^(|default|bridge|none)$/.test(text(host, "NetworkMode"))) return undefined
    const missing = linksOf(host.Links)
      .map(({ name }) => name)
      .find((name) => !find(name))
    return missing && `could not get container for ${missing}: No such container: ${missing}`
  },
  (host) => {
    const known = /^(label|apparmor|seccomp|no-new-privileges|writable-cgroups|systempaths)([=:]|$)/
    const wrong = texts(host, "SecurityOpt").find((option) => !known.test(option))
    return wrong && `invalid --security-opt 2: ${JSON.stringify(wrong)}`
  },
  (host, { cpus }) => {
    const asked = text(host, "CpusetCpus")
    const isThere = asked.split(/[,-]/).every((cpu) => Number(cpu) < cpus)
    return !isThere && `Requested CPUs are not available - requested ${asked}, available: 0-${cpus - 1}`
  },
  (host) => {
    const [memory = 0, swap = 0, reserved = 0] = ["Memory", "MemorySwap", "MemoryReservation"].map((key) =>
      number(host, key),
    )
    if (memory > 0 && memory < 6 * 2 ** 20) return "Minimum memory limit allowed is 6MB"
    if (memory === 0 && swap > 0) return "You should always set the Memory limit when using Memoryswap limit, see usage"
    if (swap > 0 && swap < memory) return "Minimum memoryswap limit should be larger than memory limit, see usage"
    const isTooMuch = memory > 0 && reserved > memory
    return isTooMuch && "Minimum memory limit can not be less than memory reservation limit, see usage"
  },
  (host) => {
    const { Name = "", MaximumRetryCount = 0 } = objectAt(host, "RestartPolicy")
    if (!/^(|no|always|on-failure|unless-stopped)$/.test(String(Name)))
      return `invalid restart policy: unknown policy '${Name}'; use one of 'no', 'always', 'on-failure', or 'unless-stopped'`
    if (Number(MaximumRetryCount) < 0) return "invalid restart policy: maximum retry count cannot be negative"
    const isWrong = Name !== "on-failure" && Number(MaximumRetryCount) > 0
    return isWrong && "invalid restart policy: maximum retry count can only be used with 'on-failure'"
  },
  (host) => {
    const known =
      /^(|r[ow]|(no)?(suid|exec|dev|atime|diratime)|relatime|strictatime|(size|mode|uid|gid|nr_inodes|nr_blocks|mpol)=.*)$/
    const words = Object.values(objectAt(host, "Tmpfs")).flatMap((options) => String(options).split(","))
    const wrong = words.find((word) => !known.test(word))
    return wrong && `invalid tmpfs option ${JSON.stringify(wrong)}`
  },
  (host) => {
    const [option] = Object.keys(objectAt(host, "StorageOpt"))
    if (option === undefined) return undefined
    const needsQuota = "--storage-opt is supported only for overlay over xfs with 'pquota' mount option"
    return option === "size" ? needsQuota : `Unknown option ${option}`
  },
  (host) =>
    number(host, "NanoCpus") > 0 &&
    number(host, "CpuQuota") > 0 &&
    "Conflicting options: Nano CPUs and CPU Quota cannot both be set",
  (host) =>
    number(host, "CpuShares") < 0 &&
    `invalid CPU shares (${number(host, "CpuShares")}): value must be a positive integer`,
  (host) =>
    !/^(|default)$/.test(text(host, "Isolation")) &&
    `invalid isolation (${text(host, "Isolation")}): linux only supports 'default'`,
  (host) => {
    const [request] = listAt(host, "DeviceRequests")
    const { Driver = "", Capabilities = [] } = objectAt(request)
    const wanted = Array.isArray(Capabilities) ? Capabilities.map((all) => `[${[all].flat().join(" ")}]`).join(" ") : ""
    return (
      request !== undefined && `could not select device driver ${JSON.stringify(Driver)} with capabilities: [${wanted}]`
    )
  },
  (host) => {
    const paths = listAt(host, "Devices").map((device) => text(objectAt(device), "PathOnHost"))
    const missing = paths.find((path) => !simulatedDevices.includes(path))
    return (
      missing &&
      `error gathering device information while adding custom device ${JSON.stringify(missing)}: no such file or directory`
    )
  },
]

/** The engine's reason for refusing a HostConfig. */
export const hostConfigError = (host: Json, machine: Machine, config: Json = {}): string | undefined =>
  checks.map((check) => check(host, machine, config)).find((wrong) => typeof wrong === "string" && wrong !== "") ||
  undefined

const withoutEffect: Readonly<Record<string, string>> = {
  Devices: "--device",

  PidMode: "--pid",
  Sysctls: "--sysctl",
}

/** Warnings for requested settings that the simulation ignores. */
export const hostConfigWarnings = (host: Json): ReadonlyArray<string> => [
  ...(host.NetworkMode === "host" && isGiven(host.PortBindings)
    ? ["Published ports are discarded when using host network mode"]
    : []),
  ...Object.entries(withoutEffect).flatMap(([key, option]) =>
    isGiven(host[key]) && host[key] !== "host" ? [`${option} has no effect in a simulation`] : [],
  ),
]
