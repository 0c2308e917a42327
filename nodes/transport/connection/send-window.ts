import { wireLimits } from "../limits.ts"

interface Ping {
  readonly number: number
  readonly sentAt: number
  /** The number of bytes that were sent before this ping. */
  readonly offset: number
  /** Whether no earlier ping was on its way, so that this one does not wait behind data. */
  readonly isFirst: boolean
  readonly arrived: (() => void) | undefined
}

const { sendWindow_bytes_min: smallest, sendWindow_bytes_max: largest } = wireLimits

/**
 * Limits the bytes on their way to a peer. Kernels and routers buffer seconds of data on a slow link, and no heartbeat
 * can overtake that.
 *
 * Numbered pings go before and between the frames, and their pongs show what has arrived. As in LEDBAT (RFC 6817), the
 * window grows while the data delays them only a little, and shrinks otherwise. A distant or busy peer answers the first
 * ping late too, so it keeps a large window.
 */
export class SendWindow {
  readonly #now: () => number
  readonly #ping: (number: number) => void
  readonly #pings: Array<Ping> = []
  #size: number = smallest
  #sent = 0
  #arrived = 0
  #lastNumber = 0
  #lastPongAt = 0
  /** The offset at which the window was last full. Only bytes up to it make the window grow. */
  #fullAt = 0
  /** The round trip without data ahead. */
  rtt_ms: number | undefined

  constructor(now: () => number, ping: (number: number) => void) {
    this.#now = now
    this.#ping = ping
  }

  get awaitsPong(): boolean {
    return this.#pings.length > 0
  }

  /** How many bytes the next frame should have at most. 0 means that the window is full. */
  room(): number {
    // After a pause the window starts small again, because the link may have become slower.
    if (this.#size > smallest && !this.awaitsPong && this.#now() - this.#lastPongAt > wireLimits.sendWindowKept_ms) {
      this.#size = smallest
      this.#arrived = this.#sent
    }
    if (this.#sent - this.#arrived < this.#size) return this.#step
    this.#fullAt = this.#sent
    if (!this.awaitsPong) this.ping()
    return 0
  }

  /** Counts a frame, which `write` sends. `arrived` is called once the peer has it. */
  send(bytes: number, write: () => void, arrived?: () => void): void {
    const sincePing = this.#sent + bytes - (this.#pings.at(-1)?.offset ?? this.#arrived)
    const needsPing = arrived !== undefined || sincePing >= this.#step
    if (needsPing && !this.awaitsPong) this.ping()
    write()
    this.#sent += bytes
    if (needsPing) this.ping(arrived)
  }

  ping(arrived?: () => void): void {
    const number = ++this.#lastNumber
    this.#pings.push({ number, sentAt: this.#now(), offset: this.#sent, isFirst: !this.awaitsPong, arrived })
    this.#ping(number)
  }

  /** Records that all pings up to this one have arrived. By default, that is the last one. */
  pong(number: number = this.#lastNumber): void {
    const now = this.#now()
    this.#lastPongAt = now
    for (let [ping] = this.#pings; ping !== undefined && ping.number <= number; [ping] = this.#pings) {
      this.#pings.shift()
      this.#resize(ping, now - ping.sentAt)
      this.#arrived = ping.offset
      ping.arrived?.()
    }
  }

  /** Adapts the window to a ping's delay. Within a round trip, this doubles or halves it. */
  #resize({ isFirst, offset }: Ping, rtt_ms: number): void {
    this.rtt_ms = isFirst ? rtt_ms : Math.min(rtt_ms, this.rtt_ms ?? rtt_ms)
    const bytes = offset - this.#arrived
    if (rtt_ms - this.rtt_ms > wireLimits.sendDelay_ms) this.#size = Math.max(smallest, this.#size - bytes / 2)
    else if (offset <= this.#fullAt) this.#size = Math.min(largest, this.#size + bytes)
  }

  /** The bytes between two pings. */
  get #step(): number {
    return Math.max(wireLimits.part_bytes_min, Math.floor(this.#size / 4))
  }
}
