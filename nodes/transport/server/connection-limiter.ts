import type { Socket } from "node:net"
import type { TLSSocket } from "node:tls"
import { RateLimiter } from "../connection/rate-limiter.ts"
import { wireLimits } from "../limits.ts"

/** A connection: first TCP, then TLS, then (with a certificate) a node's. */
interface Entry {
  readonly raw: Socket
  readonly address: string
  tls?: TLSSocket
  node?: string
  deadline?: NodeJS.Timeout
}

/** The open connections of a port, and counters of those that were refused or cut. */
export interface ConnectionLimiterMetrics {
  readonly open: number
  readonly strangers: number
  readonly refused: { readonly full: number; readonly rate: number; readonly perNode: number }
  /** The strangers that newer ones have displaced. `late` counts the connections that have timed out. */
  readonly displaced: number
  readonly late: number
}

/**
 * Limits connections in number and time. Strangers (clients without a verified certificate) have a timeout for each
 * step, and if there are too many, the oldest is cut. So they cannot keep nodes out.
 */
export class ConnectionLimiter {
  readonly #entries = new Map<string, Entry>()
  /** The connections without a verified certificate, in the order of arrival. */
  readonly #strangers = new Set<Entry>()
  readonly #byNode = new Map<string, Set<Entry>>()
  readonly #connects = new RateLimiter(wireLimits.connectsPerAddress_burst, wireLimits.connectsPerAddress_perSecond)
  readonly #refused = { full: 0, rate: 0, perNode: 0 }
  #displaced = 0
  #late = 0

  /** Adds a connection. Returns false if it was refused and closed. */
  accept(raw: Socket): boolean {
    if (raw.remoteAddress === undefined) return this.#refuse(raw)
    const address = networkOf(raw.remoteAddress)
    if (!this.#connects.take(address)) return this.#refuse(raw, "rate")
    this.#makeRoom(address)
    if (this.#entries.size >= wireLimits.connections_max) return this.#refuse(raw, "full")
    const entry: Entry = { raw, address }
    const key = keyOf(raw)
    this.#entries.set(key, entry)
    this.#strangers.add(entry)
    raw.on("error", () => {})
    raw.once("close", () => this.#leave(key, entry))
    this.#limit(entry, wireLimits.handshake_ms)
    return true
  }

  /** After the TLS handshake: starts the timeout of the request. */
  secured(tls: TLSSocket): void {
    tls.on("error", () => {})
    const entry = this.#entries.get(keyOf(tls))
    if (entry === undefined) return void tls.destroy()
    entry.tls = tls
    this.#limit(entry, wireLimits.request_ms)
  }

  /** Assigns a connection to a node. Returns false if the node has too many, and closes it. */
  identify(tls: TLSSocket, node: string): boolean {
    const entry = this.#entries.get(keyOf(tls))
    if (entry === undefined) return false
    const same = this.#byNode.get(node) ?? new Set()
    if (same.size >= wireLimits.connectionsPerNode_max) {
      this.#refused.perNode++
      this.#cut(entry)
      return false
    }
    entry.node = node
    this.#byNode.set(node, same.add(entry))
    this.#strangers.delete(entry)
    return true
  }

  /** Extends the timeout while a request is answered. */
  answering(tls: TLSSocket, ms: number): void {
    const entry = this.#entries.get(keyOf(tls))
    if (entry) this.#limit(entry, ms)
  }

  /** Ends the timeout: links have their own. */
  linked(tls: TLSSocket): void {
    const entry = this.#entries.get(keyOf(tls))
    clearTimeout(entry?.deadline)
  }

  metrics(): ConnectionLimiterMetrics {
    return {
      open: this.#entries.size,
      strangers: this.#strangers.size,
      refused: { ...this.#refused },
      displaced: this.#displaced,
      late: this.#late,
    }
  }

  /** Closes all connections. */
  close(): void {
    for (const entry of this.#entries.values()) this.#cut(entry)
  }

  #makeRoom(address: string): void {
    let oldest: Entry | undefined
    let same = 0
    for (const entry of this.#strangers) {
      if (entry.address !== address) continue
      oldest ??= entry
      same++
    }
    if (same < wireLimits.strangersPerAddress_max) {
      oldest = undefined
      if (this.#strangers.size >= wireLimits.strangers_max) [oldest] = this.#strangers
    }
    if (oldest === undefined) return
    this.#displaced++
    this.#cut(oldest)
  }

  #limit(entry: Entry, ms: number): void {
    clearTimeout(entry.deadline)
    entry.deadline = setTimeout(() => {
      this.#late++
      this.#cut(entry)
    }, ms)
  }

  #cut(entry: Entry): void {
    this.#leave(keyOf(entry.raw), entry)
    entry.tls?.destroy()
    entry.raw.destroy()
  }

  #leave(key: string, entry: Entry): void {
    clearTimeout(entry.deadline)
    this.#strangers.delete(entry)
    const same = this.#byNode.get(entry.node ?? "")
    if (same?.delete(entry) && same.size === 0) this.#byNode.delete(entry.node ?? "")
    if (this.#entries.get(key) === entry) this.#entries.delete(key)
  }

  #refuse(raw: Socket, why?: "full" | "rate"): false {
    if (why) this.#refused[why]++
    raw.destroy()
    return false
  }
}

/** Remote address and port, which a TLS socket shares with its TCP socket. */
const keyOf = (socket: Socket): string => `${socket.remoteAddress} ${socket.remotePort}`

/**
 * The part of an address that rate limits count: all of IPv4, the first 64 bits of IPv6, because one host may own a
 * whole /64.
 */
export function networkOf(address: string): string {
  const mapped = /^::ffff:(\d+\.\d+\.\d+\.\d+)$/i.exec(address)?.[1]
  if (mapped !== undefined) return mapped
  if (!address.includes(":")) return address
  const [left = "", right] = address.split("%")[0]?.split("::") ?? []
  const groups = left === "" ? [] : left.split(":")
  const after = right === undefined || right === "" ? [] : right.split(":")
  while (right !== undefined && groups.length + after.length < 8) groups.push("0")
  return `${groups.concat(after).slice(0, 4).join(":")}::/64`
}
