import type { IncomingMessage } from "node:http"
import { type ApiError, apiError } from "../../core/errors.ts"
import { guestHeader, type HostFolders } from "./backend.ts"
import { isOwnClient } from "./own-client.ts"

/**
 * Keeps the files of the user who runs a simulated cluster from the others on his host, all of whom reach its API. Only his own clients (and
 * root's) may mount his folders. Once one did, nobody else is answered: there are many ways to what a container holds.
 */
export function guestError(request: IncomingMessage, folders: HostFolders): ApiError | undefined {
  if (request.method !== "POST" && request.headers.upgrade === undefined && !folders.areMounted) return undefined
  if (isOwnClient(request.socket)) return undefined
  if (folders.areMounted)
    return apiError(403, "this cluster has files of its user's folders, and answers only its user")
  folders.hasGuests = true
  request.headers[guestHeader] = "1"
  // Where the request is passed on, these are.
  request.rawHeaders.push(guestHeader, "1")
  return undefined
}
