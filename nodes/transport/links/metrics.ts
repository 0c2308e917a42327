/** Counters since the start of the process, and the present links. */
export interface LinksMetrics {
  readonly framesSent: number
  readonly framesReceived: number
  readonly bytesSent: number
  readonly bytesReceived: number
  readonly envelopesSent: number
  readonly envelopesReceived: number
  /** Dropped envelopes, by reason. */
  readonly dropped: {
    readonly noLink: number
    readonly queueFull: number
    readonly linkLost: number
    /** Envelopes that the peer would refuse, because they are too large or have an invalid field. */
    readonly tooLarge: number
  }
  /** Protocol violations by peers, after which their link was closed. */
  readonly violations: { readonly malformed: number; readonly forbidden: number }
  readonly dials: number
  readonly dialFailures: number
  /** Links that replaced a lost one. */
  readonly reconnects: number
  /** Live links. The round-trip time is absent until the first pong. */
  readonly links: ReadonlyArray<LinkMetrics>
}

export interface LinkMetrics {
  readonly peer: string
  readonly rtt_ms?: number
  readonly queued_bytes: number
  readonly streams: number
}
