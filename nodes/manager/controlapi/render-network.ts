import { contains, parseAddress, parseCidr, reservedAddresses, withoutPrefix } from "../../../core/ip.ts"
import type { Driver } from "../../../core/model/common.ts"
import type { Ipam, Network } from "../../../core/model/network.ts"
import type { ApiNetwork } from "../../../core/model/responses.ts"
import { isOverlay, vxlanIds } from "../../../scheduler/allocator/networks.ts"
import { withShownVersion } from "./context.ts"

/** The driver state after allocation, with the network's VXLAN ID. Undefined before allocation. */
function driverState(network: Network): Driver | undefined {
  if (network.DriverState) return network.DriverState
  if (network.Allocation === undefined) return undefined
  const Options = { [vxlanIds]: String(network.Allocation.VNI), ...network.Spec.Options }
  return { Name: network.Spec.Driver || "overlay", Options }
}

/**
 * A swarm network in the form of GET /networks (moby BasicNetworkFromGRPC). Driver and addresses appear once they are
 * allocated.
 */
export function renderNetwork(network: Network): ApiNetwork {
  const { Spec } = network
  const driver = driverState(network)
  return {
    Name: Spec.Name,
    Id: network.ID,
    Created: network.CreatedAt,
    Scope: "swarm",
    Driver: driver?.Name ?? "",
    EnableIPv4: true,
    EnableIPv6: Spec.EnableIPv6 ?? false,
    // The cluster knows no addresses of a node-local network.
    IPAM: isOverlay(network) ? renderIpam(network.Allocation?.IPAM) : { Driver: "", Options: null, Config: [] },
    Internal: Spec.Internal ?? false,
    Attachable: Spec.Attachable ?? false,
    Ingress: Spec.Ingress ?? false,
    ConfigFrom: { Network: Spec.ConfigFrom?.Network ?? "" },
    ConfigOnly: false,
    Containers: null,
    Options: driver?.Options ?? null,
    Labels: orNull(Spec.Labels),
  }
}

const renderIpam = (ipam: Ipam | undefined): ApiNetwork["IPAM"] => ({
  Driver: ipam ? (ipam.Driver ?? "default") : "",
  Options: orNull(ipam?.Options),
  Config: ipam?.Config ?? null,
})

/** Turns an empty map into null, as Swarm does. */
const orNull = (map: Readonly<Record<string, string>> | undefined) =>
  map === undefined || Object.keys(map).length === 0 ? null : map

/** A network in the form used in task attachments (moby convert networkFromGRPC). */
export function renderAttachedNetwork(network: Network): object {
  const { Spec, Allocation } = network
  const state = driverState(network)
  return {
    ID: network.ID,
    Version: withShownVersion(network).Version,
    CreatedAt: network.CreatedAt,
    UpdatedAt: network.UpdatedAt,
    Spec: {
      Name: Spec.Name,
      Labels: Spec.Labels ?? {},
      DriverConfiguration: Spec.Ingress ? {} : driverOf(Spec.Driver ?? "overlay", Spec.Options),
      ...(Spec.EnableIPv6 && { IPv6Enabled: true }),
      ...(Spec.Internal && { Internal: true }),
      ...(Spec.Attachable && { Attachable: true }),
      ...(Spec.Ingress && { Ingress: true }),
      IPAMOptions: attachedIpam(Spec.IPAM, Spec.Ingress ? "" : "default"),
      ...(Spec.ConfigFrom?.Network && { ConfigFrom: { Network: Spec.ConfigFrom.Network } }),
      Scope: "swarm",
    },
    ...(state && { DriverState: state }),
    ...(Allocation && { IPAMOptions: attachedIpam(Allocation.IPAM, "default") }),
    ...(!isOverlay(network) && { IPAMOptions: { Driver: {} } }),
  }
}

const driverOf = (name: string, options: Readonly<Record<string, string>> | undefined): object => ({
  ...(name !== "" && { Name: name }),
  ...(orNull(options) && { Options: options }),
})

function attachedIpam(ipam: Ipam | undefined, fallback: string): object {
  const Configs = (ipam?.Config ?? []).map(({ Subnet, IPRange, Gateway }) => ({
    ...(Subnet && { Subnet }),
    ...(IPRange && { Range: IPRange }),
    ...(Gateway && { Gateway }),
  }))
  const driver = fallback === "" ? "" : ipam?.Driver || fallback
  return { Driver: driverOf(driver, ipam?.Options), ...(Configs.length > 0 && { Configs }) }
}

/**
 * `Status` of an inspected network, from API 1.52 on. A subnet's own address, its gateway and IPv4's broadcast address
 * count as used.
 */
export function renderNetworkStatus(ipam: Ipam | undefined, addresses: ReadonlyArray<string>): object {
  const used = [...new Set(addresses)].flatMap((one) => parseAddress(withoutPrefix(one)) ?? [])
  const subnets = (ipam?.Config ?? []).flatMap(({ Subnet = "", IPRange, Gateway = "" }) => {
    const [subnet, range] = [parseCidr(Subnet), parseCidr(IPRange || Subnet)]
    if (!subnet || !range) return []
    const [bits, reserved] = Subnet.includes(":") ? [128, 2] : [32, 3]
    // Without a given gateway, the first free address of the range is taken.
    const taken = [...used, ...reservedAddresses(subnet), parseAddress(Gateway) ?? range.address]
    const free = 2 ** (bits - range.prefix) - taken.filter((one) => contains(range, one)).length
    const IPsInUse = reserved + used.filter((one) => contains(subnet, one)).length
    return [[Subnet, { IPsInUse, DynamicIPsAvailable: Math.min(free, Number.MAX_SAFE_INTEGER) }]]
  })
  return { IPAM: subnets.length > 0 ? { Subnets: Object.fromEntries(subnets) } : {} }
}
