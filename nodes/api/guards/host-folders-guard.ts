import type { IncomingMessage } from "node:http"
import { type ApiError, apiError } from "../../../core/errors.ts"
import { parseAddress } from "../../../core/ip.ts"
import { anonymousHeader, type HostFolders } from "../backend.ts"
import { canIdentifyClients, isOwnClient } from "./own-client.ts"

/**
 * Protects a simulated cluster, which has its user's variables and files, from the other users of the host. Only that
 * user and root are served on loopback. A client that nobody can identify, because it is remote or the system does not
 * tell, is anonymous: it may mount no host folder, and is refused once one is mounted.
 */
export function anonymousClientError(request: IncomingMessage, folders: HostFolders): ApiError | undefined {
  const { socket } = request
  if (isOwnClient(socket)) return undefined
  if (folders.areMounted || (!isRemote(socket.remoteAddress) && canIdentifyClients()))
    return apiError(403, "this simulated cluster serves only the user who has started it")
  if (request.method !== "POST" && request.headers.upgrade === undefined) return undefined
  folders.hasAnonymousClients = true
  request.headers[anonymousHeader] = "1"
  // A proxied request is rebuilt from its raw headers.
  request.rawHeaders.push(anonymousHeader, "1")
  return undefined
}

/** Whether a client's address is known, and not on loopback. */
function isRemote(address = ""): boolean {
  const parsed = parseAddress(address.replace(/^::ffff:(?=\d+\.)/, ""))
  return parsed !== undefined && parsed.range() !== "loopback"
}
