import type { Duplex } from "node:stream"
import { visitorType } from "../../transport/connection/stream-quota.ts"
import type { IngressTarget } from "./routes.ts"

/** The header that opens a tunnel. */
export interface TunnelHeader {
  readonly type: typeof visitorType
  readonly protocol: "tcp" | "udp"
  readonly taskId: string
  readonly port: number
}

/**
 * Opens a byte stream to a container on another node, with half-close and back pressure. If that fails, the stream is
 * destroyed with an error. The other end first sends one byte: `accepted` once it has reached the container, else
 * `refused`.
 */
export interface Tunnel {
  open(nodeId: string, header: TunnelHeader): Duplex
}

export const accepted = 1
export const refused = 0

export const headerOf = (protocol: TunnelHeader["protocol"], { taskId, port }: IngressTarget): TunnelHeader => ({
  type: visitorType,
  protocol,
  taskId,
  port,
})

/** Validates a stream header from a peer, which is untrusted input. */
export function isTunnelHeader(
  header: Readonly<Record<string, unknown>>,
): header is Readonly<Record<string, unknown>> & TunnelHeader {
  const { type, protocol, taskId, port } = header
  return (
    type === visitorType &&
    (protocol === "tcp" || protocol === "udp") &&
    typeof taskId === "string" &&
    typeof port === "number" &&
    Number.isInteger(port) &&
    port > 0 &&
    port < 65_536
  )
}
