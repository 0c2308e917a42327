import * as Effect from "effect/Effect"
import { HostNetworkError } from "../../../../nodes/network/driver/commands.ts"
import type { HostChange } from "../../../../nodes/network/host/changes.ts"
import type { HostKernel } from "../../../../nodes/network/host/kernel.ts"
import type { Device, HostState } from "../../../../nodes/network/host/state.ts"

type Link = { -readonly [K in keyof Device]: Device[K] } & {
  addresses: Set<string>
  peers: Set<string>
  learnt: Map<string, string>
}

const reversePath = "net/ipv4/conf/dd-ingress/rp_filter"

/**
 * A host's kernel as far as the driver asks things of it, with the habits that it has to reckon with. It is stricter than the real one: what changes
 * nothing, or cannot be done, is an error.
 */
export class ModelKernel implements HostKernel {
  readonly devices = new Map<string, Link>()
  readonly rules = new Set<string>()
  routes = new Set<string>()
  neighbours = new Set<string>()
  /** The host's LAN is that of the network "front". */
  readonly hostRoutes = [{ subnet: "10.0.1.0/24", device: "eth0", metric: 0 }]
  readonly firewall = ["-P FORWARD DROP", "-A FORWARD -j DOCKER-USER", "-A DOCKER-USER -j RETURN"]
  readonly given = new Map<string, string>()
  readonly settings = new Map([
    ["net/ipv4/ip_forward", "1"],
    [reversePath, ""],
  ])

  /** The engine makes a bridge. */
  readonly #indexes = new Map<Link, number>()

  indexOf(name: string): number | undefined {
    const link = this.devices.get(name)
    if (!link?.isUp) return undefined
    if (!this.#indexes.has(link)) this.#indexes.set(link, this.#indexes.size)
    return this.#indexes.get(link)
  }

  addBridge(name: string, ...addresses: ReadonlyArray<string>): void {
    this.#change(`link add ${name} type bridge`)
    this.#change(`link set ${name} address 02:42:00:00:00:01 mtu 1500 up`)
    for (const one of addresses) this.#change(`address replace ${one} dev ${name}`)
  }

  get state(): HostState {
    const devices = [...this.devices].map(
      ([name, { addresses, peers, learnt, ...link }]): readonly [string, Device] => [
        name,
        { ...link, addresses: new Set(addresses), peers: new Set(peers), learnt: new Map(learnt) },
      ],
    )
    const { rules, routes, neighbours, firewall, given, settings } = this
    return {
      devices: new Map(devices),
      rules: new Set(rules),
      routes: new Set(routes),
      neighbours: new Set(neighbours),
      hostRoutes: this.hostRoutes,
      firewall: [...firewall],
      tables: new Map(given),
      settings: new Map(settings),
    }
  }

  /** Another program has changed the host. A refusal is then no fault of the driver, and is an ordinary failure. */
  hasUnreadChanges = false

  readonly read = Effect.sync(() => this.state)
  readonly bridges = Effect.sync(() => this.state)
  readonly tables = Effect.sync(() => this.state.tables)

  readonly change = ({ program, lines }: HostChange): Effect.Effect<void, HostNetworkError> =>
    Effect.sync(() => {
      if (program === "nft") for (const rules of lines) this.#load(rules)
      else for (const line of lines) this.#change(program === "ip" ? line : `${program} ${line}`)
    }).pipe(
      Effect.catchDefect((refusal) =>
        this.hasUnreadChanges
          ? Effect.fail(new HostNetworkError({ command: program, message: String(refusal) }))
          : Effect.die(refusal),
      ),
    )

  #load(rules: string): void {
    const [, removed] = /^delete table (?:ip )?(.+)$/.exec(rules) ?? []
    const [, name = ""] = /^table (?:ip )?(.+) \{\}/.exec(rules) ?? []
    if (removed === undefined) this.given.set(name, rules)
    else must(this.given.delete(removed), rules)
  }

  /** One line of `ip -batch` or `bridge -batch`, or what another program is told. */
  #change(line: string): void {
    const [object = "", verb = "", what = ""] = line.split(" ")
    const word = (name: string): string => new RegExp(` ${name} (\\S+)`).exec(line)?.[1] ?? ""
    const rest = line.slice(`${object} ${verb} `.length)
    const device = this.devices.get(word("dev"))
    switch (`${object} ${verb}`) {
      case "link add":
        must(!this.devices.has(what), line)
        this.devices.set(what, {
          type: rest.slice(`${what} type `.length),
          isUp: false,
          mtu: 1500,
          mac: "",
          master: "",
          addresses: new Set(),
          peers: new Set(),
          learnt: new Map(),
        })
        return
      case "link set":
        this.#set(what, line, word)
        return
      case "link del":
        must(this.devices.delete(what), line)
        this.#forget(what)
        for (const link of this.devices.values()) if (link.master === what) link.master = ""
        return
      case "address replace":
        must(device, line)?.addresses.add(what)
        return
      case "address del": {
        const before = [...(device?.addresses ?? [])]
        must(device?.addresses.delete(what), line)
        // The first address of a subnet takes the others with it.
        if (before.find((one) => subnet(one) === subnet(what)) === what)
          for (const one of before) if (subnet(one) === subnet(what)) device?.addresses.delete(one)
        if (device?.addresses.size === 0)
          this.routes = new Set([...this.routes].filter((one) => !one.includes(` dev ${word("dev")} `)))
        return
      }
      case "rule add":
        add(this.rules, rest.replace(" protocol kernel", ""), line)
        return
      case "rule del":
        remove(this.rules, rest, line)
        return
      case "route replace":
        must(device?.isUp ?? word("dev") === "eth0", line)
        this.routes.add(rest.replace(" protocol kernel", ""))
        return
      case "route del":
        remove(this.routes, rest, line)
        return
      case "neigh replace":
        must(device, line)
        add(this.neighbours, rest.replace(" nud permanent", ""), line)
        return
      case "neigh del":
        remove(this.neighbours, rest, line)
        return
      case "bridge fdb":
        this.#forwarding(line, word)
        return
      case "sysctl net/ipv4/conf/dd-ingress/rp_filter=2":
      case "sysctl net/ipv4/ip_forward=1":
      case "sysctl net/ipv4/ip_forward_use_pmtu=1":
        this.settings.set(...(verb.split("=") as [string, string]))
        return
      case "iptables -I": {
        const at = this.firewall.findIndex((rule) => rule.startsWith(`-A ${what} `))
        const [place = "", ...rule] = rest.split(" ").slice(1)
        this.firewall.splice(
          (at < 0 ? this.firewall.length : at) + Number(place) - 1,
          0,
          `-A ${what} ${rule.join(" ")}`,
        )
        return
      }
      case "iptables -D":
        must(this.firewall.includes(`-A ${rest}`), line)
        this.firewall.splice(this.firewall.indexOf(`-A ${rest}`), 1)
        return
      default:
        throw new Error(`the kernel does not know: ${line}`)
    }
  }

  #set(name: string, line: string, word: (name: string) => string): void {
    const link = must(this.devices.get(name), line)
    if (word("address") !== "") {
      link.mac = word("address")
      this.neighbours = new Set([...this.neighbours].filter((one) => !one.endsWith(` dev ${name}`)))
    }
    if (word("mtu") !== "") link.mtu = Number(word("mtu"))
    if (word("master") !== "") {
      must(this.devices.get(word("master")), line)
      link.master = word("master")
    }
    if (line.endsWith(" up")) link.isUp = true
  }

  #forwarding(line: string, word: (name: string) => string): void {
    const [, , verb, mac = ""] = line.split(" ")
    const link = must(this.devices.get(word("dev")), line)
    if (mac !== "00:00:00:00:00:00") link.learnt.delete(mac)
    else if (verb === "append") add(link.peers, word("dst"), line)
    else remove(link.peers, word("dst"), line)
  }

  #forget(device: string): void {
    if (reversePath.includes(`/${device}/`)) this.settings.set(reversePath, "")
    const isOther = (one: string): boolean => !one.includes(` dev ${device}`)
    this.routes = new Set([...this.routes].filter(isOther))
    this.neighbours = new Set([...this.neighbours].filter(isOther))
  }
}

/** Of /24 networks. */
const subnet = (address: string): string => address.split(".").slice(0, 3).join(".")

function must<T>(value: T | undefined | false, line: string): T {
  if (value === undefined || value === false) throw new Error(`the kernel refuses: ${line}`)
  return value
}

function add(set: Set<string>, value: string, line: string): void {
  must(!set.has(value), line)
  set.add(value)
}

const remove = (set: Set<string>, value: string, line: string): void => void must(set.delete(value), line)
