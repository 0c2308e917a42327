import type { Millis } from "../../../core/instant.ts"

/** The direction of a packet. "out" is from the client to the server. */
export type Direction = "out" | "back"

/** The path between two containers. Its methods reflect the current state of the network. */
export interface Route {
  /** Whether packets get through. False in a partition, and while one of the hosts is down. */
  passes(): boolean
  /** Whether the client's host answers the client's packets with a reset. */
  isCutOff?(): boolean
  /** Whether the server's container still runs. */
  hasServer(): boolean
  /** Draws the time that one packet takes, which is 0 on a good link. Undefined if it is lost. */
  packet_ms(direction: Direction): Millis | undefined
  after(delay_ms: Millis, act: () => void): void
}

/** Linux's retransmission timeouts: the first for a SYN, the shortest for data, and the longest. */
const timeouts_ms = { syn: 1_000, data: 200, max: 120_000 }

/** How often a sender tries again during a partition. */
export const retransmission_ms: Millis = 1_000

/** Linux's `tcp_retries2`. */
const retries_max = 15

/** The time until a packet gets through. TCP sends a lost packet again, and doubles its timeout each time. */
function withRetransmissions(attempt: () => Millis | undefined, timeout_ms: Millis): Millis {
  let waited_ms = 0
  for (let retry = 0; retry <= retries_max; retry++) {
    const took_ms = attempt()
    if (took_ms !== undefined) return waited_ms + took_ms
    waited_ms += Math.min(timeout_ms * 2 ** retry, timeouts_ms.max)
  }
  return waited_ms
}

/** Draws the time of a packet and its answer. Undefined if one of them is lost. */
export function roundTripTime(route: Route | undefined): Millis | undefined {
  if (route === undefined) return 0
  const out = route.packet_ms("out")
  const back = route.packet_ms("back")
  return out === undefined || back === undefined ? undefined : out + back
}

/** Draws the time until a client knows that its connection is open or refused. */
export const handshakeTime = (route: Route | undefined): Millis =>
  withRetransmissions(() => roundTripTime(route), timeouts_ms.syn)

/** Draws the time until one write has reached the other end. */
export const transitTime = (route: Route | undefined, direction: Direction): Millis =>
  route ? withRetransmissions(() => route.packet_ms(direction), timeouts_ms.data) : 0
