import type { Instant, Millis } from "../../../../core/instant.ts"
import { parseAddress } from "../../../../core/ip.ts"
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

const keyOf = ({ host, port }: Url): string => `${host}:${port}`

const resolvesLater = (upstream: Directive): boolean =>
  named(upstream, "server").some(
    ({ args }) => args.includes("resolve") && parseAddress(parseUrl(args[0] ?? "").host) === undefined,
  )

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

  /** The error for an `upstream` that looks up names at run time, and lacks a zone or a resolver for that. */
  checkResolving(): ConfigError | undefined {
    for (const block of named(this.#http, "upstream").filter(resolvesLater)) {
      const upstream = `upstream "${block.args[0]}"`
      if (named(block, "zone").length === 0)
        return new ConfigError(`resolving names at run time requires ${upstream} to be in shared memory`, block.place)
      if (this.#resolverOf(block) === undefined)
        return new ConfigError(`no resolver defined to resolve names at run time in ${upstream}`, block.place)
    }
    return undefined
  }

  /** Whether a URL needs a resolver: its host is no address, no `upstream`, and not one of a directive without variables. */
  needsResolver(url: Url): boolean {
    const isFixed = ({ name, args: [target = "$"] }: Directive): boolean =>
      name.endsWith("_pass") && !target.includes("$") && keyOf(parseUrl(target)) === keyOf(url)
    return parseAddress(url.host) === undefined && !this.#block(url) && ![...descendants(this.#http)].some(isFixed)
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
    return named(this.#http, "upstream").find(({ args }) => args[0]?.toLowerCase() === authority.toLowerCase())
  }

  /** How long the addresses of an `upstream` block are kept. */
  #validityOf(block: Directive): Millis {
    return resolvesLater(block) ? validity(this.#resolverOf(block)) : Number.POSITIVE_INFINITY
  }

  #resolverOf(block: Directive): Directive | undefined {
    return [...named(block, "resolver"), ...named(this.#http, "resolver")][0]
  }

  /** The servers of a URL. If they have to be looked up and no block lists them, they are kept for `valid_ms`. */
  #peers(url: Url, valid_ms: Millis): ReadonlyArray<Peer> {
    const key = keyOf(url)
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
