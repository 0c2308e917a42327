import type { Instant, Millis } from "../../../../core/instant.ts"
import type { AppRequest, AppResponse } from "../../http/request.ts"
import { handshakeTime, type Route } from "../../kernel/route.ts"
import type { Socket } from "../../kernel/socket.ts"

/** The present state of the network as a container sees it. The network's simulation implements this. */
export interface NetworkSandbox {
  /** The container's address in each of its networks, such as "172.17.0.2/16", and the gateway if there is one. */
  interfaces(): ReadonlyArray<{ readonly address: string; readonly gateway?: string; readonly mac?: string }>
  /**
   * The IPv4 addresses of a name. Empty for a service without tasks, and undefined if there is no such name (NXDOMAIN).
   */
  resolve(name: string): ReadonlyArray<string> | undefined
  /** Opens a TCP connection, or without a port sends an ICMP echo. */
  connect(address: string, port?: number): Connection
  /** The service of a placeholder in the container's stack that has had a connection since `since`, from any client. */
  askedPlaceholder?(since: Instant): string | undefined
}

/**
 * Connects to a host's address, or without a port pings it. A loopback address means the container's own host.
 * Undefined if no host has the address.
 */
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
  /** Returns the client's socket. Present if a process listens, or an application has a protocol of its own. */
  readonly open?: () => Socket
}

/** The result of a connection attempt, and the server that it reached. */
export type Connection = ConnectionState & {
  /** The connection's route. Present between the containers of tasks, and at a host's ports. */
  readonly route?: Route
  /** Where the data plane has sent the connection. Only reports read it. */
  readonly hop?: Hop
}

/** How far a connection has come. Without any field, nothing had its address or port. */
export interface Hop {
  /** The name of the host whose port was asked. */
  readonly entry?: string
  /** The task that was chosen. Absent if the service had none that takes connections. */
  readonly taskId?: string
  /** The container that was reached, and its port. Absent if the chosen task could not be reached. */
  readonly server?: { readonly host: string; readonly id: string; readonly port: number | undefined }
}

/** A container's attempt to connect to an address, or to look up a name that does not exist. */
export interface Attempt {
  readonly at: Instant
  readonly target: string
  readonly port?: number | undefined
  readonly state: Connection["state"] | "unknown name"
  readonly hop?: Hop | undefined
}

type ConnectionState =
  | { readonly state: "open"; readonly server?: Server }
  /** The port is closed, or a virtual IP has no endpoint. */
  | { readonly state: "refused" }
  /** The address is not in use on the network. */
  | { readonly state: "unreachable" }
  /** No answer, and no error either. */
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
