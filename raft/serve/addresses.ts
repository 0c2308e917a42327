import { createHash, timingSafeEqual } from "node:crypto"
import { isIPv4 } from "node:net"
import type { MemberId } from "../types.ts"

/** The address of every member by its ID, such as `{ 1: "ws://127.0.0.1:7101" }`. Beyond loopback they are `wss://`. */
export type Members = Readonly<Record<MemberId, string>>

const secret_length_min = 16

/** The URL's host name, without the brackets of an IPv6 address. */
export const hostName = (url: URL): string => url.hostname.replace(/^\[|\]$/g, "")

const isLoopback = (host: string): boolean =>
  host === "localhost" || host === "::1" || (isIPv4(host) && host.startsWith("127."))

export function parseMembers(members: Members, secret: string | undefined): ReadonlyMap<MemberId, URL> {
  if (typeof members !== "object" || members === null || Array.isArray(members) || Object.keys(members).length === 0) {
    throw new TypeError('members takes the address of each member by its ID, such as { 1: "ws://127.0.0.1:7101" }')
  }
  const urls = new Map<MemberId, URL>()
  for (const [id, address] of Object.entries(members)) {
    if (!/^[1-9]\d{0,14}$/.test(id)) throw new TypeError(`a member's ID must be a whole number above 0, not ${id}`)
    const url = URL.canParse(address) ? new URL(address) : undefined
    if (url === undefined || !/^wss?:$/.test(url.protocol) || url.href !== `${url.origin}/`) {
      throw new TypeError(`the address of member ${id} must be ws://HOST:PORT or wss://HOST:PORT, not ${address}`)
    }
    if ([...urls.values()].some(({ host }) => host === url.host)) throw new TypeError(`two members have ${address}`)
    checkProtected(hostName(url), url.protocol === "wss:", secret)
    urls.set(Number(id), url)
  }
  return urls
}

/**
 * Requires a secret and TLS beyond loopback. Anyone who can connect can change the state, and anyone who can read a
 * plain connection learns the secret.
 */
export function checkProtected(host: string, isEncrypted: boolean, secret: string | undefined): void {
  if (isLoopback(host)) return
  if (secret === undefined) throw new TypeError(`${host} is not a loopback address, so the option secret is required`)
  if (!isEncrypted) throw new TypeError(`${host} is not a loopback address, so the secret needs TLS: use wss://`)
}

export function checkSecret(name: string, secret: unknown): void {
  if (secret === undefined) return
  if (typeof secret === "string" && secret.length >= secret_length_min && /^[!-~]+$/.test(secret)) return
  throw new TypeError(`${name} must have at least ${secret_length_min} ASCII characters, without spaces or line breaks`)
}

export const authorization = (secret: string): string => `Bearer ${secret}`

export function provesSecret(header: string | undefined, secret: string): boolean {
  const digest = (text: string): Buffer => createHash("sha256").update(text).digest()
  return timingSafeEqual(digest(header ?? ""), digest(authorization(secret)))
}

/**
 * The URL path for a client. Like `memberPath`, it names the protocol's version and the member that the caller expects.
 */
export const clientPath = (to: MemberId): string => `/v1/${to}/client`
export const memberPath = (to: MemberId, from: MemberId): string => `/v1/${to}/member/${from}`
