import * as Effect from "effect/Effect"
import * as Predicate from "effect/Predicate"
import type { ApiError } from "../../../core/errors.ts"
import { type Json, objectAt } from "../../../nodes/api/http/json.ts"
import type { Call } from "../../../nodes/api/http/route.ts"

/** The field names in an engine's requests about containers (moby api/types/container, network, mount and registry). */
const members =
  "Aliases Annotations AttachStderr AttachStdin AttachStdout AutoRemove BindOptions Binds CapAdd CapDrop CgroupParent CgroupnsMode Cmd Config " +
  "ConsoleSize Container CpuPeriod CpuQuota CpuRealtimePeriod CpuRealtimeRuntime CpuShares CpusetCpus CpusetMems CreateMountpoint Detach DetachKeys DeviceRequests Devices Dns DnsOptions DnsSearch " +
  "Domainname Driver DriverConfig DriverOpts EndpointConfig EndpointsConfig Entrypoint Env ExposedPorts ExtraHosts Force GroupAdd Healthcheck " +
  "HostConfig HostIp HostPort Hostname IPAMConfig IPv4Address IPv6Address Image Init Interval IpcMode Isolation Labels Links LogConfig MacAddress " +
  "MaximumRetryCount Memory MemoryReservation MemorySwap Mode Mounts Name NanoCpus NetworkMode NetworkingConfig NoCopy OomKillDisable OomScoreAdj OpenStdin " +
  "Options PidMode PidsLimit PortBindings Privileged Propagation PublishAllPorts ReadOnly ReadonlyRootfs RestartPolicy Retries Runtime SecurityOpt Shell " +
  "ShmSize SizeBytes Source StartInterval StartPeriod StdinOnce StopSignal StopTimeout StorageOpt Subpath Sysctls Target Test Timeout Tmpfs TmpfsOptions " +
  "Tty Type Ulimits User Volumes VolumeDriver VolumeOptions VolumesFrom WorkingDir username password identitytoken"

const names = new Map(members.split(" ").map((name) => [name.toLowerCase(), name]))

/** The fields that are maps, whose keys the client chooses. */
const maps = new Set(
  "Annotations DriverOpts EndpointsConfig ExposedPorts Labels Options PortBindings StorageOpt Sysctls Tmpfs Volumes".split(
    " ",
  ),
)

/** A value with its fields spelled as in the API. Like Go, the engine accepts them in any case. */
export function named(value: unknown, isMap = false): unknown {
  if (Array.isArray(value)) return value.map((one) => named(one))
  if (!Predicate.isObject(value)) return value
  const entries = Object.entries(value).map(([key, one]) => {
    const name = isMap ? key : (names.get(key.toLowerCase()) ?? key)
    // A command may be a single string, which is then its only word.
    if (!isMap && ["Cmd", "Entrypoint"].includes(name) && typeof one === "string") return [name, [one]] as const
    return [name, named(one, !isMap && maps.has(name))] as const
  })
  return Object.fromEntries(entries)
}

/** The body of a request to a simulated engine. */
export const engineBody = (call: Call): Effect.Effect<Json, ApiError> =>
  Effect.map(call.body, (body) => objectAt(named(body)))
