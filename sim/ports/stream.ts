import type { Millis } from "../../core/instant.ts"
import { type Attempt, type Connection, connectTime } from "../docker/engine/networks/sandbox.ts"
import { openStream, serverOf } from "../docker/http/stream.ts"
import { retransmission_ms } from "../docker/kernel/route.ts"
import type { Socket } from "../docker/kernel/socket.ts"
import type { EventQueue, ScheduledEvent } from "../time/event-queue.ts"
import type { PortAddress } from "./entry.ts"

/** Why a client got no response, by the codes of Node's own errors. */
export type FailureCode = "ECONNREFUSED" | "EHOSTUNREACH" | "ETIMEDOUT" | "ECONNRESET" | "EPROTO"

/** Receives the events of a connection. Data is bytes as latin1, and "" is the end of one direction. */
export interface StreamListener {
  /** Called first, with where the connection has gone. */
  attempted?(attempt: Attempt): void
  data(data: string): void
  failed(code: FailureCode): void
}

export interface Stream {
  send(data: string): void
  close(): void
}

const codes = { refused: "ECONNREFUSED", unreachable: "EHOSTUNREACH", silent: "ETIMEDOUT" } as const

/** The TCP connection of a client outside the cluster. It does what a container's kernel does for a process. */
export class OutsideStream implements Stream {
  /** Whether the server is a built-in application or a placeholder, which takes one whole HTTP request. */
  readonly isBuiltIn: boolean
  readonly #queue: EventQueue
  readonly #listener: StreamListener | undefined
  readonly #deadline: ScheduledEvent | undefined
  /** What was sent during the handshake. */
  readonly #early: Array<string> = []
  #timer: ScheduledEvent | undefined
  #socket: Socket | undefined
  #isClosed = false

  constructor(
    queue: EventQueue,
    { address = "localhost", port }: PortAddress,
    connection: Connection,
    listener: StreamListener | undefined,
    timeout_ms?: Millis,
  ) {
    listener?.attempted?.({ at: queue.now, target: address, port, state: connection.state, hop: connection.hop })
    this.#queue = queue
    this.#listener = listener
    this.isBuiltIn = connection.state === "open" && serverOf(connection)?.open === undefined
    if (timeout_ms !== undefined) this.#deadline = queue.after(timeout_ms, () => this.#fail("ETIMEDOUT"))

    // A handshake without delay needs no event, so even a paused simulation responds.
    const handshake_ms = connectTime(connection)
    if (handshake_ms === 0) this.#open(connection)
    else this.#timer = queue.after(handshake_ms, () => this.#open(connection))
  }

  send(data: string): void {
    if (this.#isClosed) return
    if (this.#socket === undefined) this.#early.push(data)
    else if (data === "") this.#socket.shutDown()
    else this.#socket.send(data)
  }

  close(): void {
    this.#isClosed = true
    if (this.#timer) this.#queue.cancel(this.#timer)
    if (this.#deadline) this.#queue.cancel(this.#deadline)
    this.#socket?.close()
  }

  #open(connection: Connection): void {
    if (connection.state !== "open") {
      this.#fail(codes[connection.state])
      return
    }

    this.#socket = openStream(connection)
    this.#retransmit()
    this.#socket.receive((data) => {
      if (!this.#isClosed) this.#listener?.data(data)
    })
    for (const data of this.#early.splice(0)) this.send(data)
  }

  /** Wakes the socket regularly, because nothing else does when a partition heals or a host has rebooted. */
  #retransmit(): void {
    this.#timer = this.#queue.after(retransmission_ms, () => {
      this.#retransmit()
      this.#socket?.queue.wake(true)
    })
  }

  #fail(code: FailureCode): void {
    this.close()
    this.#listener?.failed(code)
  }
}
