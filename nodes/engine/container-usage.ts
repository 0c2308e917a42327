import type { ContainerUsage } from "../protocol/usage.ts"

/** Part of the response to GET /containers/ID/stats. A stopped container has few of the fields. */
export interface Stats {
  readonly id: string
  readonly name: string
  readonly cpu_stats: Cpu
  readonly precpu_stats: Cpu
  readonly memory_stats: {
    readonly usage?: number
    readonly limit?: number
    readonly stats?: {
      readonly inactive_file?: number
      readonly total_inactive_file?: number
      readonly anon?: number
      readonly rss?: number
    }
  }
  readonly pids_stats: { readonly current?: number }
  readonly networks?: Readonly<Record<string, { readonly rx_bytes: number; readonly tx_bytes: number }>>
  readonly blkio_stats: {
    readonly io_service_bytes_recursive?: ReadonlyArray<{ readonly op: string; readonly value: number }> | null
  }
}

export interface Cpu {
  readonly cpu_usage: { readonly total_usage: number }
  readonly system_cpu_usage?: number
  readonly online_cpus?: number
}

/** Computes what `docker stats` shows from an engine's counters. */
export function containerUsage(stats: Stats): ContainerUsage {
  const { memory_stats, pids_stats, networks = {}, blkio_stats } = stats
  const { usage = 0, limit = 0, stats: parts = {} } = memory_stats
  // Inactive file pages do not count as used, because the kernel reclaims them when it needs memory.
  const reclaimable = parts.total_inactive_file ?? parts.inactive_file ?? 0
  const blocks = (operation: string): number =>
    sum(
      (blkio_stats.io_service_bytes_recursive ?? []).map(({ op, value }) =>
        op.toLowerCase() === operation ? value : 0,
      ),
    )
  const interfaces = Object.values(networks)
  return {
    ID: stats.id,
    Name: stats.name.replace(/^\//, ""),
    CPUPercent: cpuPercent(stats),
    MemoryBytes: reclaimable < usage ? usage - reclaimable : usage,
    MemoryLimitBytes: limit,
    ReceivedBytes: sum(interfaces.map(({ rx_bytes }) => rx_bytes)),
    SentBytes: sum(interfaces.map(({ tx_bytes }) => tx_bytes)),
    ReadBytes: blocks("read"),
    WrittenBytes: blocks("write"),
    PIDs: pids_stats.current ?? 0,
  }
}

const sum = (numbers: ReadonlyArray<number>): number => numbers.reduce((all, one) => all + one, 0)

function cpuPercent({ cpu_stats: now, precpu_stats: before }: Stats): number {
  const used = now.cpu_usage.total_usage - before.cpu_usage.total_usage
  const passed = (now.system_cpu_usage ?? 0) - (before.system_cpu_usage ?? 0)
  return used > 0 && passed > 0 ? (used / passed) * (now.online_cpus ?? 1) * 100 : 0
}
