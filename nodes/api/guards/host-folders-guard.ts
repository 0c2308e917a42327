import type { IncomingMessage } from "node:http"
import { type ApiError, apiError } from "../../../core/errors.ts"
import { guestHeader, type HostFolders } from "../backend.ts"
import { isOwnClient } from "./own-client.ts"

/**
 * Protects the files of the user who runs a simulated cluster from other users of the host, who can all reach its API.
 * Only that user and root may mount host folders. Once a folder is mounted, other users are refused altogether, because
 * there are many ways to read a container's files.
 */
export function guestError(request: IncomingMessage, folders: HostFolders): ApiError | undefined {
  if (request.method !== "POST" && request.headers.upgrade === undefined && !folders.areMounted) return undefined
  if (isOwnClient(request.socket)) return undefined
  if (folders.areMounted)
    return apiError(403, "this cluster has mounted its user's directories, so only that user may connect")
  folders.hasGuests = true
  request.headers[guestHeader] = "1"
  // A proxied request is rebuilt from its raw headers.
  request.rawHeaders.push(guestHeader, "1")
  return undefined
}
