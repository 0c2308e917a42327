import * as Result from "effect/Result"
import type { Labels } from "../../../core/model/common.ts"
import {
  type ContainerKeys,
  containerKeysOf,
  containerLabel,
} from "../../../core/model/labels/values/container-keys.ts"
import { needsOfKeys } from "../../../core/model/labels/values/needs.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { defined } from "../../decoder.ts"
import { hostConfig, seccompProfilePath } from "../../engine/container-body.ts"
import type { ReadFile } from "../../load.ts"
import type { Project, Service } from "../../spec/types.ts"
import { type Bound, bindPorts } from "./host-addresses.ts"
import { withSecurityOption } from "./privileges.ts"
import { restricts } from "./restrictions.ts"
import type { ServiceKeys } from "./service-keys.ts"

/** Keys that become members of HostConfig exactly as in `compose up`. */
const hostConfigKeys = [
  "annotations",
  "blkio_config",
  "cgroup",
  "cgroup_parent",
  "cpu_period",
  "cpu_quota",
  "cpu_shares",
  "cpuset",
  "device_cgroup_rules",
  "devices",
  "gpus",
  "ipc",
  "oom_kill_disable",
  "pid",
  "privileged",
  "runtime",
  "shm_size",
  "tmpfs",
  "userns_mode",
  "uts",
] as const satisfies ReadonlyArray<keyof Service>

const separateTasks = "tasks may run on different nodes"

/** What to write in place of a key that refers to another container. */
const sharingAdvice: Readonly<Record<string, string>> = {
  network_mode: `${separateTasks}. Put the services on one network and connect by service name`,
  ipc: `${separateTasks}. Run both programs in one container`,
  pid: `${separateTasks}. Run both programs in one container`,
}

/**
 * Adds the container keys that the cluster can honour to a service's spec. `readFile` takes paths relative to the
 * project.
 */
export function withContainerKeys(
  plain: ServiceSpec,
  keys: ServiceKeys,
  project: Project,
  readFile: ReadFile,
): ServiceSpec {
  const present = containerKeysOf(keys.deployed?.TaskTemplate)
  let kept: ContainerKeys = {}
  let spec = plain
  for (const [key, members, option] of partsOf(keys, project, readFile)) {
    const isRestriction = restricts(option ? { security_opt: [option] } : { [key]: Reflect.get(keys.service, key) })
    const native =
      option && keys.candidates.ignoresContainerKeys && keys.candidates.appliesPrivileges
        ? withSecurityOption(spec, option)
        : undefined
    if (native) {
      spec = native
      continue
    }
    const parsed = containerLabel.parse(JSON.stringify(members))
    if (Result.isFailure(parsed)) {
      const isShared = /^(service|container):/.test(String(Reflect.get(keys.service, key)))
      const reason = (isShared ? sharingAdvice[key] : undefined) ?? parsed.failure
      if (isRestriction) keys.refuse(key, reason)
      else keys.drop(key, reason)
      continue
    }
    const part = parsed.success
    // A key that sets nothing, such as `privileged: false`, needs nothing from the cluster.
    if (Object.keys(part).length === 0) continue
    const isInEffect = Object.keys(part).every((member) => member in present)
    if (keys.keeps(key, { needs: needsOfKeys(part), isInEffect, isRestriction })) kept = merged(kept, part)
  }
  const bound: Bound = kept.NetworkMode === undefined ? bindPorts(spec, keys) : { spec: withoutNetworks(spec) }
  const all = { ...kept, ...(bound.HostAddresses && { HostAddresses: bound.HostAddresses }) }
  return withContainerLabels(bound.spec, (labels) => containerLabel.written(labels, all), Object.keys(all).length > 0)
}

/**
 * Changes the labels of a service's containers. If `isChanged` is false, the spec is returned as it is, including any
 * such label that the user wrote by hand.
 */
export function withContainerLabels(
  spec: ServiceSpec,
  change: (labels: Labels | undefined) => Labels,
  isChanged: boolean,
): ServiceSpec {
  if (!isChanged) return spec
  const container = spec.TaskTemplate.ContainerSpec
  const ContainerSpec = { ...container, Labels: change(container?.Labels) }
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec } }
}

type Part = readonly [key: string, members: object, securityOption?: string]

/** Yields each container key that the service has, with the members of the Engine API that it sets. */
function* partsOf(keys: ServiceKeys, project: Project, readFile: ReadFile): Generator<Part> {
  const { service } = keys
  const membersFor = (part: Service): object => {
    // `hostConfig` sets these three for every container, so they belong to no key.
    const always = { NetworkMode: undefined, RestartPolicy: undefined, PortBindings: undefined }
    return { ...hostConfig(project, part, []), ...always }
  }
  for (const key of hostConfigKeys) if (service[key] !== undefined) yield [key, membersFor({ [key]: service[key] })]
  const devices = service.deploy?.resources?.reservations?.devices
  if (devices)
    yield [
      "deploy.resources.reservations.devices",
      membersFor({ deploy: { resources: { reservations: { devices } } } }),
    ]
  if (service.domainname) yield ["domainname", { Domainname: service.domainname }]
  if (service.network_mode === "bridge") keys.drop("network_mode", "services use overlay networks. Remove the key")
  else if (service.network_mode) yield ["network_mode", { NetworkMode: service.network_mode }]
  // Yield each option separately, so that no-new-privileges stays if another one is not allowed.
  for (const option of service.security_opt ?? []) {
    const complete = withProfile(option, readFile)
    if (Result.isFailure(complete)) keys.refuse("security_opt", complete.failure)
    else yield ["security_opt", { SecurityOpt: [complete.success] }, complete.success]
  }
}

/**
 * Replaces a seccomp profile's path with its text, because the engine takes the text and the nodes do not have the
 * file.
 */
function withProfile(option: string, readFile: ReadFile): Result.Result<string, string> {
  const path = seccompProfilePath(option)
  if (path === undefined) return Result.succeed(option)
  return Result.map(readFile(path), (bytes) => `seccomp=${compactJson(new TextDecoder().decode(bytes))}`)
}

/**
 * Removes the white space between the tokens of a JSON text. Parsing it instead would round a profile's 64-bit numbers.
 */
const compactJson = (text: string): string => text.replace(/("(?:[^"\\]|\\.)*")|\s+/g, "$1")

/** Merges two sets of container keys. The two list members that can come from several keys are concatenated. */
const merged = (a: ContainerKeys, b: ContainerKeys): ContainerKeys => ({
  ...a,
  ...b,
  ...(a.DeviceRequests && b.DeviceRequests && { DeviceRequests: [...a.DeviceRequests, ...b.DeviceRequests] }),
  ...(a.SecurityOpt && b.SecurityOpt && { SecurityOpt: [...a.SecurityOpt, ...b.SecurityOpt] }),
})

/**
 * Removes a service's networks and ports. The engine also discards the ports of a container on the host's network or on
 * none.
 */
const withoutNetworks = (spec: ServiceSpec): ServiceSpec => ({
  ...spec,
  TaskTemplate: defined<ServiceSpec["TaskTemplate"]>({ ...spec.TaskTemplate, Networks: undefined }),
  EndpointSpec: {},
})
