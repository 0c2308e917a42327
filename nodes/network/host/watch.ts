import { spawn } from "node:child_process"
import { createInterface } from "node:readline"
import * as Effect from "effect/Effect"
import { reportUnless } from "../../../core/unexpected.ts"

/** What the kernel reports of the things that the driver keeps on a host. */
export type HostEvent =
  | { readonly type: "changed" }
  /** firewalld has changed its rules, as in a reload. */
  | { readonly type: "firewalld" }
  /** The routing rule for a container's address was removed, as the driver does after each task. */
  | { readonly type: "unrouted"; readonly address: string }
  /** A VXLAN device has learnt which host has a MAC address. */
  | { readonly type: "learnt"; readonly device: string; readonly mac: string; readonly host: string }

const monitors = ["ip -o monitor label link address route rule netconf neigh", "nft monitor"]

/** The lines of the monitors after which the host may differ from what it should be. */
const changes = [
  /^\[(LINK|ADDR)\](Deleted )?\d+: d[dvin]-/,
  // Only IPv4 routes count, because routers repeat their IPv6 routes all the time.
  /^\[ROUTE\](Deleted )?(default|\d+\.)[^:]*$/,
  /^\[RULE\](?!31998:)/,
  /^\[NETCONF\]inet (all|dd-ingress) /,
  /^\[NEIGH\](Deleted )?[\d.]+ dev dd-ingress /,
  /^\[NEIGH\].* dev dv-\S+ lladdr 00:00:00:00:00:00/,
  // Changes of the standby table are ignored, like those of the rules at 31998, because they come with every task.
  /^\w+ \w+ (ip|inet) drydock(?!-standby)/,
  /^delete table ip drydock-standby/,
  /^\w+ \w+ ip filter( FORWARD| DOCKER-USER|$)/,
  // The loss of the engine's NAT rules cannot be repaired, but is reported.
  /^(delete|flush) \w+ ip (nat( POSTROUTING|$)|docker-bridges$)/,
  // These messages mean that a monitor has lost events.
  /^(# ERROR|netlink receive error)/,
]

export function parseHostEvent(line: string): HostEvent | undefined {
  const [, host, device, mac] = /^\[NEIGH\]([\d.]+) dev (dv-\S+) lladdr (02:42:\S+)/.exec(line) ?? []
  if (host && device && mac) return { type: "learnt", device, mac, host }
  const [, address] = /^\[RULE\]Deleted 31998:\s+from ([\d.]+)/.exec(line) ?? []
  if (address) return { type: "unrouted", address }
  if (/^\w+ (table|chain|rule) (inet firewalld|ip filter FORWARD_(IN_)?ZONES)\b/.test(line))
    return { type: "firewalld" }
  return changes.some((pattern) => pattern.test(line)) ? { type: "changed" } : undefined
}

/** Follows the kernel's notifications. Succeeds when a monitor has exited: changes may be missed from then on. */
export const watchKernel = (onEvent: (event: HostEvent) => void, pid?: number): Effect.Effect<void> =>
  Effect.raceAll(monitors.map((command) => monitor(command, onEvent, pid)))

const monitor = (command: string, onEvent: (event: HostEvent) => void, pid?: number): Effect.Effect<void> =>
  Effect.callback((resume) => {
    const inNamespace = pid === undefined ? command : `nsenter --net=/proc/${pid}/ns/net ${command}`
    // The second job ends the monitor when its input closes, so that it does not outlive a daemon that is killed.
    const script = `exec 3<&0; { read -r _ <&3; kill $$; } >/dev/null 2>&1 & exec ${inNamespace} 2>&1`
    const child = spawn("sh", ["-c", script], { stdio: ["pipe", "pipe", "ignore"] })
    createInterface({ input: child.stdout }).on("line", (line) => {
      const event = parseHostEvent(line)
      if (event) onEvent(event)
    })
    child.on("error", (error) => resume(Effect.succeed(reportUnless("cannot watch the host's network", error))))
    child.on("exit", () => resume(Effect.void))
    return Effect.sync(() => child.stdin.destroy())
  })
