import {
  always,
  bool,
  int64,
  listOf,
  struct,
  type TypeOf,
  text,
  texts,
  uint32,
  uint64,
} from "../../../go/json/types.ts"
import { parseAddress } from "../../../ip.ts"
import type { PortConfig } from "../../endpoint.ts"
import type { TaskSpec } from "../../task-spec.ts"
import { JsonLabel, wordError } from "./json-label.ts"

const throttles = listOf(struct("ThrottleDevice", { Path: always(text), Rate: always(uint64) }))

/** The address of the host at which a port in host mode is published. */
const HostAddress = struct("HostAddress", {
  HostIp: always(text),
  TargetPort: always(uint32),
  PublishedPort: uint32,
  Protocol: always(text),
})
export interface HostAddress extends TypeOf<typeof HostAddress> {}

const DeviceRequest = struct("DeviceRequest", {
  Driver: text,
  Count: int64,
  DeviceIDs: listOf(text),
  Capabilities: listOf(listOf(text)),
  Options: texts,
})
export interface DeviceRequest extends TypeOf<typeof DeviceRequest> {}

/**
 * Settings of a container that a ContainerSpec lacks. Except for the first two, they are members of the Engine API's
 * HostConfig. Each new member needs a decision in needs.ts: these go to the engine as they are.
 */
const ContainerKeys = struct("ContainerKeys", {
  Domainname: text,
  HostAddresses: listOf(HostAddress),
  Annotations: texts,
  BlkioWeight: uint32,
  BlkioWeightDevice: listOf(struct("WeightDevice", { Path: always(text), Weight: always(uint32) })),
  BlkioDeviceReadBps: throttles,
  BlkioDeviceReadIOps: throttles,
  BlkioDeviceWriteBps: throttles,
  BlkioDeviceWriteIOps: throttles,
  CgroupnsMode: text,
  CgroupParent: text,
  CpuPeriod: int64,
  CpuQuota: int64,
  CpusetCpus: text,
  CpuShares: uint64,
  DeviceCgroupRules: listOf(text),
  DeviceRequests: listOf(DeviceRequest),
  Devices: listOf(
    struct("DeviceMapping", {
      PathOnHost: always(text),
      PathInContainer: always(text),
      CgroupPermissions: always(text),
    }),
  ),
  IpcMode: text,
  NetworkMode: text,
  OomKillDisable: bool,
  PidMode: text,
  Privileged: bool,
  Runtime: text,
  SecurityOpt: listOf(text),
  ShmSize: uint64,
  Tmpfs: texts,
  UsernsMode: text,
  UTSMode: text,
})
export interface ContainerKeys extends TypeOf<typeof ContainerKeys> {}

/**
 * The label that carries the container keys. It is on a service's containers, so that a change replaces its tasks and a
 * rollback restores it.
 */
export const containerLabel: JsonLabel<ContainerKeys> = new JsonLabel("drydock.container", ContainerKeys, {}, keysError)

export const containerKeysOf = (spec: TaskSpec | undefined): ContainerKeys =>
  containerLabel.value(spec?.ContainerSpec?.Labels)

/** A container label with the ports to expose: "80/tcp,53/udp". */
export const exposeLabel = "drydock.expose"

/** A security option that clients implement: the engine does not know it. */
export const unmaskedPaths = "systempaths=unconfined"

export const isAddressOf = (address: HostAddress, port: PortConfig): boolean =>
  address.TargetPort === port.TargetPort &&
  address.Protocol === (port.Protocol ?? "tcp") &&
  (address.PublishedPort ?? 0) === (port.PublishedPort ?? 0)

const bindingOf = ({ PublishedPort = 0, TargetPort, Protocol = "tcp" }: HostAddress | PortConfig): string =>
  `${PublishedPort}:${TargetPort}/${Protocol}`

/**
 * A cache of each spec's host addresses by port. A range has an entry for each of its ports, and each port is looked
 * up.
 */
const hostIps = new WeakMap<TaskSpec, Map<string, ReadonlyArray<string>>>()

/** The addresses at which a port in host mode is published; none means all. */
export function hostIpsOf(spec: TaskSpec, port: PortConfig): ReadonlyArray<string> {
  let byBinding = hostIps.get(spec)
  if (byBinding === undefined) {
    byBinding = new Map()
    for (const address of containerKeysOf(spec).HostAddresses ?? [])
      byBinding.set(bindingOf(address), [...(byBinding.get(bindingOf(address)) ?? []), address.HostIp])
    hostIps.set(spec, byBinding)
  }
  return byBinding.size === 0 ? [] : (byBinding.get(bindingOf(port)) ?? [])
}

/**
 * Validates the container keys. Joining another container's namespace is refused: a task must not reach into a
 * container that happens to share its node.
 */
function keysError(keys: ContainerKeys): string | undefined {
  const { CpusetCpus, Devices = [], HostAddresses = [] } = keys
  const device = Devices.find(({ PathOnHost }) => !PathOnHost.startsWith("/"))
  return (
    wordError("CgroupnsMode", keys.CgroupnsMode, ["host", "private"]) ??
    wordError("IpcMode", keys.IpcMode, ["host", "private", "shareable", "none"]) ??
    wordError("NetworkMode", keys.NetworkMode, ["host", "none"]) ??
    wordError("PidMode", keys.PidMode, ["host"]) ??
    wordError("UsernsMode", keys.UsernsMode, ["host"]) ??
    wordError("UTSMode", keys.UTSMode, ["host"]) ??
    (CpusetCpus === undefined || /^\d+(-\d+)?(,\d+(-\d+)?)*$/.test(CpusetCpus)
      ? undefined
      : `CpusetCpus must be like 0-3,6, not ${JSON.stringify(CpusetCpus)}`) ??
    (device && `the device ${JSON.stringify(device.PathOnHost)} is not an absolute path`) ??
    HostAddresses.map(addressError).find((error) => error !== undefined)
  )
}

const addressError = ({ HostIp, Protocol }: HostAddress): string | undefined =>
  parseAddress(HostIp) === undefined
    ? `${JSON.stringify(HostIp)} is not an IP address`
    : wordError("Protocol", Protocol, ["tcp", "udp", "sctp"])
