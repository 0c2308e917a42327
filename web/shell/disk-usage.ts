import { format } from "../../cli/args/flag.ts"
import { command, noArgs } from "../../cli/command.ts"
import { renderList } from "../../cli/format/listing.ts"
import * as api from "../../client/api/index.ts"
import { humanSize } from "../../core/go/units.ts"

type Use = readonly [size: number, isActive: boolean]

const sum = (uses: ReadonlyArray<Use>): number => uses.reduce((all, [size]) => all + Math.max(0, size), 0)

function rowOf(Type: string, uses: ReadonlyArray<Use> = [], size = sum(uses)) {
  const unused = uses.filter(([, isActive]) => !isActive)
  const share = size > 0 ? ` (${Math.floor((100 * sum(unused)) / size)}%)` : ""
  return {
    Type,
    TotalCount: String(uses.length),
    Active: String(uses.length - unused.length),
    Size: humanSize(size),
    Reclaimable: `${humanSize(sum(unused))}${share}`,
  }
}

/** `docker system df`, which Drydock leaves to Docker's CLI. */
export const df = command({
  usage: "[OPTIONS]",
  arity: noArgs,
  flags: { format: format() },
  async run(cli, { flags }) {
    const { LayersSize, Images, Containers, Volumes, BuildCache } = await api.getDiskUsage(cli.engine)
    const rows = [
      rowOf(
        "Images",
        Images?.map((one): Use => [one.Size - Math.max(0, one.SharedSize), one.Containers > 0]),
        LayersSize,
      ),
      rowOf(
        "Containers",
        Containers?.map(({ SizeRw = 0, State }): Use => [SizeRw, /running|paused|restarting/.test(State)]),
      ),
      rowOf(
        "Local Volumes",
        Volumes?.map(({ UsageData }): Use => [UsageData.Size, UsageData.RefCount > 0]),
      ),
      rowOf(
        "Build Cache",
        BuildCache?.map(({ Size, InUse = false, Shared }): Use => [Shared ? 0 : Size, InUse]),
      ),
    ]
    const headers = { Type: "TYPE", TotalCount: "TOTAL", Active: "ACTIVE", Size: "SIZE", Reclaimable: "RECLAIMABLE" }
    const listing = { type: "*formatter.diskUsageContext", headers, columns: Object.keys(headers), quiet: "Type" }
    cli.out(await renderList(listing, rows, { format: flags.format, quiet: false }))
  },
})
