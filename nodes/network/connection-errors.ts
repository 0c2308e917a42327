import { disconnected, reporting } from "../../core/unexpected.ts"

/**
 * Reports an unexpected error of a connection whose "close" event does the cleaning up. Clients, tasks and other nodes
 * may go away at any time.
 */
export const reportConnectionError: (error: unknown) => void = reporting(
  "a connection has failed",
  ...disconnected,
  "ETIMEDOUT",
  "EHOST",
  "ENET",
  "ENOTCONN",
  /^no link$/,
)
