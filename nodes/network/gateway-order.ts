import type { NetworkCreate } from "../../core/model/network.ts"

/**
 * The engine's order of a container's networks, of which the first has the default route (libnetwork's Endpoint.Less).
 */
export const byGatewayOrder = (a: NetworkCreate, b: NetworkCreate): number =>
  Number(a.Internal === true) - Number(b.Internal === true) ||
  Number(b.EnableIPv6 === true) - Number(a.EnableIPv6 === true) ||
  (a.Name < b.Name ? -1 : 1)
