import * as api from "../../client/api/index.ts"
import { bytesSize, humanSize } from "../../core/go/units.ts"
import type { Cli } from "../cli.ts"
import { shortId } from "../format/human.ts"
import type { Listing, Row } from "../format/listing.ts"

/** The columns of `docker stats`. */
export const usageListing: Listing = {
  type: "*container.statsContext",
  headers: {
    Container: "CONTAINER",
    ID: "CONTAINER ID",
    Name: "NAME",
    CPUPerc: "CPU %",
    MemUsage: "MEM USAGE / LIMIT",
    MemPerc: "MEM %",
    NetIO: "NET I/O",
    BlockIO: "BLOCK I/O",
    PIDs: "PIDS",
  },
  columns: ["ID", "Name", "CPUPerc", "MemUsage", "MemPerc", "NetIO", "BlockIO", "PIDs"],
}

/** A container's resource usage, which the engine measures for about a second. `container`: the name or ID that the user gave. */
export async function usageOf(cli: Cli, container: string, isFull: boolean): Promise<Row> {
  const stats = await api.getStats(cli.engine, container, { query: { stream: 0 } })
  const { memory_stats, pids_stats, networks = {}, blkio_stats } = stats
  const { usage = 0, limit = 0, stats: parts = {} } = memory_stats
  // Pages of files that nobody has used lately are given back when there is need.
  const used = usage - (parts.total_inactive_file ?? parts.inactive_file ?? 0)
  const blocks = (operation: string) =>
    sum(
      (blkio_stats.io_service_bytes_recursive ?? []).map(({ op, value }) =>
        op.toLowerCase() === operation ? value : 0,
      ),
    )
  const interfaces = Object.values(networks)
  const pair = (a: number, b: number) => `${humanSize(a, 3)} / ${humanSize(b, 3)}`
  return {
    Container: container,
    ID: isFull ? stats.id : shortId(stats.id),
    Name: stats.name.replace(/^\//, ""),
    CPUPerc: `${cpuShare(stats).toFixed(2)}%`,
    MemUsage: `${bytesSize(used)} / ${bytesSize(limit)}`,
    MemPerc: `${(limit > 0 ? (used / limit) * 100 : 0).toFixed(2)}%`,
    NetIO: pair(sum(interfaces.map(({ rx_bytes }) => rx_bytes)), sum(interfaces.map(({ tx_bytes }) => tx_bytes))),
    BlockIO: pair(blocks("read"), blocks("write")),
    PIDs: String(pids_stats.current ?? 0),
  }
}

const sum = (numbers: ReadonlyArray<number>): number => numbers.reduce((all, one) => all + one, 0)

/** In percent of one CPU. */
function cpuShare({ cpu_stats: now, precpu_stats: before }: api.Stats): number {
  const used = now.cpu_usage.total_usage - before.cpu_usage.total_usage
  const passed = (now.system_cpu_usage ?? 0) - (before.system_cpu_usage ?? 0)
  return used > 0 && passed > 0 ? (used / passed) * (now.online_cpus ?? 1) * 100 : 0
}
