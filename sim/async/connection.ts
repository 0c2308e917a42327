import type { Instant, Millis } from "../../core/instant.ts"
import type { Random } from "../../core/random.ts"
import type { Host } from "../world/host.ts"
import { socketError } from "./errors.ts"
import { MemorySocket, type Packet } from "./memory-socket.ts"
import type { Zone } from "./zone.ts"

/**
 * The delay before the first retransmission. Linux starts with 200 ms, doubles the wait up to two minutes, and gives up
 * after 15 retries.
 */
const firstRetry_ms: Millis = 200
const longestRetry_ms: Millis = 120_000
const retries_max = 15

export type Direction = "request" | "answer"

export interface ConnectionOptions {
  /** The host to connect to, which must be running. */
  readonly host: Host
  readonly serverZone: Zone
  readonly random: Random
  readonly observe: (direction: Direction, packet: Packet) => void
}

/** A TCP connection between a tool and a simulated host's daemon, until that daemon exits. Create it in the tool's zone. */
export class Connection {
  readonly host: Host
  readonly client: MemorySocket
  readonly server: MemorySocket
  /** Whether the next answer is to be replaced by a reset. */
  losesAnswer = false
  /** How many requests the server has not finished answering. */
  openRequests = 0
  readonly #options: ConnectionOptions
  readonly #daemon: Host["node"]
  readonly #lastArrival: Record<Direction, Instant> = { request: 0, answer: 0 }
  /** What a frozen daemon has yet to read or write, in order. */
  readonly #held: Array<() => void> = []
  #inFlight = 0

  constructor(options: ConnectionOptions) {
    const { host, serverZone } = options
    const { clock } = serverZone
    this.host = host
    this.#options = options
    this.#daemon = host.node
    const request = (packet: Packet): void => this.#carry("request", packet, () => this.#arrive(packet, 0))
    const answer = (packet: Packet): void => this.#whenThawed(() => this.#answer(packet))
    this.client = new MemorySocket(clock, request, false)
    this.server = serverZone.run(() => new MemorySocket(clock, answer, true))
    this.client.connecting = true
    clock.after(0, () => this.client.connected())
  }

  /** Whether something is on its way, or a request waits for its answer. */
  get isBusy(): boolean {
    return this.#inFlight > 0 || this.#held.length > 0 || this.openRequests > 0
  }

  /** Closes the connection once the daemon has exited, as in an orderly shutdown of the host. */
  closeAtExit(): void {
    if (this.client.destroyed) return
    if (this.#isAlive) this.#options.serverZone.clock.after(10, () => this.closeAtExit())
    else this.#carry("answer", "FIN", () => this.client.receive("FIN"))
  }

  get #isAlive(): boolean {
    return this.host.node === this.#daemon
  }

  #carry(direction: Direction, packet: Packet, arrive: () => void): void {
    const { serverZone, random, observe } = this.#options
    const { clock } = serverZone
    const at = Math.max(this.#lastArrival[direction], clock.now + random.range(1, 2))
    this.#lastArrival[direction] = at
    this.#inFlight++
    clock.after(at - clock.now, () => {
      this.#inFlight--
      observe(direction, packet)
      arrive()
    })
  }

  /**
   * Delivers a packet to the server, or retransmits it. A host without power sends nothing. Once it is back, it resets
   * the connections that it does not know.
   */
  #arrive(packet: Packet, retries: number): void {
    if (this.#isAlive) this.#whenThawed(() => this.server.receive(packet))
    else if (this.client.destroyed) this.server.fail()
    else if (this.host.running) this.client.receive("RST")
    else if (retries > retries_max) this.client.fail(socketError("read", "ETIMEDOUT"))
    else {
      const wait = Math.min(longestRetry_ms, firstRetry_ms * 2 ** retries)
      this.#options.serverZone.clock.after(wait, () => this.#arrive(packet, retries + 1))
    }
  }

  #answer(packet: Packet): void {
    if (this.#isAlive) {
      const sent = this.losesAnswer ? "RST" : packet
      this.#carry("answer", sent, () => this.client.receive(sent))
    }
    if (!this.#isAlive || this.losesAnswer) this.server.fail()
  }

  #whenThawed(act: () => void): void {
    if (this.#held.length === 0 && !(this.#isAlive && this.host.conditions.isFrozen)) act()
    else if (this.#held.push(act) === 1) {
      this.host.conditions.deliver(() =>
        this.#options.serverZone.clock.after(0, () => {
          if (this.#isAlive) for (const held of this.#held.splice(0)) this.#whenThawed(held)
        }),
      )
    }
  }
}
