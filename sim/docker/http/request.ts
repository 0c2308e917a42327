/** What a client asks of a server: an HTTP request, or a command of the server's own protocol. Bodies are bytes as latin1. */
export interface AppRequest {
  /** "GET", or "RPUSH" of a Redis. */
  readonly method: string
  /** With its query; or the key of a command. */
  readonly path: string
  readonly body?: string
  /** By their names as they are written. Repeated ones are joined with "\n". */
  readonly headers?: Readonly<Record<string, string>>
  readonly cookie?: string
  /** "Basic ..." */
  readonly authorization?: string
}

export interface AppResponse {
  readonly status: number
  readonly body: string
  readonly headers?: Readonly<Record<string, string>>
}
