/**
 * A connection for frames: a WebSocket over TLS, or memory in tests. Frames arrive complete and in order, or the socket
 * closes. Events are never emitted within a call.
 */
export interface FrameSocket {
  /** The peer's IP address. */
  readonly remoteAddress?: string | undefined
  /** Sets the event handlers, once. Events that happened before are delivered after this call. */
  attach(events: FrameSocketEvents): void
  send(frame: Uint8Array): void
  /** Bytes in the send buffer. */
  readonly buffered: number
  /** Lets the socket hold frames back until `uncork`, to send them together. */
  cork(): void
  uncork(): void
  /** Sends a ping. The peer responds automatically, which causes the event `alive`. */
  ping(number: number): void
  /** Stops reading, which slows the peer down. */
  pause(): void
  resume(): void
  /** Closes the socket after delivering what was sent, up to a timeout. */
  close(reason: string): void
  /** Closes the socket at once. */
  destroy(): void
}

export interface FrameSocketEvents {
  readonly frame: (bytes: Uint8Array) => void
  /** The send buffer has room again. */
  readonly drained: () => void
  /** A pong arrived, with the number of its ping. */
  readonly alive: (number?: number) => void
  /** A ping arrived, and was answered. */
  readonly pinged?: () => void
  /** The socket has closed. No event follows. */
  readonly closed: (reason: string) => void
}
