import { spawn } from "node:child_process"
import { once } from "node:events"
import { enter, type Lan, type Machine, within } from "./lan.ts"

const router = "10.77.0.1"

/** Returns each packet to its TUN device after a delay. Not every kernel has netem, and Node cannot open such a device. */
const delayProgram = `
import collections, fcntl, os, select, struct, sys, time
delay = float(sys.argv[1]) / 1000
tun = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
TUNSETIFF, TUN_WITHOUT_HEADERS = 0x400454ca, 0x1001
fcntl.ioctl(tun, TUNSETIFF, struct.pack("16sH", b"delay", TUN_WITHOUT_HEADERS))
print("ready", flush=True)
queue = collections.deque()
while True:
    select.select([tun], [], [], max(0, queue[0][0] - time.monotonic()) if queue else None)
    now = time.monotonic()
    try:
        for _ in range(200): queue.append((now + delay, os.read(tun, 2000)))
    except BlockingIOError: time.sleep(0.0005)
    while queue and queue[0][0] <= now: os.write(tun, queue.popleft()[1])`

/** Delays the packets between these hosts, until the Lan is removed. Requires python3. */
export async function lengthenLinks(lan: Lan, hosts: ReadonlyArray<Machine>, roundTrip_ms: number): Promise<void> {
  const command = within(lan.switch, "python3", ["-c", delayProgram, String(roundTrip_ms / 2)])
  await once(spawn(...command, { stdio: ["ignore", "pipe", "inherit"] }).stdout, "data")
  lan.addRouter(router)
  const script = `
    sysctl -qw net.ipv4.conf.all.rp_filter=0 net.ipv4.conf.delay.rp_filter=0
    ip link set delay up txqueuelen 10000
    ip route add default dev delay table 7
    ip rule add iif br0 lookup 7`
  enter(lan.switch, "sh", "-ec", script)
  for (const host of hosts) {
    const others = hosts.filter((other) => other !== host)
    for (const { address } of others) enter(host.namespace, "ip", "route", "add", address, "via", router)
  }
}

/** Limits what a host sends. Its queue holds a tenth of a second. */
export function limitRate({ namespace }: Machine, mbits: number): void {
  enter(namespace, "tc", ...`qdisc replace dev eth0 root tbf rate ${mbits}mbit burst 128kb latency 100ms`.split(" "))
}
