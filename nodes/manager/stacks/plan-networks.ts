import { type Cidr, overlap, parseCidr } from "../../../core/ip.ts"
import { localDrivers, type NetworkCreate } from "../../../core/model/network.ts"
import { isEncrypted } from "../../../core/model/network-mtu.ts"
import type { ApiNetwork } from "../../../core/model/responses.ts"
import { stackNameOf } from "../../../core/model/stack.ts"
import { commandLine } from "../../../core/shell-word.ts"
import { vxlanIds } from "../../../scheduler/allocator/networks.ts"
import type { WantedStack } from "../../protocol/release.ts"
import { nameTaken, plainNetworkError } from "../controlapi/validate-network.ts"
import { haveSameEntries } from "./plan-files.ts"
import type { ClusterState } from "./state.ts"
import { type Remarks, refusalOf, type Step } from "./steps.ts"

/**
 * Plans the creation of the missing networks. A network that the stack has already gets no step, because no engine can
 * change it.
 */
export function planNetworks(wanted: WantedStack, state: ClusterState, remarks: Remarks): ReadonlyArray<Step> {
  for (const name of wanted.ExternalNetworks) {
    if (state.networks.some(({ Name, Id }) => Name === name || Id === name)) continue
    const create = `'${commandLine(["network", "create", "--driver", "overlay"], name)}'`
    const problem = state.localNetworks.includes(name)
      ? `it is not in the right scope: "local" instead of "swarm". Run '${commandLine(["network", "rm"], name)}', and then ${create}`
      : `could not be found. You need to create a swarm-scoped network before the stack is deployed. Run ${create}`
    remarks.Refusals.push({ Message: `network ${JSON.stringify(name)} is declared as external, but ${problem}` })
  }

  const planned: Array<NetworkCreate> = []
  return wanted.Networks.flatMap((Spec) => {
    const { Name, Driver = "" } = Spec
    const present = state.networks.find((network) => network.Name === Name)
    if (present && stackNameOf(present) === wanted.Name) {
      noteDifferences(Spec, present, remarks)
      return []
    }
    const step = { Action: "create", Kind: "network", Name, Spec } as const
    const error = present || state.localNetworks.includes(Name) ? nameTaken(Name) : plainNetworkError(Spec)
    if (localDrivers.includes(Driver) && Spec.Scope !== "swarm") {
      const reason = `the driver ${Driver} makes a network of one host, which cannot be used with services`
      remarks.Refusals.push({ Message: `network ${Name}: ${reason}. Write "driver: overlay"` })
    } else if (error) remarks.Refusals.push(refusalOf(step, error))
    else {
      const Message = overlapRefusal(Spec, state.networks, planned)
      if (Message) remarks.Refusals.push({ Message })
    }
    planned.push(Spec)
    return [step]
  })
}

/** A network's subnets that must not overlap others. Only the IPv4 subnets of overlays have to be distinct. */
function subnetsOf({ Driver, IPAM }: NetworkCreate | ApiNetwork): ReadonlyArray<Cidr> {
  if ((Driver || "overlay") !== "overlay") return []
  return (IPAM?.Config ?? []).flatMap(({ Subnet = "" }) => (Subnet.includes(":") ? [] : (parseCidr(Subnet) ?? [])))
}

/**
 * The refusal of a network with overlapping subnets. Managers accept such a network, but it never gets its addresses,
 * and no task could start on it.
 */
function overlapRefusal(
  network: NetworkCreate,
  present: ReadonlyArray<ApiNetwork>,
  planned: ReadonlyArray<NetworkCreate>,
): string | undefined {
  const { Name, Driver } = network
  const own = subnetsOf({ ...network, Driver: "overlay" })
  const overlaps = (other: NetworkCreate | ApiNetwork): boolean =>
    subnetsOf(other).some((taken) => own.some((subnet) => overlap(subnet, taken)))

  const existing = present.find(overlaps)?.Name
  if (existing)
    return `the subnet of network ${Name} overlaps that of ${existing}. Choose another subnet, or remove ${existing} first`
  if ((Driver || "overlay") !== "overlay") return undefined

  const sibling = planned.find(overlaps)?.Name
  if (sibling) return `the subnet of network ${Name} overlaps that of ${sibling}. Choose another subnet for one of them`
  const overlapsItself = own.some((subnet, at) => own.slice(0, at).some((earlier) => overlap(subnet, earlier)))
  return overlapsItself ? `the subnets of network ${Name} overlap each other. Remove or change one of them` : undefined
}

const advice = "A network cannot be changed: rename it in the file, and the services move to a new one"

function noteDifferences(wanted: NetworkCreate, present: ApiNetwork, remarks: Remarks): void {
  const lacking = [
    ...(wanted.Internal && !present.Internal ? ["internal"] : []),
    ...(isEncrypted(wanted) && present.Options?.encrypted === undefined ? ["encrypted"] : []),
  ]
  const keys = differingKeys(wanted, present)
  // A network that lacks `internal` or `encrypted` is refused, because continuing would expose what the file protects.
  if (lacking.length > 0)
    remarks.Refusals.push({ Message: `network ${wanted.Name} exists, and is not ${lacking.join(" or ")}. ${advice}` })
  else if (keys.length > 0)
    remarks.Unapplied.push(`network ${wanted.Name} differs from the file in ${keys.join(", ")}. ${advice}`)
}

/**
 * The settings in which a network differs from the file, by their names in a compose file. What the cluster has chosen,
 * such as a subnet, is not a difference.
 */
function differingKeys(wanted: NetworkCreate, present: ApiNetwork): ReadonlyArray<string> {
  // Driver, options and subnets are shown only once the network is allocated.
  const isPending = !present.Driver
  const hasSubnets = (wanted.IPAM?.Config ?? []).every(({ Subnet, Gateway, IPRange }) =>
    present.IPAM?.Config?.some(
      (has) => has.Subnet === Subnet && (!Gateway || has.Gateway === Gateway) && (!IPRange || has.IPRange === IPRange),
    ),
  )
  const anyId = { [vxlanIds]: "" }
  const isSame = {
    attachable: !wanted.Attachable === !present.Attachable,
    driver: isPending || (wanted.Driver || "overlay") === present.Driver,
    driver_opts: isPending || haveSameEntries({ ...wanted.Options, ...anyId }, { ...present.Options, ...anyId }),
    enable_ipv6: !wanted.EnableIPv6 === !present.EnableIPv6,
    internal: !wanted.Internal === !present.Internal,
    ipam: isPending || hasSubnets,
    labels: haveSameEntries(wanted.Labels ?? {}, present.Labels ?? {}),
  }
  return Object.entries(isSame).flatMap(([key, same]) => (same ? [] : key))
}
