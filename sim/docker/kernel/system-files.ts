import ipaddr from "ipaddr.js"
import { device, type Entry, type Folder, file, folder, symlink } from "../../../core/files/entry.ts"
import type { Millis } from "../../../core/instant.ts"
import { macOf, withoutPrefix } from "../../../core/ip.ts"
import { capabilityMask } from "../engine/containers/capabilities.ts"
import type { Mount } from "../files/file-system.ts"
import { defaultLimits, FileTree } from "../files/file-tree.ts"
import type { Kernel } from "./kernel.ts"

const devices = folder(
  {},
  new Map<string, Entry>([
    ...["null", "zero", "full"].map((name) => [name, device(name)] as const),
    ...["random", "urandom"].map((name) => [name, device("random")] as const),
    ["tty", device("tty")],
    ["pts", folder()],
    ["shm", folder({ mode: 0o1777 })],
    ["fd", symlink("/proc/self/fd")],
    ["stdin", symlink("/proc/self/fd/0")],
    ["stdout", symlink("/proc/self/fd/1")],
    ["stderr", symlink("/proc/self/fd/2")],
  ]),
)

const valuesOf = (values: Readonly<Record<string, number | string | Folder>>): Folder =>
  folder(
    {},
    new Map(Object.entries(values).map(([name, one]) => [name, typeof one === "object" ? one : file(`${one}\n`)])),
  )

/** The kernel's settings that programs and their users ask for most. */
const settings = valuesOf({
  fs: valuesOf({ "file-max": "9223372036854775807" }),
  kernel: valuesOf({ ostype: "Linux", osrelease: "6.1.0" }),
  net: valuesOf({ core: valuesOf({ somaxconn: 4_096 }), ipv4: valuesOf({ ip_forward: 1 }) }),
  vm: valuesOf({ drop_caches: 0, max_map_count: 65_530, overcommit_memory: 0, swappiness: 60 }),
})

/** The mounts that the kernel itself provides: /dev, /proc and the interfaces in /sys. */
export function systemMounts(kernel: () => Kernel, shm_bytes: number = 64 * 2 ** 20): ReadonlyArray<Mount> {
  let shown: { readonly processes: string; readonly tree: FileTree } | undefined
  return [
    { path: "/dev", tree: new FileTree(devices), tmpfs: "nosuid,size=65536k,mode=755" },
    {
      path: "/dev/shm",
      tree: new FileTree(folder({ mode: 0o1777 }), {
        ...defaultLimits,
        bytes: Math.min(defaultLimits.bytes, shm_bytes),
      }),
      tmpfs: `nosuid,nodev,noexec,relatime,size=${Math.ceil(shm_bytes / 1_024)}k`,
    },
    {
      path: "/proc",
      readOnly: true,
      // The tree is built on demand, and again when the processes or the time have changed.
      get tree() {
        const processes = kernel()
          .processes.map(({ pid, argv }) => `${pid} ${argv.join(" ")}`)
          .concat(tcpTable(kernel().listeningPorts), String(ticksOf(kernel().now)))
          .join("\n")
        if (shown?.processes !== processes) shown = { processes, tree: new FileTree(processFiles(kernel())) }
        return shown.tree
      },
    },
    {
      path: "/sys/class",
      readOnly: true,
      get tree() {
        return new FileTree(valuesOf({ net: interfaceFiles(kernel()) }))
      },
    },
  ]
}

function interfaceFiles({ network }: Kernel): Folder {
  const own = (network?.interfaces() ?? []).map(({ address, mac }, at) => [
    `eth${at}`,
    valuesOf({
      address: mac ?? macOf(withoutPrefix(address)),
      carrier: 1,
      ifindex: at + 2,
      iflink: at + 3,
      mtu: 1_500,
      operstate: "up",
    }),
  ])
  const lo = valuesOf({
    address: "00:00:00:00:00:00",
    carrier: 1,
    ifindex: 1,
    iflink: 1,
    mtu: 65_536,
    operstate: "unknown",
  })
  return valuesOf({ ...Object.fromEntries(own), lo })
}

const ticksOf = (time: Millis): number => Math.floor(time / 10)

/** /proc/stat and /proc/uptime, of a host that has been idle for a day and runs nothing but this container. */
function timeFiles(kernel: Kernel, count: number): ReadonlyArray<readonly [string, Entry]> {
  const boot = kernel.startedAt - 86_400_000
  const ticks = ticksOf(kernel.now - boot)
  const used = Math.min(ticks, Math.floor(ticksOf(kernel.cpuTime(kernel.now)) / count))
  const row = (name: string, cpus: number): string =>
    `${name} ${used * cpus} 0 0 ${(ticks - used) * cpus} 0 0 0 0 0 0\n`
  const rows = row("cpu ", count) + Array.from({ length: count }, (_, at) => row(`cpu${at}`, 1)).join("")
  const tasks = `processes ${kernel.processes.at(-1)?.pid ?? 0}\nprocs_running 1\nprocs_blocked 0\n`
  return [
    ["stat", file(`${rows}intr 0\nctxt 0\nbtime ${Math.floor(boot / 1_000)}\n${tasks}`)],
    ["uptime", file(`${(ticks / 100).toFixed(2)} ${(((ticks - used) * count) / 100).toFixed(2)}\n`)],
  ]
}

/** The files of a container's control group, in version 2. `limits` returns its current limits. */
export function cgroupMount(kernel: () => Kernel, limits: () => { memory?: number; cpus?: number }): Mount {
  let shown: { readonly key: string; readonly tree: FileTree } | undefined
  return {
    path: "/sys/fs",
    readOnly: true,
    get tree() {
      const { memory, cpus } = limits()
      const values = Object.entries({
        "cgroup.controllers": "cpu memory pids",
        "cpu.max": `${cpus ? Math.round(cpus * 100_000) : "max"} 100000`,
        "memory.current": Math.round(kernel().memory),
        "memory.max": memory ?? "max",
        "pids.current": kernel().processes.length,
      })
      const key = values.join()
      if (shown?.key === key) return shown.tree
      const group = folder({}, new Map(values.map(([name, one]) => [name, file(`${one}\n`)])))
      shown = { key, tree: new FileTree(folder({}, new Map([["cgroup", group]]))) }
      return shown.tree
    },
  }
}

function mountLine({ path, readOnly, tmpfs }: Mount): string {
  if (path === "/sys/fs") return "cgroup /sys/fs/cgroup cgroup2 ro,relatime 0 0\n"
  if (path === "/sys/class") return "sysfs /sys sysfs ro,nosuid,nodev,noexec,relatime 0 0\n"
  const type = path === "/" ? "overlay" : path === "/proc" ? "proc" : tmpfs === undefined ? "ext4" : "tmpfs"
  const options = [readOnly && type !== "proc" ? "ro" : "rw", tmpfs || "relatime"].join(",")
  return `${type === "ext4" ? "/dev/sda1" : type} ${path} ${type} ${options} 0 0\n`
}

const hex = (value: number | string, digits: number): string =>
  Number(value).toString(16).toUpperCase().padStart(digits, "0")

/** An address as /proc shows it: little-endian hex. */
const addressText = (address: string): string => address.split(".").reduce((text, part) => hex(part, 2) + text, "")

/** /proc/net/route, where images without `ip` find their gateway. */
function routeTable({ network }: Kernel): string {
  const interfaces = network?.interfaces() ?? []
  const row = (at: number, destination: string, gateway: string | undefined, mask: string): string =>
    `eth${at}\t${addressText(destination)}\t${addressText(gateway ?? "0.0.0.0")}\t000${gateway ? 3 : 1}\t0\t0\t0\t${addressText(mask)}\t0\t0\t0\n`
  const first = interfaces.findIndex(({ gateway }) => gateway)
  const rows = interfaces.map(({ address }, at) =>
    row(
      at,
      `${ipaddr.IPv4.networkAddressFromCIDR(address)}`,
      undefined,
      `${ipaddr.IPv4.subnetMaskFromPrefixLength(Number(address.split("/")[1]))}`,
    ),
  )
  if (first >= 0) rows.unshift(row(first, "0.0.0.0", interfaces[first]?.gateway, "0.0.0.0"))
  return `Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT\n${rows.join("")}`
}

/** /proc/net/tcp. The state 0A is LISTEN. */
function tcpTable(ports: Kernel["listeningPorts"]): string {
  const rows = ports.map(
    ({ address, port }, at) =>
      `${String(at).padStart(4)}: ${addressText(address)}:${hex(port, 4)} 00000000:0000 0A 00000000:00000000\n`,
  )
  return `  sl  local_address rem_address   st tx_queue rx_queue\n${rows.join("")}`
}

function processFiles(kernel: Kernel): Folder {
  const { listeningPorts, processes, memoryLimit, cpus, memory, files } = kernel
  const kilobytes = (bytes: number): string => `${String(Math.floor(bytes / 1_024)).padStart(8)} kB`
  const processors = Array.from(
    { length: Math.max(1, Math.ceil(cpus)) },
    (_, at) => `processor\t: ${at}\nmodel name\t: simulated\n\n`,
  )
  const entries = new Map<string, Entry>([
    ["cpuinfo", file(processors.join(""))],
    [
      "meminfo",
      file(
        `MemTotal:       ${kilobytes(memoryLimit)}\nMemFree:        ${kilobytes(memoryLimit - memory)}\nMemAvailable:   ${kilobytes(memoryLimit - memory)}\n`,
      ),
    ],
    ["version", file("Linux version 6.1.0 (simulated)\n")],
    ...timeFiles(kernel, processors.length),
    ["loadavg", file("0.00 0.00 0.00 1/100 1\n")],
    ["mounts", file(files.mounts().map(mountLine).join(""))],
    ["sys", settings],
    [
      "net",
      folder(
        {},
        new Map([
          ["route", file(routeTable(kernel))],
          ["tcp", file(tcpTable(listeningPorts))],
          ["tcp6", file(tcpTable([]))],
        ]),
      ),
    ],
  ])
  for (const { pid, argv, name, parent, stopped, user, env } of processes) {
    entries.set(
      String(pid),
      folder(
        {},
        new Map<string, Entry>([
          ["cmdline", file(argv.map((word) => `${word}\0`).join(""))],
          ["cgroup", file("0::/\n")],
          ["environ", file([...env].map((pair) => `${pair.join("=")}\0`).join(""), { mode: 0o400, uid: user.uid })],
          ["comm", file(`${name}\n`)],
          [
            "status",
            file(
              `Name:\t${name}\nState:\t${stopped ? "T (stopped)" : "S (sleeping)"}\nPid:\t${pid}\nPPid:\t${parent?.pid ?? 0}\nUid:\t${user.uid}\nCapEff:\t${capabilityMask(user)}\n`,
            ),
          ],
          ["fd", folder()],
        ]),
      ),
    )
  }
  return folder({}, entries)
}
