import { daemonSocket } from "../connection/local-daemon.ts"
import { CliError } from "../errors.ts"

export type Role = "manager" | "worker"

/** A real host, as a context's metadata has it. */
export interface SavedServer {
  readonly name: string
  /** The server's address: ssh://[USER@]HOST[:PORT]. */
  readonly ssh: string
  readonly nodeId: string
  /** The server's role when it was last seen. */
  readonly role: Role
}

export const defaultContext = "drydock"
export const savedFormat = 1

export const apiAddress = ({ ssh }: Pick<SavedServer, "ssh">): string => ssh + daemonSocket

/** The servers in a context's meta.json. Only the contexts of `drydock machine` have any. */
export function serversIn(content: unknown): ReadonlyArray<SavedServer> {
  const { Name, Metadata } = Object(content)
  if (!Metadata?.drydock) return []
  const { format, servers } = Metadata.drydock
  if (format === savedFormat && Array.isArray(servers) && servers.every(isServer)) return servers
  throw new CliError(`the context ${Name} is damaged, or from a later release of Drydock`)
}

const isServer = (value: unknown): value is SavedServer =>
  ["name", "ssh", "nodeId", "role"].every((key) => typeof Object(value)[key] === "string")
