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

/** The servers that requests are passed to. Names are looked up once, unless a variable has them. */
export class Upstreams {
  readonly #process: Process
  readonly #http: Directive
  readonly #groups = new Map<string, ReadonlyArray<Peer>>()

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
      if (name !== "server") this.#peers(url, true)
    }
    return undefined
  }

  /** In the order in which they are tried for the next request. */
  next(url: Url, isVariable: boolean): ReadonlyArray<Peer> {
    const peers = this.#peers(url, isVariable)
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

  #peers(url: Url, looksAgain: boolean): ReadonlyArray<Peer> {
    const key = `${url.host}:${url.port}`
    const known = this.#groups.get(key) ?? []
    if (known.length > 0 && !looksAgain) return known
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
    if (peers.length > 0) this.#groups.set(key, peers)
    return peers
  }
}
