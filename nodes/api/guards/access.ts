import { type ApiError, apiError } from "../../../core/errors.ts"
import { parseAddress } from "../../../core/ip.ts"

/**
 * Refuses requests from web pages. Without TLS the API has no authentication, and it usually listens on loopback. So a
 * page in the host's browser must reach it neither directly (it sends an Origin) nor by DNS rebinding (it sends a
 * foreign Host).
 */
export function accessError(
  headers: Readonly<Record<string, string | undefined>>,
  hosts: ReadonlyArray<string>,
): ApiError | undefined {
  if (headers.origin !== undefined) return apiError(403, "requests from web pages are not allowed")
  const host = hostname(headers.host ?? "")
  return host === "" || isOwn(host) || hosts.includes(host)
    ? undefined
    : apiError(403, `host ${JSON.stringify(host)} is not allowed: use an IP address or localhost`)
}

const isOwn = (host: string): boolean =>
  parseAddress(host) !== undefined || host === "localhost" || host.endsWith(".localhost")

/** A Host header without its port, and without the brackets of an IPv6 address. */
function hostname(header: string): string {
  const bracketed = /^\[([^\]]*)\](?::\d+)?$/.exec(header)
  return (bracketed ? (bracketed[1] ?? "") : header.replace(/:\d+$/, "")).toLowerCase()
}
