import type { Instant, Millis } from "../../../../core/instant.ts"
import { parseUrl, type Url } from "../../../docker/http/url.ts"
import { addressesOf } from "../../../docker/kernel/connect.ts"
import type { Process } from "../../../docker/kernel/process.ts"
import { ConfigError, type Directive, descendants, named } from "./config.ts"

interface Peer {
  readonly address: string
  readonly port: number
  readonly weight: number
  readonly isBackup: boolean
  /** Its credit in the smooth weighted round robin. */
  credit: number
}

/** The time to live of every answer of Docker's DNS server. */
const timeToLive_ms = 600_000

const units_ms: Readonly<Record<string, Millis>> = { "": 1_000, s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 }

/** How long a `resolver` directive keeps an answer. */
function validity(resolver: Directive | undefined): Millis {
  const valid = resolver?.args.find((arg) => arg.startsWith("valid=")) ?? ""
  const parts = Array.from(
    valid.matchAll(/(\d+)([smhd]?)/g),
    ([, count, unit = ""]) => Number(count) * (units_ms[unit] ?? 0),
  )
  // nginx takes `valid=0` for unset.
  return parts.reduce((sum, part) => sum + part, 0) || timeToLive_ms
}

/**
 * The servers that requests are passed to. Names are looked up once, at startup. A name in a variable, or in a `server`
 * with `resolve`, is looked up again when the resolver's answer has expired.
 */
export class Upstreams {
  readonly #process: Process
  readonly #http: Directive
  readonly #groups = new Map<string, { readonly peers: ReadonlyArray<Peer>; readonly until: Instant }>()

  constructor(process: Process, http: Directive) {
    this.#process = process
    this.#http = http
  }

  /** Looks up all names of the configuration. Returns the error of the first that is not found. */
  resolve(): ConfigError | undefined {
    const isMissing = (text: string) =>
      !/\$|unix:/.test(text) && addressesOf(this.#process, parseUrl(text).host).length === 0
    for (const { name, args, place } of descendants(this.#http)) {
      const [target] = args
      if (target === undefined || !/^(server|\w+_pass)$/.test(name) || args.includes("resolve")) continue
      const url = parseUrl(target)
      if (isMissing(target) && (name === "server" || !this.#block(url)))
        return new ConfigError(`host not found in upstream "${name === "server" ? target : url.host}"`, place)
      if (name !== "server" && !target.includes("$")) this.#peers(url, Number.POSITIVE_INFINITY)
    }
    return undefined
  }

  /** The servers in the order in which they are tried for the next request. `resolver` is that of the request's location. */
  next(url: Url, resolver: Directive | undefined): ReadonlyArray<Peer> {
    const peers = this.#peers(url, validity(resolver))
    const active = peers.filter(({ isBackup }) => !isBackup)
    const isSticky = this.#block(url)?.block.some(({ name }) => name === "ip_hash")
    for (const peer of active) peer.credit += peer.weight
    const [first] = isSticky ? active : active.sort((a, b) => b.credit - a.credit)
    if (first) first.credit -= active.reduce((sum, { weight }) => sum + weight, 0)
    return [...active, ...peers.filter(({ isBackup }) => isBackup)]
  }

  #block({ authority }: Url): Directive | undefined {
    return named(this.#http, "upstream").find(({ args }) => args[0] === authority)
  }

  /** How long the addresses of an `upstream` block are kept. */
  #validityOf(block: Directive): Millis {
    if (!named(block, "server").some(({ args }) => args.includes("resolve"))) return Number.POSITIVE_INFINITY
    return validity([...named(block, "resolver"), ...named(this.#http, "resolver")][0])
  }

  /** The servers of a URL. If they have to be looked up and no block lists them, they are kept for `valid_ms`. */
  #peers(url: Url, valid_ms: Millis): ReadonlyArray<Peer> {
    const key = `${url.host}:${url.port}`
    const { now } = this.#process.kernel
    const { peers: known = [], until = now } = this.#groups.get(key) ?? {}
    if (now < until) return known
    const block = this.#block(url)
    const servers = block ? named(block, "server").map(({ args }) => args) : [[key]]
    const peers = servers.flatMap(([target = "", ...options]) => {
      const { host, port } = parseUrl(target)
      const weight = Number(/weight=(\d+)/.exec(options.join(" "))?.[1] ?? 1)
      const addresses = options.includes("down") ? [] : addressesOf(this.#process, host)
      return addresses.map((address, at) => ({
        address,
        port,
        weight,
        isBackup: options.includes("backup"),
        credit: known[at]?.credit ?? 0,
      }))
    })
    if (peers.length > 0) this.#groups.set(key, { peers, until: now + (block ? this.#validityOf(block) : valid_ms) })
    return peers
  }
}
