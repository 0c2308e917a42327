import * as api from "../../client/api/index.ts"
import { bytesSize, humanSize } from "../../core/go/units.ts"
import { containerUsage } from "../../nodes/engine/container-usage.ts"
import type { ContainerUsage } from "../../nodes/protocol/usage.ts"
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

/** A container's resource usage, which the engine measures for about a second. */
const measureContainer = async (cli: Cli, container: string): Promise<ContainerUsage> =>
  containerUsage(await api.getStats(cli.engine, container, { query: { stream: 0 } }))

/** A container's usage as a row. `container` is the name or ID that the user gave. */
export const usageOf = async (cli: Cli, container: string, isFull: boolean): Promise<Row> =>
  usageRow(await measureContainer(cli, container), container, isFull)

export function usageRow(usage: ContainerUsage, container: string, isFull: boolean): Row {
  const { MemoryBytes: used, MemoryLimitBytes: limit } = usage
  const pair = (a: number, b: number) => `${humanSize(a, 3)} / ${humanSize(b, 3)}`
  return {
    Container: container,
    ID: isFull ? usage.ID : shortId(usage.ID),
    Name: usage.Name,
    CPUPerc: `${usage.CPUPercent.toFixed(2)}%`,
    MemUsage: `${bytesSize(used)} / ${bytesSize(limit)}`,
    MemPerc: `${(limit > 0 ? (used / limit) * 100 : 0).toFixed(2)}%`,
    NetIO: pair(usage.ReceivedBytes, usage.SentBytes),
    BlockIO: pair(usage.ReadBytes, usage.WrittenBytes),
    PIDs: String(usage.PIDs),
  }
}

/** The values of a container that could not be measured, as docker shows them. */
export const unknownUsage: Row = {
  CPUPerc: "--",
  MemUsage: "-- / --",
  MemPerc: "--",
  NetIO: "--",
  BlockIO: "--",
  PIDs: "--",
}
