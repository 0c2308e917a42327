import type { Millis } from "../../core/instant.ts"
import type { AppRequest } from "../docker/http/request.ts"

interface Opening {
  /** A new number for each connection, and for each stream of requests. */
  readonly client: number
  readonly address?: string | undefined
  readonly port: number
  readonly timeout_ms?: Millis | undefined
}

/** An HTTP request. The headers are separate, because a shared recording leaves them out. */
interface Http {
  readonly request: Omit<AppRequest, "headers">
  readonly headers: NonNullable<AppRequest["headers"]>
}

/** What a client outside the cluster does at a published port. */
export type PortInput =
  | ({ readonly type: "port-connect" } & Opening)
  /** Sends bytes as latin1; "" is the client's half-close. */
  | { readonly type: "port-send"; readonly client: number; readonly data: string }
  | ({ readonly type: "port-request"; readonly client: number } & Http)
  | ({ readonly type: "port-traffic"; readonly rate: number } & Opening & Http)
  /** Ends a connection or steady traffic. */
  | { readonly type: "port-close"; readonly client: number }
