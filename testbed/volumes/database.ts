import { execFile, spawn } from "node:child_process"
import { once } from "node:events"
import { join } from "node:path"
import { createInterface } from "node:readline"
import { promisify } from "node:util"
import type { ClusterVolumes, ShownVolume } from "../../scheduler/volumes/view.ts"
import { eventually } from "../eventually.ts"
import type { Fleet } from "../fleet.ts"
import { within } from "../lan.ts"
import { main, type NodeProcess } from "../node-process.ts"
import { importRealImage } from "../real-images.ts"
import type { WriterReport } from "./writer.ts"

const run = promisify(execFile)
const slowly = { every_ms: 200 }

const postgres = `if [ ! -f /data/PG_VERSION ]; then
  initdb --no-sync --auth trust /data && echo 'host all all all trust' >>/data/pg_hba.conf
fi
exec postgres -D /data -c listen_addresses='*' -c jit=off -c max_wal_size=64MB -c min_wal_size=32MB`

/** Runs the built command against a node. Fails with what it has printed. */
export async function drydockOn(node: NodeProcess, ...args: ReadonlyArray<string>): Promise<string> {
  const ran = run(process.execPath, [main, "--host", `unix://${node.socketPath}`, ...args])
  const failed = ({ stdout, stderr }: { stdout: string; stderr: string }) =>
    Promise.reject(new Error(`drydock ${args.join(" ")}: ${stdout}${stderr}`))
  return (await ran.catch(failed)).stdout
}

/** A built program of the testbed on the machine outside the cluster, which prints a report for each line it gets. */
export function startClient<Report>(fleet: Fleet, file: string, args: ReadonlyArray<string>) {
  const program = join(main, "../../testbed", file)
  const child = spawn(...within(fleet.outside.namespace, process.execPath, [program, ...args]))
  const lines = createInterface({ input: child.stdout })
  return {
    async report(): Promise<Report> {
      child.stdin.write("\n")
      return JSON.parse(String(await once(lines, "line")))
    },
    end: (): void => void child.kill("SIGKILL"),
  }
}

/** Limits what each host sends. */
export const limitLinks = ({ engines }: Fleet, megabytesPerSecond: number): Promise<unknown> => {
  const limit = `qdisc add dev eth0 root tbf rate ${megabytesPerSecond * 8}mbit burst 256kb latency 20ms`
  return Promise.all(engines.map((engine) => engine.inNamespace("tc", ...limit.split(" "))))
}

export const volumeAt = async (manager: NodeProcess): Promise<ShownVolume | undefined> =>
  ((await manager.get("/drydock/volumes?name=data")) as ClusterVolumes).Volumes[0]

/**
 * Starts the service "db": Postgres on the volume "data", which follows it, under a writer. `rows` have 1 kB each.
 * `flags` are further flags of `service create`.
 */
export async function startDatabase(
  fleet: Fleet,
  manager: NodeProcess,
  rows: number,
  flags = "--label drydock.volume=follow",
) {
  await Promise.all(fleet.engines.map((engine) => importRealImage(engine, "postgres")))
  const options = `--detach --no-resolve-image --name db ${flags} --mount src=data,dst=/data
    --user postgres --stop-signal SIGINT --stop-grace-period 60s --publish 5432:5432
    --health-interval 1s --health-start-period 5m --health-cmd`.split(/\s+/)
  await drydockOn(manager, "service", "create", ...options, "psql -c ''", "real/postgres", "sh", "-c", postgres)
  async function sql(statement: string): Promise<string> {
    for (const engine of fleet.engines) {
      const id = await engine.docker("ps", "--quiet", "--filter", "volume=data")
      if (id !== "") return await engine.docker("exec", id, "psql", "--no-align", "--tuples-only", "-c", statement)
    }
    throw new Error("the database does not run")
  }
  await eventually("Postgres answers", () => sql("select 1"), slowly)
  await sql(`create table ledger (id int primary key);
    create table accounts (id int primary key, n int, filler text) with (fillfactor = 90);
    insert into accounts select i, 0, repeat(md5(i::text), 30) from generate_series(1, ${rows}) i; checkpoint`)
  const addresses = fleet.cluster.nodes.map(({ address }) => address)
  const writer = startClient<WriterReport>(fleet, "volumes/writer.js", [String(rows), ...addresses])
  /** Waits for a new write. Returns the longest gap since the last call, and the confirmed rows that the database lacks. */
  async function audit(): Promise<{ readonly away_ms: number; readonly lost: number; readonly rows: number }> {
    const before = await writer.report()
    let away_ms = before.longestGap_ms
    const { confirmed } = await eventually(
      "the writer writes",
      async () => {
        const report = await writer.report()
        away_ms = Math.max(away_ms, report.longestGap_ms)
        return report.confirmed.length > before.confirmed.length && report
      },
      slowly,
    )
    const present = new Set((await sql("select id from ledger")).split("\n").map(Number))
    const difference = await sql("select (select sum(n) from accounts) - (select count(*) from ledger)")
    if (difference !== "0") throw new Error(`the two tables differ by ${difference}`)
    return { away_ms, lost: confirmed.filter((id) => !present.has(id)).length, rows: confirmed.length }
  }
  return { audit, sql, end: writer.end }
}
