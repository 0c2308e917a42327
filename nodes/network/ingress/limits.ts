/** The limits on what one node forwards. Times are in milliseconds. */
export interface IngressLimits {
  /** The maximum number of simultaneous connections and UDP flows on each published port. More are refused at once. */
  readonly connections: number
  /** How long reaching one task may take before the next one is tried. */
  readonly dial_ms: number
  /** Idle time before TCP keep-alive probes start. */
  readonly silence_ms: number
  /** How long clients of a port without a task wait, after it was published or a task began to start. */
  readonly opening_ms: number
  /** Idle timeout of a UDP flow. The client's next datagram may go to another task. */
  readonly flow_ms: number
  /** How many bytes of datagrams may wait for one slow flow; more are dropped, as a network would. */
  readonly datagrams_bytes: number
  /** Pause before a port that something else on the host holds is tried again. */
  readonly retry_ms: number
  /** The maximum number of ports of ranges that are open at the same time. Each takes a file descriptor. */
  readonly rangePorts: number
}

export const defaultIngressLimits: IngressLimits = {
  connections: 4_096,
  dial_ms: 3_000,
  silence_ms: 60_000,
  opening_ms: 10_000,
  flow_ms: 60_000,
  datagrams_bytes: 1 << 20,
  retry_ms: 2_000,
  rangePorts: Number.POSITIVE_INFINITY,
}
