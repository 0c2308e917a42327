// Tests the ports between hosts before anything is installed, when `network doctor` has no overlay to probe yet. The
// probes are written in Perl, which every Debian and Ubuntu host has.

import { randomUUID } from "node:crypto"
import { messageOf } from "../../core/thrown.ts"
import { CliError } from "../errors.ts"
import { fieldOf, type Server } from "./server.ts"

/** A present or future node. */
export interface Peer {
  readonly server: Server
  readonly address: string
  /** The port on which the node listens as a manager. Undefined for a worker. */
  readonly managerPort: number | undefined
  readonly isTunnelled: boolean
}

export interface Path {
  readonly from: Peer
  readonly to: Peer
  readonly protocol: "tcp" | "udp"
  readonly port: number
}

/** The address from which a host reaches another; empty without a route. It sends nothing. */
export async function addressTowards(server: Server, address: string): Promise<string> {
  const program = `$s = IO::Socket::INET->new(PeerAddr => "$ARGV[0]:2377", Proto => "udp") and print "address=", $s->sockhost`
  return fieldOf(await runPerl(server, program, [address]), "address")
}

/** The ports that must be open between two nodes, in both directions. */
export const pathsBetween = (a: Peer, b: Peer, vxlanPort: number): ReadonlyArray<Path> => [
  ...pathsTo(a, b, vxlanPort),
  ...pathsTo(b, a, vxlanPort),
]

function pathsTo(to: Peer, from: Peer, vxlanPort: number): ReadonlyArray<Path> {
  const paths: Array<Path> = []
  if (to.managerPort) paths.push({ from, to, protocol: "tcp", port: to.managerPort })
  if (!from.isTunnelled && !to.isTunnelled) paths.push({ from, to, protocol: "udp", port: vxlanPort })
  return paths
}

/**
 * A Perl program that listens on a port under test. If the port is taken, it has a listener already. For UDP, a raw
 * socket sees what the firewall lets in, even at VXLAN's port.
 */
const receiver = `
  ($protocol, $port, $mark) = @ARGV; $| = 1; alarm 120;
  if ($protocol eq "tcp") { $s = IO::Socket::INET->new(LocalPort => $port, Listen => 5, ReuseAddr => 1) }
  else { socket($raw, AF_INET, SOCK_RAW, 17) or die "raw socket: $!\\n" }
  print "state=ready\\n";
  vec($all, 0, 1) = 1;
  vec($all, fileno($raw), 1) = 1 if $raw;
  while (select($ready = $all, undef, undef, undef) && !vec($ready, 0, 1)) {
    recv($raw, $packet, 200, 0);
    if (index($packet, $mark) >= 0) { print "open=yes\\n"; last }
  }`

const sender = `
  ($protocol, $port, $mark, $address) = @ARGV;
  $s = IO::Socket::INET->new(PeerAddr => "$address:$port", Proto => $protocol, Timeout => 5) or exit;
  if ($protocol eq "tcp") { print "open=yes\\n"; exit }
  for (1 .. 20) { send($s, "\\0" x 8 . $mark, 0); select(undef, undef, undef, 0.05) }`

const perl = ["perl", "-MIO::Socket::INET", "-e"]

const runPerl = (server: Server, program: string, args: ReadonlyArray<string>): Promise<string> =>
  server.run("test the network", '"$@"', [...perl, program, ...args])

export async function isOpen({ from, to, protocol, port }: Path): Promise<boolean> {
  const args = [protocol, String(port), randomUUID(), to.address]
  const receiving = to.server.start([...perl, receiver, ...args])
  let received = ""
  let sent: string | undefined
  try {
    for await (const chunk of receiving) {
      received += chunk
      if (sent !== undefined || fieldOf(received, "state") !== "ready") continue
      sent = await runPerl(from.server, sender, args)
      receiving.end()
    }
  } catch (error) {
    if (error instanceof CliError) throw error
    throw new CliError(`${to.server.name}: cannot test the network: ${messageOf(error)}`)
  }
  return fieldOf(`${received}\n${sent}`, "open") === "yes"
}

/** Names each blocked port, with a rule that opens it to one node only. */
export function describeBlocked(paths: ReadonlyArray<Path>): string {
  const lines = paths.flatMap(({ from, to, protocol, port }) => [
    `${protocol.toUpperCase()} port ${port} of ${to.server.name} (${to.address}) is blocked for ${from.server.name}. With ufw, run on ${to.server.name}:`,
    `  ufw allow from ${from.address} to any port ${port} proto ${protocol}`,
  ])
  const tunnel = paths.some(({ protocol }) => protocol === "udp") ? ["With --tunnel, no UDP port is needed."] : []
  const advice = "Open them only to these addresses, also in your provider's firewall, and run this command again."
  return [
    ...lines,
    advice,
    "If the new server has another address, as behind NAT, pass --advertise-addr.",
    ...tunnel,
  ].join("\n")
}
