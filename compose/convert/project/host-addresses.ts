import { parseAddress } from "../../../core/ip.ts"
import { jobSizeOf, modeOf, replicasOf } from "../../../core/model/defaults.ts"
import type { PortConfig } from "../../../core/model/endpoint.ts"
import { containerKeysOf, type HostAddress, isAddressOf } from "../../../core/model/labels/values/container-keys.ts"
import { needsOfKeys } from "../../../core/model/labels/values/needs.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import type { Port } from "../../spec/types.ts"
import type { ServiceKeys } from "./service-keys.ts"

export interface Bound {
  readonly spec: ServiceSpec
  readonly HostAddresses?: ReadonlyArray<HostAddress>
}

/**
 * Applies `host_ip`. The routing mesh listens on all addresses, so such a port is published in host mode, on its task's
 * node.
 */
export function bindPorts(spec: ServiceSpec, keys: ServiceKeys): Bound {
  const present = containerKeysOf(keys.deployed?.TaskTemplate).HostAddresses
  const HostAddresses = (keys.service.ports ?? []).flatMap((port) => {
    const addresses = addressesOf(port)
    if (addresses.length === 0) return []
    const isKept = keys.keeps("ports.host_ip", {
      needs: needsOfKeys({ HostAddresses: addresses }),
      isInEffect: present?.some(({ TargetPort }) => TargetPort === port.target) ?? false,
      nodes: addresses[0]?.PublishedPort ? tasksAtOnce(spec) : 1,
      isRestriction: true,
    })
    return isKept ? addresses : []
  })
  if (HostAddresses.length === 0) return { spec }

  const Ports = inHostMode(spec.EndpointSpec?.Ports ?? [], HostAddresses)
  const ordered = HostAddresses.some(({ PublishedPort }) => PublishedPort) ? stoppingFirst(spec, keys) : spec
  return { spec: { ...ordered, EndpointSpec: { ...spec.EndpointSpec, Ports } }, HostAddresses }
}

/** Switches the ports that are bound to one of `addresses` to host mode. */
function inHostMode(
  ports: ReadonlyArray<PortConfig>,
  addresses: ReadonlyArray<HostAddress>,
): ReadonlyArray<PortConfig> {
  const seen = new Set<string>()
  return ports.flatMap((port) => {
    if (!addresses.some((address) => isAddressOf(address, port))) return port

    // A port that is bound to both an IPv4 and an IPv6 address is still one port of the service.
    const bound: PortConfig = { ...port, PublishMode: "host" }
    const key = JSON.stringify(bound)
    if (seen.has(key)) return []
    seen.add(key)
    return bound
  })
}

/**
 * Changes `start-first` to `stop-first`, because a replacement cannot start on its node while the old task holds the
 * port.
 */
function stoppingFirst(spec: ServiceSpec, keys: ServiceKeys): ServiceSpec {
  let result = spec
  for (const config of ["UpdateConfig", "RollbackConfig"] as const)
    if (spec[config]?.Order === "start-first")
      result = { ...result, [config]: { ...spec[config], Order: "stop-first" } }
  if (result !== spec) keys.note("is updated and rolled back stop-first: two tasks cannot share a port on one address")
  return result
}

/**
 * The host addresses of a port with `host_ip`: one for each port of a range, as in the service's spec. None for 0.0.0.0
 * or `::`.
 */
function addressesOf({ host_ip = "", target = 0, published = "", protocol = "tcp" }: Port): ReadonlyArray<HostAddress> {
  if (host_ip === "" || parseAddress(host_ip)?.range() === "unspecified") return []
  const address = { HostIp: host_ip, TargetPort: Number(target), Protocol: protocol.toLowerCase() }
  const [from = 0, to = from] = published.split("-").map(Number)
  if (from === 0) return [address]
  return Array.from({ length: to - from + 1 }, (_, i) => ({ ...address, PublishedPort: from + i }))
}

/**
 * How many of a service's tasks run at once, or 1 for a global service or job. Each needs its own node, because only
 * one task can have a host's port.
 */
function tasksAtOnce(spec: ServiceSpec): number {
  const mode = modeOf(spec)
  if (mode === "replicated-job") return jobSizeOf(spec).maxConcurrent
  if (mode !== "replicated") return 1
  return replicasOf(spec)
}
