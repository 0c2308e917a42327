/** What a client asks of a server: an HTTP request, or a command of the server's own protocol. Bodies are bytes as latin1. */
export interface AppRequest {
  /** An HTTP method such as "GET", or a command such as Redis's "RPUSH". */
  readonly method: string
  /** The path with its query, or the key of a command. */
  readonly path: string
  readonly body?: string
  /** The headers, by their names as they are written. Repeated ones are joined with a line feed. */
  readonly headers?: Readonly<Record<string, string>>
  readonly cookie?: string
  /** The value of the Authorization header, such as "Basic ...". */
  readonly authorization?: string
}

export interface AppResponse {
  readonly status: number
  readonly body: string
  readonly headers?: Readonly<Record<string, string>>
}
