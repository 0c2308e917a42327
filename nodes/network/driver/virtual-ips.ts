import type { NetworkView } from "../view.ts"

/**
 * The name of the daemon's main nftables table, in containers and on the host. Its other tables begin with this name.
 */
export const tableName = "drydock"

/**
 * The nftables rules of a container on these networks: a new connection to a virtual IP goes to one of the service's
 * active endpoints, in turn. Connections that are open keep their endpoint. A service without endpoints refuses.
 */
export const virtualIpRules = (view: NetworkView, networkIds: ReadonlyArray<string>): string =>
  [
    `table ip ${tableName} {}`,
    `delete table ip ${tableName}`,
    `table ip ${tableName} {`,
    "map services { type ipv4_addr : verdict; }",
    "set refused { type ipv4_addr; }",
    "chain output { type nat hook output priority -100; ip daddr vmap @services; }",
    "chain refuse { type filter hook output priority 0; ip daddr @refused reject with icmp type port-unreachable; }",
    // The next two chains are for packets that the container forwards, as a VPN gateway does.
    "chain prerouting { type nat hook prerouting priority -100; ip daddr vmap @services; }",
    "chain forward { type filter hook forward priority 0; ip daddr @refused reject with icmp type port-unreachable; }",
    "}",
    ...networkIds.flatMap((id) => view.services(id).flatMap(({ virtualIp }) => rulesOf(view, id, virtualIp))),
  ].join("\n")

/**
 * The commands that update a container's rules once these virtual IPs, given by network, have other endpoints or
 * another service.
 */
export const virtualIpChanges = (
  view: NetworkView,
  networkIds: ReadonlyArray<string>,
  changed: ReadonlyMap<string, ReadonlySet<string>>,
): string =>
  networkIds.flatMap((id) => [...(changed.get(id) ?? [])].flatMap((address) => rulesOf(view, id, address))).join("\n")

function rulesOf(view: NetworkView, networkId: string, virtualIp: string | undefined): ReadonlyArray<string> {
  if (virtualIp === undefined || virtualIp.includes(":")) return []
  const chain = `ip ${tableName} to-${virtualIp.replaceAll(".", "-")}`
  const forward = `ip ${tableName} services { ${virtualIp} : jump ${chain.split(" ")[2]} }`
  const refuse = `ip ${tableName} refused { ${virtualIp} }`
  // Deleting something that does not exist is an error, so each is added first.
  const cleared = [
    `add chain ${chain}`,
    `flush chain ${chain}`,
    `add element ${forward}`,
    `add element ${refuse}`,
    `delete element ${forward}`,
    `delete element ${refuse}`,
  ]
  const service = view.serviceAt(networkId, virtualIp)
  if (service === undefined) return [...cleared, `delete chain ${chain}`]
  const addresses = view.activeEndpoints(networkId, service.serviceId).map(({ address }) => address)
  if (addresses.length === 0) return [...cleared, `add element ${refuse}`]
  return [...cleared, `add rule ${chain} ${inTurn(addresses)}`, `add element ${forward}`]
}

/** The statement that sends each new connection to the next of these addresses. */
export function inTurn(addresses: ReadonlyArray<string>): string {
  const targets = addresses.map((address, i) => `${i} : ${address}`).join(", ")
  return `dnat to numgen inc mod ${addresses.length} map { ${targets} }`
}
