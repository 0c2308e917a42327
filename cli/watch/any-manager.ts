import type { Engine } from "../../client/engine-client.ts"
import type { ClusterStatus, ManagerView } from "../../nodes/protocol/status.ts"

/**
 * The address of a manager that can serve requests: `named` while it can, otherwise the leader's. Only a simulation
 * reports its managers' addresses.
 */
export function usableHost(named: string, { managers }: ClusterStatus): string {
  const reached = ({ name, cutFrom = [] }: ManagerView): number =>
    managers.filter((other) => other.running && (other.name === name || !cutFrom.includes(other.name))).length
  const withQuorum = managers.filter((one) => one.running && reached(one) * 2 > managers.length)
  const port = (host = ""): string => host.slice(host.lastIndexOf(":"))
  const own = managers.find(({ host }) => host !== undefined && port(host) === port(named))
  if (own === undefined || withQuorum.includes(own)) return named
  const best = withQuorum.find(({ role }) => role === "leader") ?? withQuorum[0]
  // Without a quorum, a manager that runs can at least say so.
  return (best ?? (own.running ? own : managers.find(({ running }) => running)))?.host ?? named
}

/** Gives the client of a usable manager for the latest status. */
export function anyManager(named: string, connect: (host: string) => Engine): (status: ClusterStatus) => Engine {
  const clients = new Map<string, Engine>()
  return (status) => {
    const host = usableHost(named, status)
    const client = clients.get(host) ?? connect(host)
    clients.set(host, client)
    return client
  }
}
