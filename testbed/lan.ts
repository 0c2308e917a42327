import { spawnSync } from "node:child_process"
import { threadId } from "node:worker_threads"
import { atExit, killAllIn } from "./clean-up.ts"

/** A host of a Lan: a network namespace with an address. */
export interface Machine {
  /** Of its network namespace. */
  readonly namespace: string
  readonly address: string
}

/** The link of a host to the private network. */
export interface PrivateLink {
  readonly mtu: number
  /** With segmentation offloads, a virtual link carries packets of 64 kB whole, whatever its MTU. */
  readonly hasOffloads: boolean
}

export interface LanOptions {
  /** The n-th machine is in 10.0.n.0/24, and reaches the others through the router 10.0.n.1. */
  readonly isRouted?: boolean
  /** "cloud", the default, has an MTU of 1450 and no offloads. "fast" is for benchmarks, and has clients among the hosts. */
  readonly links?: "cloud" | "fast"
}

export const publicSubnet = "203.0.113.0/24"
const publicAddress = (number: number): string => `203.0.113.${10 + number}`

let lans = 0

/**
 * Network namespaces joined by a private network, one for each host. They belong to this process alone. Requires root
 * and iproute2, and iptables for packet loss.
 */
export class Lan {
  readonly #prefix = `ddl${process.pid}t${threadId}l${++lans}`
  readonly #isRouted: boolean
  readonly #isCloud: boolean
  /** The numbers of the machines on the private network. */
  readonly #hosts = new Set<number>()
  #hasClients = false
  readonly #routers: Array<string> = []
  readonly #cancelRemoval = atExit(() => this.remove())
  #count = 0

  constructor({ isRouted = false, links = "cloud" }: LanOptions = {}) {
    this.#isCloud = links === "cloud"
    this.#isRouted = isRouted
    const bridge = this.#name(0)
    ip("netns", "add", bridge)
    // Otherwise its MAC address, which is the router's, would change when a machine is added.
    ip("-n", bridge, "link", "add", "br0", "address", "02:00:00:00:00:01", "type", "bridge")
    ip("-n", bridge, "link", "set", "br0", "up")
    switchOnly(bridge)
  }

  /** The namespace of the private network's bridge, br0. */
  get switch(): string {
    return this.#name(0)
  }

  /** Lets the switch route packets that are sent to this address. */
  addRouter(address: string): void {
    const settings = ["ip_forward=1", "conf.all.send_redirects=0", "conf.br0.send_redirects=0"]
    enter(this.switch, "sysctl", "-qw", ...settings.map((setting) => `net.ipv4.${setting}`))
    ip("-n", this.switch, "addr", "replace", `${address}/24`, "dev", "br0")
  }

  /**
   * A machine outside the private network, with an MTU of 1500. It reaches the hosts' addresses through their interface
   * "public". On a routed network, it is behind the router instead.
   */
  addClient(): Machine {
    if (!this.#isCloud || this.#isRouted) return this.add()
    if (!this.#hasClients) {
      this.#hasClients = true
      ip("-n", this.switch, "link", "add", "br1", "up", "type", "bridge")
      for (const host of this.#hosts) this.#connectPublic(host, "public")
    }

    const number = ++this.#count
    const namespace = this.#name(number)
    ip("netns", "add", namespace)
    this.#connectPublic(number, "eth0")
    ipBatch(namespace, ["link set lo up", "route add 10.77.0.0/24 dev eth0"])
    switchOnly(namespace)
    return { namespace, address: publicAddress(number) }
  }

  #connectPublic(number: number, device: string): void {
    const own = `${device} address ${macAddress(2, number)} gso_max_segs 1`
    ipBatch(this.#name(number), [
      `link add ${own} type veth peer name q${number} netns ${this.switch}`,
      `addr add ${publicAddress(number)}/24 dev ${device}`,
      `link set ${device} up`,
    ])
    ip("-n", this.switch, "link", "set", `q${number}`, "master", "br1", "up")
  }

  setLink(host: Machine, { mtu, hasOffloads }: PrivateLink): void {
    ipBatch(host.namespace, [`link set eth0 mtu ${mtu} gso_max_segs ${hasOffloads ? 65_535 : 1}`])
    ipBatch(this.switch, [`link set p${numberOf(host)} mtu ${mtu}`])
  }

  /** Takes a host's links down, until its reset. */
  unplug({ namespace }: Machine): void {
    ipBatch(
      namespace,
      this.#devices.map((device) => `link set ${device} down`),
    )
  }

  get #devices(): ReadonlyArray<string> {
    return this.#hasClients ? ["eth0", "public"] : ["eth0"]
  }

  /** One more machine: its namespace, and its address. */
  add(): Machine {
    return this.#connect(++this.#count)
  }

  /** Replaces a machine's namespace with an empty one, as a reboot does. */
  reset(host: Machine): void {
    for (const device of this.#devices) ip("-n", host.namespace, "link", "del", device)
    ip("netns", "del", host.namespace)
    this.#connect(numberOf(host))
  }

  #connect(number: number): Machine {
    const namespace = this.#name(number)
    const bridge = this.#name(0)
    const address = `${this.#isRouted ? `10.0.${number}` : "10.77.0"}.${10 + number}`
    ip("netns", "add", namespace)
    ip("-n", namespace, "link", "add", "eth0", "type", "veth", "peer", "name", `p${number}`, "netns", bridge)
    ip("-n", bridge, "link", "set", `p${number}`, "master", "br0", "up")
    ip("-n", namespace, "link", "set", "lo", "up")
    ip("-n", namespace, "addr", "add", `${address}/24`, "dev", "eth0")
    ip("-n", namespace, "link", "set", "eth0", "address", macAddress(1, number), "up")
    if (this.#isRouted) {
      this.addRouter(`10.0.${number}.1`)
      ip("-n", namespace, "route", "add", "default", "via", `10.0.${number}.1`)
    }
    switchOnly(namespace)
    this.#hosts.add(number)
    if (this.#isCloud) this.setLink({ namespace, address }, { mtu: 1_450, hasOffloads: false })
    if (this.#hasClients) this.#connectPublic(number, "public")
    return { namespace, address }
  }

  /**
   * Gives a machine's address to a router of its own, which translates it one to one. All such machines have the same
   * private address, as the first servers of separate cloud networks do. Requires nftables.
   */
  putBehindNat({ namespace, address }: Machine): void {
    const router = `${namespace}r`
    const [gateway, inside] = ["192.168.77.1", "192.168.77.4"]
    ip("netns", "add", router)
    this.#routers.push(router)
    ip("-n", namespace, "link", "set", "eth0", "netns", router)
    ip("-n", namespace, "link", "add", "eth0", "type", "veth", "peer", "name", "eth1", "netns", router)

    const bringUp = (device: string, own: string): string =>
      `ip addr add ${own}/24 dev ${device}; ip link set ${device} up`
    enter(router, "sh", "-ec", `${bringUp("eth0", address)}; ${bringUp("eth1", gateway)}`)
    enter(namespace, "sh", "-ec", `${bringUp("eth0", inside)}; ip route add default via ${gateway}`)

    const rules = `table ip cloud {
      chain in { type nat hook prerouting priority -100; iifname eth0 dnat to ${inside}; }
      chain out { type nat hook postrouting priority 100; oifname eth0 snat to ${address}; }
    }`
    enter(router, "nft", rules)
    enter(router, "sysctl", "-qw", "net.ipv4.ip_forward=1")
  }

  /** What this machine receives from that one is lost from now on, without a word to either. */
  dropFrom({ namespace }: Machine, to: Machine): void {
    enter(namespace, "iptables", "-I", "INPUT", "-s", to.address, "-j", "DROP")
  }

  acceptFrom({ namespace }: Machine, to: Machine): void {
    // Somebody may have flushed the rules meanwhile.
    spawnSync(...within(namespace, "iptables", ["-D", "INPUT", "-s", to.address, "-j", "DROP"]), { stdio: "ignore" })
  }

  remove(): void {
    this.#cancelRemoval()
    const machines = Array.from({ length: this.#count + 1 }, (_, number) => this.#name(number))
    for (const namespace of [...this.#routers, ...machines.reverse()]) {
      killAllIn(namespace)
      spawnSync("ip", ["netns", "del", namespace], { stdio: "ignore" })
    }
  }

  #name(number: number): string {
    return `${this.#prefix}n${number}`
  }
}

/**
 * Command line that runs a command in a network namespace. The command replaces the wrapper, so it has the process ID.
 */
export const within = (namespace: string, command: string, args: ReadonlyArray<string>): [string, Array<string>] => [
  "nsenter",
  [`--net=/run/netns/${namespace}`, command, ...args],
]

const numberOf = ({ namespace }: Machine): number => Number(namespace.slice(namespace.lastIndexOf("n") + 1))

/** The same after a reset, so that neighbours need not forget it. */
const macAddress = (network: number, machine: number): string =>
  `02:00:00:00:0${network}:${machine.toString(16).padStart(2, "0")}`

function ipBatch(namespace: string, lines: ReadonlyArray<string>): void {
  run("ip", ["-n", namespace, "-batch", "-"], lines.join("\n"))
}

function ip(...args: ReadonlyArray<string>): void {
  run("ip", args)
}

/** Bridges leave packets to no firewall, as on every host on which nothing has loaded br_netfilter: Docker does not, since 27.3. */
function switchOnly(namespace: string): void {
  const settings = ["iptables", "ip6tables"].map((one) => `net.bridge.bridge-nf-call-${one}=0`)
  // Where the kernel knows none of this, nothing is to be done.
  spawnSync(...within(namespace, "sysctl", ["-qw", ...settings]), { stdio: "ignore" })
}

/** Runs a command in a network namespace. It must succeed. */
export function enter(namespace: string, command: string, ...args: ReadonlyArray<string>): void {
  run(...within(namespace, command, args))
}

function run(command: string, args: ReadonlyArray<string>, input?: string): void {
  const done = spawnSync(command, args, { encoding: "utf8", input })
  if (done.status !== 0) throw new Error(`${command} ${args.join(" ")}: ${done.stderr}`)
}
