import assert from "node:assert/strict"
import { execFile } from "node:child_process"
import { mkdtempSync, readFileSync } from "node:fs"
import { loadavg, tmpdir } from "node:os"
import { join } from "node:path"
import { promisify } from "node:util"
import { readManifest } from "../../cli/backup/manifest.ts"
import { reportUnless } from "../../core/unexpected.ts"
import { atExit, removeWithMounts } from "../../testbed/clean-up.ts"
import { type Fleet, startFleet } from "../../testbed/fleet.ts"
import { main } from "../../testbed/node-process.ts"
import { importRealImage } from "../../testbed/real-images.ts"
import { ratio, repeat, summary } from "../samples.ts"
import { interrupted } from "./interrupted.ts"
import { readOptions } from "./options.ts"

/*
 * `volume export`, `volume import` and `backup` beside `docker run ... tar`, with the archive on the client's disk. All of them
 * flush what they write. With `--workers 1` the volume is on another host than the manager; tar still runs on its host.
 *
 *   npm run bench -- export --megabytes 1000 --rounds 3
 */

const { megabytes, volumes, rounds, workers } = readOptions(process.argv.slice(2), {
  megabytes: 1_000,
  volumes: 100,
  rounds: 3,
  workers: 0,
})
const file_megabytes = 10
const folder = mkdtempSync(join(tmpdir(), "drydock-export-"))
atExit(() => removeWithMounts(folder))

const scripts = new AbortController()

/** `timeout 0` sets no limit. It passes a signal on to all processes of the script, which bash does not. */
const shell = (script: string) =>
  promisify(execFile)("timeout", ["0", "bash", "-ec", script], { cwd: folder, signal: scripts.signal })

/** The private memory of a process and all its descendants, in MB. */
function memoryOf(pid: number | string | undefined): number {
  try {
    const own_kB = Number(/RssAnon:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1] ?? 0)
    const children = readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8").split(" ").filter(Boolean)
    return children.reduce((sum, child) => sum + memoryOf(child), (own_kB * 1_024) / 1e6)
  } catch (error) {
    return reportUnless("cannot read a process's memory", error, "ENOENT", "ESRCH") ?? 0
  }
}

async function sample(script: string, daemon: number | undefined) {
  await shell("sync --file-system .")
  const start = performance.now()
  const running = shell(script)
  const peak = { node: 0, client: 0 }
  const timer = setInterval(() => {
    peak.node = Math.max(peak.node, memoryOf(daemon))
    peak.client = Math.max(peak.client, memoryOf(running.child.pid))
  }, 50)
  await running.finally(() => clearInterval(timer))
  return { seconds: (performance.now() - start) / 1_000, ...peak }
}

async function measure({ cluster, engines }: Fleet): Promise<void> {
  const [manager, home, engine] = [cluster.nodes[0], cluster.nodes.at(-1), engines.at(-1)]
  assert(manager && home && engine)
  await importRealImage(engine, "nginx")
  const drydock = `${process.execPath} ${main} --host unix://${manager.socketPath}`
  const docker = `docker --host unix://${engine.socketPath}`
  const run = `${docker} run --rm --network none --log-driver none`
  await shell(`mkdir files; head -c ${megabytes}MB /dev/urandom | split --bytes ${file_megabytes}MB - files/
    tar -cf data.tar -C files --remove-files $(ls files)`)
  const idle = memoryOf(home.pid)

  async function row(
    what: string,
    script: string,
    reference?: ReadonlyArray<number>,
    prepare?: () => Promise<void>,
  ): Promise<ReadonlyArray<number>> {
    const samples = await repeat(rounds, async () => {
      await shell(`${docker} volume ls --quiet --filter name=aside | xargs --no-run-if-empty ${docker} volume rm`)
      await prepare?.()
      return sample(script, home?.pid)
    })
    const times = samples.map(({ seconds }) => seconds)
    const peak = (side: "node" | "client"): number => Math.max(...samples.map((taken) => taken[side]))
    const memory = `node +${Math.round(peak("node") - idle)} MB, client ${Math.round(peak("client"))} MB`
    console.log(
      `${what.padEnd(24)} ${summary(times)} s${reference ? `, ${ratio(times, reference)} times tar; ${memory}` : ""}`,
    )
    return times
  }

  const unpacking = await row(
    "tar -x in a container",
    `${run} -i -v aside:/v real/nginx tar -x -C /v <data.tar; sync --file-system ${engine.folder}`,
  )
  await row("import of a plain tar", `${drydock} volume import --node ${home.name} -i data.tar data`, unpacking)
  const packing = await row(
    "tar -c in a container",
    `${run} -v data:/v real/nginx tar -c -C /v . >data.tar; sync data.tar`,
  )
  const exporting = `${drydock} volume export -o data.tar data`
  await row("export, idle", exporting, packing)
  await row("import of an export", `${drydock} volume import -i data.tar data`, unpacking)
  await shell(
    `${run} --detach --stop-signal KILL -v data:/v real/nginx sh -c 'for n in $(seq 9000); do date >>/v/log; sleep 0.1; done'`,
  )
  await row("export, under a writer", exporting, packing)
  await shell(`${docker} ps --quiet --filter volume=data | xargs ${docker} rm --force`)

  const pauses: Array<number> = []
  async function backupRow(what: string, reference: ReadonlyArray<number>): Promise<void> {
    await row(what, `${drydock} backup --no-encrypt saved`, reference, async () => {
      await shell("rm -rf saved")
    })
    const { Archives } = readManifest({ cwd: folder }, "saved")
    pauses.push(...Archives.map(({ Paused_ms }) => Paused_ms))
  }
  const create = `${drydock} service create --detach --no-resolve-image --stop-signal KILL --constraint node.hostname==${home.name}`
  const writing = "real/nginx sh -c 'for n in $(seq 9000); do date >>/v/log; sleep 1; done'"
  const scale = (replicas: number) =>
    shell(`${drydock} service scale app=${replicas} >/dev/null
      for _ in $(seq 600); do [ $(${docker} ps --quiet --filter name=app | wc -l) != ${replicas} ] || break; sleep 0.5; done`)

  await shell(`${create} --name app --mount src=data,dst=/v ${writing}`)
  await scale(1)
  await backupRow("backup, under a writer", packing)
  await scale(0)
  await backupRow("backup, idle", packing)

  await shell(`${drydock} service rm app; ${create} --name app --mount 'src=small-{{.Task.Slot}},dst=/v' ${writing}`)
  await scale(volumes)
  const loop = `for n in $(seq ${volumes}); do ${run} -v small-$n:/v real/nginx tar -c -C /v . >small.tar || [ $? = 1 ]; sync small.tar; done`
  const packingAll = await row(`${volumes} times tar -c`, loop)
  await backupRow("backup of these, writers", packingAll)
  await scale(0)
  await backupRow("backup of these, idle", packingAll)
  console.log(`the longest pause of a writer: ${Math.max(...pauses)} ms`)
  console.log(`${megabytes} MB in files of ${file_megabytes} MB (load ${loadavg()[0]?.toFixed(1)})`)
}

const fleet = await startFleet({ links: "fast", managers: 1, workers })
try {
  await Promise.race([measure(fleet), interrupted()])
} finally {
  // An interrupted measurement would go on writing into the folder while it is removed.
  scripts.abort()
  await fleet.end()
}
