import { type Address, send } from "../../nodes/engine/client/client.ts"
import { daemonSocket } from "../connection/local-daemon.ts"
import { SshAgent } from "./agent.ts"
import { parseSshAddress } from "./host.ts"

/**
 * The API at ssh://[user@]host[:port][/socket].
 * Without a socket it is the host's Drydock daemon, if that answers and the engine is not in Docker's own swarm.
 */
export async function sshAddress(host: string, signal?: AbortSignal): Promise<Address> {
  const engine = dial(host)
  if (!/^ssh:\/\/[^/]+$/.test(host)) return engine
  const get = (address: Address, path: string) => send(address, { path, ...(signal && { signal }) })
  const { body } = await get(engine, "/info")
  if (Object(body).Swarm?.LocalNodeState !== "inactive") return engine
  const daemon = dial(host + daemonSocket)
  try {
    await get(daemon, "/_ping")
    return daemon
  } catch (error) {
    if (signal?.aborted) throw error
    // There is no daemon, or the user's key may run only docker's own command.
    return engine
  }
}

function dial(address: string): Address {
  const { host, socket } = parseSshAddress(address)
  return { hostname: "localhost", port: 80, agent: new SshAgent(host, socket) }
}
