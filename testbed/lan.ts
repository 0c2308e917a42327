import { spawnSync } from "node:child_process"
import { threadId } from "node:worker_threads"
import { atExit, killAllIn } from "./clean-up.ts"

/** A host of a Lan: a network namespace with an address. */
export interface Machine {
  /** Of its network namespace. */
  readonly namespace: string
  readonly address: string
}

let lans = 0

/**
 * Network namespaces joined by a bridge, one for each host. They belong to this process alone. Requires root and
 * iproute2, and iptables for packet loss.
 */
export class Lan {
  readonly #prefix = `ddl${process.pid}t${threadId}l${++lans}`
  readonly #isRouted: boolean
  readonly #routers: Array<string> = []
  readonly #cancelRemoval = atExit(() => this.remove())
  #count = 0

  /** `isRouted`: the n-th machine is in 10.0.n.0/24, and reaches the others through the router 10.0.n.1. */
  constructor({ isRouted = false }: { readonly isRouted?: boolean } = {}) {
    this.#isRouted = isRouted
    const bridge = this.#name(0)
    ip("netns", "add", bridge)
    // Otherwise its MAC address, which is the router's, would change when a machine is added.
    ip("-n", bridge, "link", "add", "br0", "address", "02:00:00:00:00:01", "type", "bridge")
    ip("-n", bridge, "link", "set", "br0", "up")
    switchOnly(bridge)
    const router = ["ip_forward=1", "conf.all.send_redirects=0", "conf.br0.send_redirects=0"]
    if (isRouted) enter(bridge, "sysctl", "-qw", ...router.map((setting) => `net.ipv4.${setting}`))
  }

  /** One more machine: its namespace, and its address. */
  add(): Machine {
    return this.#connect(++this.#count)
  }

  /** Replaces a machine's namespace with an empty one, as a reboot does. */
  reset({ namespace }: Machine): void {
    const number = Number(namespace.slice(namespace.lastIndexOf("n") + 1))
    ip("-n", namespace, "link", "del", "eth0")
    ip("netns", "del", namespace)
    this.#connect(number)
  }

  #connect(number: number): Machine {
    const namespace = this.#name(number)
    const bridge = this.#name(0)
    const address = `${this.#isRouted ? `10.0.${number}` : "10.77.0"}.${10 + number}`
    ip("netns", "add", namespace)
    ip("link", "add", "eth0", "netns", namespace, "type", "veth", "peer", "name", `p${number}`, "netns", bridge)
    ip("-n", bridge, "link", "set", `p${number}`, "master", "br0", "up")
    ip("-n", namespace, "link", "set", "lo", "up")
    ip("-n", namespace, "addr", "add", `${address}/24`, "dev", "eth0")
    ip(
      "-n",
      namespace,
      "link",
      "set",
      "eth0",
      "address",
      `02:00:00:00:01:${number.toString(16).padStart(2, "0")}`,
      "up",
    )
    if (this.#isRouted) {
      ip("-n", bridge, "addr", "replace", `10.0.${number}.1/24`, "dev", "br0")
      ip("-n", namespace, "route", "add", "default", "via", `10.0.${number}.1`)
    }
    switchOnly(namespace)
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
    ip("link", "add", "eth0", "netns", namespace, "type", "veth", "peer", "name", "eth1", "netns", router)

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

function ip(...args: ReadonlyArray<string>): void {
  run("ip", args)
}

/** Bridges leave packets to no firewall, as on every host on which nothing has loaded br_netfilter: Docker does not, since 27.3. */
function switchOnly(namespace: string): void {
  const settings = ["iptables", "ip6tables"].map((one) => `net.bridge.bridge-nf-call-${one}=0`)
  // Where the kernel knows none of this, nothing is to be done.
  spawnSync(...within(namespace, "sysctl", ["-qw", ...settings]), { stdio: "ignore" })
}

function enter(namespace: string, command: string, ...args: ReadonlyArray<string>): void {
  run(...within(namespace, command, args))
}

function run(command: string, args: ReadonlyArray<string>): void {
  const done = spawnSync(command, args, { encoding: "utf8" })
  if (done.status !== 0) throw new Error(`${command} ${args.join(" ")}: ${done.stderr}`)
}
