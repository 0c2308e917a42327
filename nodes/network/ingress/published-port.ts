/** What listens on a published port, TCP or UDP. */
export interface PublishedPort {
  /**
   * Starts listening, and calls one of the two callbacks. `failed` may also be called later, and then the port no
   * longer listens.
   */
  listen(host: string, port: number, listening: () => void, failed: (error: Error) => void): void
  /** The number of connections, or for UDP of clients. */
  readonly count: number
  close(): void
}
