import type { Labels } from "./common.ts"
import { offerLabels, withoutOffer } from "./labels/values/offer.ts"
import type { Node } from "./node.ts"

/** The engine label with the address to which overlay traffic is sent, if that is not the node's own. */
export const dataPathAddrLabel = "drydock.data-path-addr"

/** The engine label with the IPv4 subnets to which a node's host has routes of its own, separated by spaces. */
export const routesLabel = "drydock.routes"

/** The longest prefix of a route that is too broad to say which addresses are in use, such as a VPN's 10.0.0.0/8. */
export const catchAllPrefix = 8

/** The addresses at which other nodes reach a node. */
export function nodeAddresses({ Status, ManagerStatus, Description }: Node): ReadonlyArray<string> {
  const managerAddress = ManagerStatus?.Addr.replace(/:\d+$/, "")
  const all = [Status.Addr, managerAddress, Description.Engine.Labels?.[dataPathAddrLabel]]
  return [...new Set(all.flatMap((address) => address || []))]
}

/** The subnets to which a node's host has routes, in CIDR form. Empty if the node has reported none. */
export const nodeRoutes = ({ Description }: Node): ReadonlyArray<string> =>
  Description.Engine.Labels?.[routesLabel]?.split(" ").filter((route) => route !== "") ?? []

/**
 * A node's engine labels without its routes and its offer (features, runtimes, devices, GPUs and addresses). What it
 * allows with `--allow` stays.
 */
export function withoutRoutes({ [routesLabel]: _, ...labels }: Labels): Labels {
  const allowed = labels[offerLabels.allowed]
  return { ...withoutOffer(labels), ...(allowed && { [offerLabels.allowed]: allowed }) }
}
