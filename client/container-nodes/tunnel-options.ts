/** A tunnel's flow-control window. With HTTP/2's 64 kB, the upload of an image would take thousands of round trips. */
export const tunnelWindow_bytes = 16 * 1024 ** 2

export const tunnelOptions = {
  settings: { initialWindowSize: 1024 ** 2 },
  /** The memory limit of a session in megabytes, above which new connections are refused. */
  maxSessionMemory: 256,
  peerMaxConcurrentStreams: 10_000,
}
