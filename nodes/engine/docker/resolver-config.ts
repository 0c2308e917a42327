import type { ContainerInspect } from "./api-types.ts"

/** How a container on a network of the cluster finds names. */
export interface NetworkNames {
  /** The address of the name server that the container uses. */
  readonly server: string
  /** The resolver options that the engine gives containers which have none of their own: the host's. */
  readonly hostOptions: ReadonlyArray<string>
}

/** The DNS fields of a container's HostConfig. */
export interface ResolverConfig {
  readonly Dns?: ReadonlyArray<string>
  readonly DnsOptions?: ReadonlyArray<string>
}

/** The most name servers that resolv.conf(5) accepts, and that the engine asks. */
const servers_max = 3
/**
 * A resolver option that only repeats the default. It replaces an empty list, for which the engine would use the
 * host's.
 */
const usual = "attempts:2"

/**
 * A container's DNS settings. With any "ndots" option, the engine does not forward names without a dot, so services
 * would not resolve. That option is dropped.
 */
export function resolverConfig(networks: ReadonlyArray<NetworkNames>, asked: ResolverConfig): ResolverConfig {
  const [first] = networks
  if (first === undefined) return asked
  const { Dns = [], DnsOptions = [] } = asked
  const options = DnsOptions.length > 0 ? DnsOptions : first.hostOptions
  const allowed = options.filter((option) => !option.startsWith("ndots"))
  return {
    ...asked,
    Dns: [...networks.slice(0, servers_max).map(({ server }) => server), ...Dns],
    ...(allowed.length < options.length && { DnsOptions: allowed.length > 0 ? allowed : [usual] }),
  }
}

/**
 * Whether a container's lookups must start in its own network namespace: it has a name server on its loopback, or may
 * send them through its own VPN or firewall rules. The engine asks from there, and the cluster's name server from the
 * host.
 */
export function isAskedFromInside(
  nameServers: ReadonlyArray<string>,
  { CapAdd, Privileged }: ContainerInspect["HostConfig"],
): boolean {
  const setsRoutes = Privileged === true || (CapAdd ?? []).some((name) => /^(CAP_)?(NET_ADMIN|ALL)$/i.test(name))
  return setsRoutes || nameServers.some((server) => server.startsWith("127.") || server === "::1")
}
