import { isIP } from "node:net"
import type { Allowance } from "../../core/model/labels/values/offer.ts"
import type { ApiHost } from "./api/listen.ts"
import type { LogFormat, LogLevel } from "./logging/log.ts"

/** The engine behind the daemon: a real one at a socket, or a simulated one. */
export type EngineChoice = { readonly type: "docker"; readonly socketPath: string } | { readonly type: "simulated" }

export interface HostPort {
  readonly host: string
  readonly port: number
}

/**
 * TLS files of the API, named as dockerd names them. With `verify`, clients must present a certificate signed by
 * `caCert`.
 */
export interface TlsFiles {
  readonly verify: boolean
  readonly caCert: string
  readonly cert: string
  readonly key: string
}

export const dataPaths = ["auto", "vxlan", "tunnel"] as const
export type DataPath = (typeof dataPaths)[number]

export interface DaemonConfig {
  readonly dataDir: string
  readonly apiHosts: ReadonlyArray<ApiHost>
  readonly tls?: TlsFiles
  /** Whether the API may listen on TCP without TLS at addresses other than loopback. */
  readonly insecure: boolean
  /** Host names by which clients may call the API, besides addresses and localhost. */
  readonly hostNames: ReadonlyArray<string>
  readonly engine: EngineChoice
  /** Where a manager listens for the other nodes, unless `swarm init` or `swarm join` say otherwise. */
  readonly listenAddr: HostPort
  /** The address at which other nodes reach this one. If undefined, it is the host's address on its only network. */
  readonly advertiseAddr?: string
  /** The address at which the published ports of services listen: one address of this host, or all of them. */
  readonly publishAddr: string
  /** A shell command for alerts. */
  readonly onProblem?: string
  /** If set, the node opens no ports of the routing mesh. The ports of other nodes still reach its tasks. */
  readonly opensNoPorts?: true
  /** How frames from other hosts reach this one: through VXLAN, or through the links between nodes. */
  readonly dataPath: DataPath
  /**
   * The name servers for names that the cluster does not know. If undefined, those of the engine's configuration or of
   * the host are used.
   */
  readonly nameServers?: ReadonlyArray<string>
  /** The node's name in the swarm. If undefined, it is the host's name. */
  readonly nodeName?: string
  /** The access to the host that tasks may have here. */
  readonly allowed?: ReadonlyArray<Allowance>
  /** The shortest election timeout of this manager, whatever the swarm's settings are. */
  readonly electionTimeout_ms?: number
  readonly logLevel: LogLevel
  readonly logFormat: LogFormat
  readonly metrics?: HostPort
}

/** Parses "host:port", "[::1]:port", "host" or ":port". */
export function parseHostPort(text: string, port: number): HostPort | undefined {
  const match = /^(?:\[([0-9a-fA-F:.]+)\]|([^:[\]]*))(?::(\d{1,5}))?$/.exec(text)
  const given = match?.[3] === undefined ? port : Number(match[3])
  if (!match || given > 65_535) return undefined
  return { host: match[1] ?? match[2] ?? "", port: given }
}

export const showHostPort = ({ host, port }: HostPort): string => `${isIP(host) === 6 ? `[${host}]` : host}:${port}`

/** Parses `--engine`: unix:///var/run/docker.sock or sim:. */
export function parseEngine(text: string): EngineChoice | undefined {
  if (text === "sim:" || text === "sim") return { type: "simulated" }
  const path = /^unix:\/\/(\/.+)$/.exec(text)?.[1]
  return path === undefined ? undefined : { type: "docker", socketPath: path }
}
