import * as Result from "effect/Result"
import { cleanPath } from "../../../go/path.ts"
import { parseAddress } from "../../../ip.ts"
import { checkKindOfTask } from "../../check.ts"
import type { Labels } from "../../common.ts"
import type { OfferedFeature } from "../../features.ts"
import { shippedImagesOf } from "../../shipped-image.ts"
import type { TaskSpec } from "../../task-spec.ts"
import { type ContainerKeys, containerLabel, type DeviceRequest } from "./container-keys.ts"
import { type Hooks, hooksLabel } from "./hooks.ts"
import { type Allowance, amdDriver, ignoresLabels, type Offer } from "./offer.ts"

/** Something that a node must have for a task. The deploy, the scheduler and the agent all decide by this. */
export type Need =
  | { readonly kind: "feature"; readonly name: OfferedFeature }
  | { readonly kind: "allowance"; readonly name: Allowance }
  | { readonly kind: "device" | "device driver" | "runtime" | "address"; readonly name: string }
  | { readonly kind: "CPUs"; readonly count: number }
  /** A number of GPUs. Without `driver`, those of any vendor will do. */
  | { readonly kind: "GPUs"; readonly count: number; readonly driver?: string }
  /**
   * Stands for a malformed label, and no node meets it. Managers refuse such labels, but those of an earlier release
   * may have stored one.
   */
  | { readonly kind: "valid label"; readonly error: string }

const none: ReadonlyArray<Need> = []
const known = new WeakMap<Labels, ReadonlyArray<Need>>()

export function needsOf(spec: TaskSpec | undefined): ReadonlyArray<Need> {
  let needs = needsOfLabels(spec?.ContainerSpec?.Labels)
  if (shippedImagesOf(spec).length > 0) needs = [...needs, { kind: "feature", name: "shipped-images" }]
  // An older agent would stop a watching check when it fails.
  if (checkKindOfTask(spec) === "watching") needs = [...needs, { kind: "feature", name: "checks" }]
  return needs
}

function needsOfLabels(labels: Labels | undefined): ReadonlyArray<Need> {
  if (labels === undefined || !(containerLabel.isIn(labels) || hooksLabel.isIn(labels))) return none
  const needs = known.get(labels) ?? [
    ...needsIn(containerLabel.read(labels), needsOfKeys),
    ...needsIn(hooksLabel.read(labels), needsOfHooks),
  ]
  known.set(labels, needs)
  return needs
}

const needsIn = <A extends object>(
  label: Result.Result<A, string>,
  needsOfValue: (value: A) => ReadonlyArray<Need>,
): ReadonlyArray<Need> => {
  if (Result.isFailure(label)) return [{ kind: "valid label", error: label.failure }]
  return Object.keys(label.success).length === 0 ? none : needsOfValue(label.success)
}

export function needsOfHooks({ PreStart = [], PostStart = [], PreStop = [] }: Hooks): ReadonlyArray<Need> {
  const feature: Need = { kind: "feature", name: "hooks" }
  const isPrivileged = [...PreStart, ...PostStart, ...PreStop].some(({ Privileged }) => Privileged)
  return isPrivileged ? [feature, { kind: "allowance", name: "privileged" }] : [feature]
}

export function needsOfKeys(keys: ContainerKeys): ReadonlyArray<Need> {
  const needs: Array<Need> = [{ kind: "feature", name: "container-keys" }]
  for (const name of allowancesFor(keys)) needs.push({ kind: "allowance", name })
  for (const path of devicePaths(keys)) needs.push({ kind: "device", name: cleanPath(path) })
  for (const request of keys.DeviceRequests ?? []) needs.push(...needsOfRequest(request))
  if (keys.Runtime) needs.push({ kind: "runtime", name: keys.Runtime })
  if (keys.CpusetCpus) needs.push({ kind: "CPUs", count: highest(keys.CpusetCpus.split(/[,-]/)) + 1 })
  for (const { HostIp } of keys.HostAddresses ?? []) {
    const address = parseAddress(HostIp)
    if (address?.range() !== "loopback") needs.push({ kind: "address", name: String(address) })
  }
  return needs
}

/**
 * Matches the security options that anybody can set through Privileges in a service's spec. Any other option may grant
 * more, now or in a later engine.
 */
const ordinarySecurityOption = /^(no-new-privileges|seccomp|apparmor|label)([=:]|$)/

/**
 * Matches the annotations that a runtime acts on. For example, runc passes `org.systemd.*` to systemd, and crun can run
 * programs for `run.oci.*`.
 */
const runtimeAnnotation = /^(org\.systemd\.|run\.oci\.|module\.wasm\.|io\.(katacontainers|containerd)\.|dev\.gvisor\.)/

/** Matches the runtimes that add the devices which a container's environment asks for. */
const deviceRuntime = /nvidia|amd/

function allowancesFor(keys: ContainerKeys): ReadonlyArray<Allowance> {
  const { SecurityOpt = [], Annotations = {}, Runtime = "" } = keys
  const namespaces = [keys.CgroupnsMode, keys.IpcMode, keys.NetworkMode, keys.PidMode, keys.UsernsMode, keys.UTSMode]
  const needed: Array<Allowance> = []
  if (
    keys.Privileged ||
    SecurityOpt.some((option) => !ordinarySecurityOption.test(option)) ||
    Object.keys(Annotations).some((name) => runtimeAnnotation.test(name))
  )
    needed.push("privileged")
  if (keys.Devices || keys.DeviceRequests || keys.DeviceCgroupRules || deviceRuntime.test(Runtime))
    needed.push("devices")
  if (namespaces.includes("host")) needed.push("host-namespaces")
  return needed
}

function devicePaths(keys: ContainerKeys): ReadonlySet<string> {
  const limited = [
    keys.BlkioWeightDevice,
    keys.BlkioDeviceReadBps,
    keys.BlkioDeviceReadIOps,
    keys.BlkioDeviceWriteBps,
    keys.BlkioDeviceWriteIOps,
  ].flatMap((devices) => devices?.map(({ Path }) => Path) ?? [])
  return new Set([...(keys.Devices ?? []).map(({ PathOnHost }) => PathOnHost), ...limited])
}

/**
 * The engine's GPU drivers with their capabilities. A request that names no driver gets one that has all capabilities
 * in one of its lists.
 */
const gpuDrivers: ReadonlyArray<readonly [name: string, capabilities: ReadonlyArray<string>]> = [
  ["nvidia", ["gpu", "nvidia", "compute", "compat32", "graphics", "utility", "video", "display"]],
  ["amd", ["gpu", "amd"]],
]

function needsOfRequest({
  Driver,
  Count = 0,
  DeviceIDs = [],
  Capabilities = [["gpu"]],
}: DeviceRequest): ReadonlyArray<Need> {
  if (Driver === "cdi") return DeviceIDs.map((name) => ({ kind: "device", name }))
  const [driver, another] = gpuDrivers
    .filter(([name, has]) =>
      Driver ? name === Driver : Capabilities.some((all) => all.every((one) => has.includes(one))),
    )
    .map(([name]) => name)
  if (driver === undefined) return [{ kind: "device driver", name: Driver || `for ${Capabilities.join(" or ")}` }]
  // GPUs can also be named by UUIDs, which nodes do not report.
  const byNumber = highest(DeviceIDs.filter((id) => /^\d+$/.test(id))) + 1
  return [{ kind: "GPUs", count: Math.max(1, Count, DeviceIDs.length, byNumber), ...(!another && { driver }) }]
}

function gpuCount({ gpus, devices }: Offer, driver: string | undefined): number {
  const nvidia = driver === "amd" ? 0 : gpus.length
  if (driver === "nvidia" || !devices.includes(amdDriver)) return nvidia
  // Each AMD GPU has a render node, but a long list of devices may not name them.
  return Math.max(nvidia, 1, devices.filter((path) => path.startsWith("/dev/dri/renderD")).length)
}

const highest = (numbers: ReadonlyArray<string>): number => numbers.reduce((max, one) => Math.max(max, Number(one)), -1)

export function isMet(need: Need, offer: Offer): boolean {
  if (offer.features.includes(ignoresLabels)) return true
  switch (need.kind) {
    case "feature":
      return offer.features.includes(need.name)
    case "allowance":
      return offer.allowed.includes(need.name)
    case "device":
      return offer.devices.some((device) => coversDevice(device, need.name))
    case "runtime":
      return offer.runtimes.includes(need.name)
    case "address":
      return offer.addresses.includes(need.name)
    case "GPUs":
      return gpuCount(offer, need.driver) >= need.count
    case "CPUs":
      return offer.cpus >= need.count
    case "device driver":
    case "valid label":
      return false
  }
}

/**
 * Whether a node's reported device satisfies a wanted one. The engine takes a folder, such as /dev/dri, to mean all
 * devices in it.
 */
const coversDevice = (reported: string, wanted: string): boolean =>
  reported === wanted ||
  reported.startsWith(`${wanted}/`) ||
  (reported.endsWith("/*") && wanted.startsWith(reported.slice(0, -1)))

/**
 * Whether a running task must stop when its node no longer meets the need. It keeps running when a device is unplugged
 * or its engine stops describing itself, as it would under docker compose.
 */
export const isLasting = ({ kind }: Need): boolean =>
  kind === "feature" || kind === "allowance" || kind === "valid label"

/** Describes a need, worded to follow "needs". */
export function describeNeed(need: Need): string {
  switch (need.kind) {
    case "feature":
      return "a newer Drydock"
    case "allowance":
      return `'drydock daemon --allow ${need.name}'`
    case "GPUs":
      if (need.driver === undefined) return need.count === 1 ? "a GPU" : `${need.count} GPUs`
      return need.count === 1
        ? `an ${need.driver.toUpperCase()} GPU`
        : `${need.count} ${need.driver.toUpperCase()} GPUs`
    case "CPUs":
      return `${need.count} CPUs`
    case "valid label":
      return `a valid label (${need.error})`
    default:
      return `the ${need.kind} ${need.name}`
  }
}
