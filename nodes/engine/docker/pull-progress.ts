export interface PullMessage {
  readonly id?: string
  readonly status?: string
  readonly progressDetail?: { readonly current?: number }
}

/** Follows the messages of one pull. containerd's store repeats them while nothing happens. */
export class PullProgress {
  readonly #layers = new Map<string, { readonly status: string; readonly current: number | undefined }>()
  #idle_s = 0

  note({ id, status = "", progressDetail }: PullMessage): void {
    if (id === undefined || progressDetail === undefined) return
    const before = this.#layers.get(id)
    if (before?.status !== status || before.current !== progressDetail.current) this.#idle_s = 0
    this.#layers.set(id, { status, current: progressDetail.current })
  }

  /** Returns the seconds without progress. Call it each second. */
  tick(): number {
    return this.#isUnpacking ? 0 : ++this.#idle_s
  }

  /**
   * Whether the engine is unpacking a layer. It may be silent meanwhile, and some engines do not even report that they
   * have begun.
   */
  get #isUnpacking(): boolean {
    const has = (words: RegExp): boolean => [...this.#layers.values()].some(({ status }) => words.test(status))
    return has(/^Extracting/) || (has(/^Download complete/) && !has(/^(Pulling|Waiting|Downloading|Retrying)/))
  }
}
