import { exactHost } from "../../client/connection/address.ts"
import { dockerSocket, namedEndpoint } from "../../client/connection/endpoint.ts"
import { httpEngine } from "../../client/connection/http.ts"
import type { Engine } from "../../client/engine-client.ts"
import { CliError } from "../../client/errors.ts"
import type { Connect } from "../../client/migrate/context.ts"
import { localDaemon } from "../../client/migrate/membership.ts"
import type { PlannedHost } from "../../client/migrate/plan.ts"
import type { Node } from "../../client/types.ts"
import { parseHostPort } from "../../nodes/daemon/config.ts"
import type { Cli } from "../cli.ts"

export function connector(env: Cli["env"]): Connect {
  const clients = new Map<string, Engine>()
  return (target) => {
    const { host, tls } = namedEndpoint(target, env)
    // A bare ssh://host would lead to the daemon as soon as the engine has left Docker's swarm.
    const client = clients.get(target) ?? httpEngine(exactHost(host), "drydock", tls)
    clients.set(target, client)
    return client
  }
}

/**
 * Returns `name` if a docker context has that name. A node of Docker's swarm chooses its own name, which must not be
 * taken for an address, because secrets are sent there.
 */
function contextNamed(env: Cli["env"], name: string): string | undefined {
  if (name.includes(":")) return undefined
  try {
    return namedEndpoint(name, env).host && name
  } catch {
    return undefined
  }
}

/**
 * Returns the address of a daemon with default options on an engine's host. Undefined if the engine's address gives no
 * way to reach it.
 */
export function daemonBeside(env: Cli["env"], engine: string): string | undefined {
  const address = namedEndpoint(engine, env).host
  const ssh = /^ssh:\/\/[^/]+/.exec(address)?.[0]
  if (ssh !== undefined) return localDaemon.replace("unix://", () => ssh)
  return [dockerSocket, "unix:///run/docker.sock"].includes(address) ? localDaemon : undefined
}

/** How to reach the hosts, as the user has specified it. */
export interface HostAccess {
  /** The engine of the manager that is asked. */
  readonly engine: string
  readonly daemon?: string | undefined
  /** "ENGINE" or "ENGINE,DAEMON", by host name. */
  readonly nodes: Readonly<Record<string, string>>
  readonly sshUser?: string | undefined
}

/**
 * Lists the hosts of a swarm, the asked manager first. It uses only contexts that are named after a host, because
 * others may lead anywhere.
 */
export function locateHosts(
  env: Cli["env"],
  nodes: ReadonlyArray<Node>,
  ownId: string,
  access: HostAccess,
): ReadonlyArray<PlannedHost> {
  const unknown = Object.keys(access.nodes).find((name) => !nodes.some((node) => node.Description.Hostname === name))
  if (unknown !== undefined) throw new CliError(`--node ${unknown}: the swarm has no such host`)
  const hosts = nodes.map(({ ID, Description: { Hostname: name }, Spec, Status, ManagerStatus }): PlannedHost => {
    const address = parseHostPort(ManagerStatus?.Addr ?? "", 0)?.host || (Status.Addr ?? "")
    const given = access.nodes[name]?.split(",") ?? (ID === ownId ? [access.engine, access.daemon] : [])
    const engine = given[0] || contextNamed(env, name) || (access.sshUser && `ssh://${access.sshUser}@${address}`)
    const daemon = given[1] || contextNamed(env, `${name}-drydock`) || (engine && daemonBeside(env, engine))
    return { name, nodeId: ID, role: Spec.Role, address, ...(engine && { engine }), ...(daemon && { daemon }) }
  })
  const rank = ({ nodeId, role, name }: PlannedHost): string => (nodeId === ownId ? "" : `${role} ${name}`)
  return hosts.toSorted((a, b) => (rank(a) < rank(b) ? -1 : 1))
}
