import { quorumOf } from "../../nodes/protocol/quorum.ts"
import type { ClusterStatus, ManagerView } from "../../nodes/protocol/status.ts"

const port = (host = ""): string => host.slice(host.lastIndexOf(":"))

/**
 * The managers of the simulated swarm, if the address `named` is one of theirs, and otherwise none. A simulation can
 * have several swarms.
 */
function simulatedManagers(named: string, { managers, nodes }: ClusterStatus): ReadonlyArray<ManagerView> {
  const members = managers.filter(({ nodeId }) => nodes.some(({ ID }) => ID === nodeId))
  return members.some(({ host }) => port(host) === port(named)) ? members : []
}

/**
 * The address of a manager that can serve requests: `named` while it can, otherwise the leader's. Only a simulation
 * reports its managers' addresses.
 */
export function usableHost(named: string, status: ClusterStatus): string {
  const managers = simulatedManagers(named, status)
  const withQuorum = quorumOf({ managers }).able
  const own = managers.find(({ host }) => port(host) === port(named))
  if (own === undefined || withQuorum.includes(own)) return named
  const best = withQuorum.find(({ role }) => role === "leader") ?? withQuorum[0]
  // Without a quorum, a running manager can at least report that.
  return (best ?? (own.running ? own : managers.find(({ running }) => running)))?.host ?? named
}

export interface RemoteManager {
  readonly nodeId: string
  readonly host: string
}

/**
 * The API addresses of the other managers. A simulation reports them. A real manager does not know them, so they are
 * guessed: if `host` contains the name or the address of the manager that sent `status`, that part is replaced with
 * each other manager's. This works for addresses such as tcp://10.0.0.1:2376, tcp://manager1.example.com:2376,
 * unix:///dir/manager1.sock. SSH is left out, because it may ask for a password on the terminal that the screen has
 * taken over.
 */
export function otherManagers(host: string, status: ClusterStatus): ReadonlyArray<RemoteManager> {
  const { managers, nodes, simulation } = status
  if (simulation)
    return simulatedManagers(host, status).flatMap((one) =>
      one.host && port(one.host) !== port(host) ? [{ nodeId: one.nodeId, host: one.host }] : [],
    )
  const own = managers.find(({ partial }) => !partial)
  if (own === undefined) return []
  const addresses = new Map(nodes.map(({ ID, ManagerStatus }) => [ID, ManagerStatus?.Addr?.replace(/:\d+$/, "")]))
  const patterns = [
    { form: /^((?:tcp:\/\/)?)(\[[^\]]+\]|[^:/]+)(:\d+|)$/, part: ({ nodeId }: ManagerView) => addresses.get(nodeId) },
    { form: /^((?:tcp:\/\/)?)([^:/]+)(:\d+|)$/, part: ({ name }: ManagerView) => name },
    { form: /^((?:tcp:\/\/)?)([^:/.]+)(\.[^:/]+(?::\d+)?)$/, part: ({ name }: ManagerView) => name },
    { form: /^(unix:\/\/.*\/)([^/]+)(\.sock)$/, part: ({ name }: ManagerView) => name },
  ]
  for (const { form, part } of patterns) {
    const [, before, found, after] = form.exec(host) ?? []
    if (found === undefined || found !== part(own)) continue
    return managers.flatMap((manager) => {
      const theirs = part(manager) ?? ""
      // A node chooses its own name, which must not turn into a path or a port.
      const isUsable = manager !== own && /^(\w[\w.-]*|\[[\da-fA-F:.]+\])$/.test(theirs)
      return isUsable ? [{ nodeId: manager.nodeId, host: `${before}${theirs}${after}` }] : []
    })
  }
  return []
}
