import type { Instant, Millis } from "../../../../core/instant.ts"
import type { AppRequest, AppResponse } from "../../http/request.ts"
import { handshakeTime, type Route } from "../../kernel/route.ts"
import type { Socket } from "../../kernel/socket.ts"

/** The present state of the network as a container sees it. The network's simulation implements this. */
export interface NetworkSandbox {
  /** What it has in each of its networks: "172.17.0.2/16", and the way out, if there is one. */
  interfaces(): ReadonlyArray<{ readonly address: string; readonly gateway?: string; readonly mac?: string }>
  /** The IPv4 addresses of a name; none for a service without tasks; undefined: there is no such name (NXDOMAIN). */
  resolve(name: string): ReadonlyArray<string> | undefined
  /** Opens a TCP connection, or without a port sends an ICMP echo. */
  connect(address: string, port?: number): Connection
  /** The service of a placeholder in its stack that has had a connection since then, from it or from another client. */
  askedPlaceholder?(since: Instant): string | undefined
}

/** As `connect`, for the addresses of hosts. A loopback address is that of the own host. Undefined: no host has this one. */
export type ConnectToHost = (address: string, port: number | undefined) => Connection | undefined

/** The server behind a port. */
export interface Server {
  readonly hostname: string
  readonly name: string
  /** The image for whose real server this is only a placeholder. */
  readonly standsFor?: string
  /** What a placeholder responds, in place of its names. */
  readonly page?: string
  /** The application's request handler. */
  readonly answer?: (request: AppRequest) => AppResponse
  /** The client's socket, where a process listens or an application has a protocol of its own. */
  readonly open?: () => Socket
}

/** The result of a connection attempt, and the server that it reached. */
export type Connection = ConnectionState & {
  /** Present between the containers of tasks, and at a host's ports. */
  readonly route?: Route
}

type ConnectionState =
  | { readonly state: "open"; readonly server?: Server }
  /** The port is closed, or a virtual IP has no endpoint. */
  | { readonly state: "refused" }
  /** The address is not in use on the network. */
  | { readonly state: "unreachable" }
  /** No answer, and no word that there will be none. */
  | { readonly state: "silent" }

/** Time until a client gives up, as on Linux: three ARP requests, or six SYN retries. */
export const waits: Readonly<Record<Connection["state"], Millis>> = {
  open: 0,
  refused: 0,
  unreachable: 3_000,
  silent: 127_000,
}

/** Draws the time until a client knows the result of its attempt. */
export const connectTime = ({ state, route }: Connection): Millis => waits[state] + handshakeTime(route)
