export interface ClientLimitsOptions {
  /** The limit for each client. */
  readonly client_max: number
  /** The limit for all clients together. */
  readonly total_max: number
  /** The number of open queries or connections that each client is guaranteed, even when others use up the total. */
  readonly share: number
}

/**
 * Limits how much each client of a server has open at a time, so that one which takes too much does not starve the
 * others.
 */
export class ClientLimits {
  readonly #options: ClientLimitsOptions
  readonly #open = new Map<string, number>()
  #total = 0

  constructor(options: ClientLimitsOptions) {
    this.#options = options
  }

  /**
   * Counts one more query or connection for a client, unless that exceeds a limit. If the result is true, `close` must
   * be called later.
   */
  open(client: string): boolean {
    const { client_max, total_max, share } = this.#options
    const own = this.#open.get(client) ?? 0
    if (own >= share && (own >= client_max || this.#total >= total_max)) return false
    this.#open.set(client, own + 1)
    this.#total++
    return true
  }

  close(client: string): void {
    const own = this.#open.get(client) ?? 0
    if (own === 0) return
    if (own === 1) this.#open.delete(client)
    else this.#open.set(client, own - 1)
    this.#total--
  }
}
