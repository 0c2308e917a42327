import { type ChildProcess, spawn } from "node:child_process"
import { once } from "node:events"

/** Below the usual limit of open files. */
const perProcess_max = 900

/** A server that accepts nobody: its kernel holds the connections, which then need no open files. */
export const holdingServer = (port: number): string => `
  use IO::Socket::INET;
  my $server = IO::Socket::INET->new(LocalPort => ${port}, Listen => 65535, ReuseAddr => 1) or die $!;
  sleep;`

/** Each child opens some connections from ports of its own, reports how many, and keeps them until input ends. */
const client = `
  use Socket; $| = 1;
  my ($host, $port, $first, $count) = @ARGV;
  for (my $from = $first; $from < $first + $count; $from += ${perProcess_max}) {
    pipe(my $reader, my $writer);
    if (fork) { close $writer; my $held = <$reader>; $total += $held; next }
    my @sockets;
    for (my $own = $from; $own < $from + ${perProcess_max} && $own < $first + $count; $own++) {
      socket(my $socket, PF_INET, SOCK_STREAM, 0) or last;
      setsockopt($socket, SOL_SOCKET, SO_REUSEADDR, 1);
      # Closed with a reset, so that nothing is left for later tests.
      setsockopt($socket, SOL_SOCKET, SO_LINGER, pack("ii", 1, 0));
      setsockopt($socket, SOL_SOCKET, SO_SNDTIMEO, pack("l!l!", 20, 0));
      bind($socket, sockaddr_in($own, INADDR_ANY)) && connect($socket, sockaddr_in($port, inet_aton($host))) or last;
      push @sockets, $socket;
    }
    print $writer scalar(@sockets), "\\n"; close $writer;
    <STDIN>; exit;
  }
  print "$total\\n"; <STDIN>; 1 while wait > 0;`

export interface HeldConnections {
  readonly count: number
  readonly close: () => Promise<void>
}

/** Opens TCP connections from a network namespace, one from each source port from 10000 on. */
export async function holdConnections(
  namespace: string,
  host: string,
  port: number,
  count: number,
): Promise<HeldConnections> {
  const args = [`--net=/run/netns/${namespace}`, "perl", "-e", client, ...[host, port, 10_000, count].map(String)]
  const child: ChildProcess = spawn("nsenter", args, { stdio: ["pipe", "pipe", "inherit"] })
  const exited = once(child, "exit")
  const [total] = await Promise.race([once(child.stdout ?? child, "data"), exited.then(() => [0])])
  const close = async (): Promise<void> => {
    child.stdin?.end()
    await exited
  }
  return { count: Number(String(total)), close }
}
