import type { Millis } from "../../../../core/instant.ts"
import type { Random } from "../../../../core/random.ts"
import type { Conditions } from "../../../network/conditions.ts"
import { Network } from "../../../network/network.ts"
import type { EventQueue } from "../../../time/event-queue.ts"
import type { Envelope } from "../process.ts"

/** Linux's shortest retransmission timeout. */
const retransmit_ms: Millis = 200

interface Kernels {
  readonly ids: ReadonlyArray<string>
  deliver(from: string, to: string, packet: Envelope): void
  resend(from: string, to: string, packet: Envelope): void
}

/** Carries the packets of sockets, in any order. A kernel outlives its process, so every host stays reachable. */
export class PacketNetwork {
  readonly #network: Network<Envelope>
  readonly #queue: EventQueue
  readonly #random: Random
  readonly #kernels: Kernels
  #loss = 0

  constructor(queue: EventQueue, random: Random, kernels: Kernels) {
    this.#queue = queue
    this.#random = random
    this.#kernels = kernels
    this.#network = new Network(queue, random)
    for (const id of kernels.ids) {
      this.#network.setLink(id, id, { latency_ms_max: 1 })
      this.#network.attach(id, (from, packet) => kernels.deliver(from, id, packet))
    }
  }

  setConditions(conditions: Conditions): void {
    this.#loss = conditions.loss
    this.#network.conditions = { ...conditions, loss: 0, reorder: true }
  }

  send(from: string, to: string, packet: Envelope): void {
    const isLost = from !== to && this.#random.chance(this.#loss)
    if (!isLost) this.#network.send(from, to, packet)
    else if (packet.protocol === "tcp") this.#queue.after(retransmit_ms, () => this.#kernels.resend(from, to, packet))
  }
}

/**
 * Matches the key of a WebSocket handshake. ws draws it without the seed, so it would make the reports of one schedule
 * differ.
 */
const handshakeKey = /^(Sec-WebSocket-(?:Key|Accept): ).*/gim

/** Describes data for a report: text is quoted, and other bytes are counted. */
export const describeBytes = (latin1: string): string =>
  /^[ -~\t\r\n]*$/.test(latin1) ? JSON.stringify(latin1.replace(handshakeKey, "$1...")) : `(${latin1.length} bytes)`
