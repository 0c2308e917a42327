// How long /_ping takes while containers loop, write without end or build, and how much memory the simulation needs. Linux only.
// npm run bench -- load [PATTERN]

import { execFileSync } from "node:child_process"
import { randomBytes } from "node:crypto"
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { startSimulation } from "./simulation.ts"

const { pid, url, docker, stop } = await startSimulation()

/** Of the thread that answers. It does not depend on what else the computer does. */
const cpu_ms = (): number => Number.parseInt(readFileSync(`/proc/${pid}/schedstat`, "utf8"), 10) / 1e6
const peak_mb = (): number => Number(/VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1]) / 1_024

async function must(...args: ReadonlyArray<string>): Promise<void> {
  const { ok, output } = await docker(args)
  if (!ok) throw new Error(output)
}

const running =
  (...command: ReadonlyArray<string>) =>
  async () => {
    const names = ["one", "two", "three"]
    for (const name of names) await must("run", "--detach", "--name", name, ...command)
    await sleep(5_000)
    await must("rm", "--force", ...names)
  }

const scratch = mkdtempSync(join(tmpdir(), "drydock-load-"))
process.on("exit", () => rmSync(scratch, { recursive: true }))

/** A build context with random files, a hundred in a folder. Made before any load: the bench's own work is no part of a ping. */
function contextOf(name: string, files: number, bytes: number): string {
  const folder = join(scratch, name)
  for (let at = 0; at < files; at++) {
    const above = join(folder, "data", String(Math.floor(at / 100)))
    mkdirSync(above, { recursive: true })
    writeFileSync(join(above, String(at)), randomBytes(bytes / files))
  }
  writeFileSync(join(folder, "Dockerfile"), "FROM alpine\nCOPY data /data\nRUN ls /data\n")
  return folder
}

const [large, many, full] = [contextOf("large", 1, 50e6), contextOf("many", 20_000, 50e6), contextOf("full", 1, 64e6)]
const compressed = join(scratch, "large.tgz")
execFileSync("tar", ["-czf", compressed, "-C", large, "."])

async function removeImages(): Promise<void> {
  await must("image", "prune", "--force")
  await must("builder", "prune", "--all", "--force")
}

/** A context that is no folder is piped. */
const building = (context: string) => async () => {
  for (const builder of ["1", "0"]) {
    process.env.DOCKER_BUILDKIT = builder
    const { ok, output } = await (context === compressed
      ? docker(["build", "-"], undefined, context)
      : docker(["build", context]))
    if (!ok) throw new Error(output)
    await removeImages()
  }
}

/** Each way that files take into and out of containers and images. */
const copying = (context: string) => async () => {
  const archive = join(scratch, "archive.tar")
  await must("create", "--name", "copy", "alpine")
  await must("cp", join(context, "data"), "copy:/")
  await must("cp", "copy:/data", `${context}-back`)
  await must("commit", "copy", "copied")
  await must("save", "--output", archive, "copied")
  await must("rmi", "copied")
  await must("load", "--input", archive)
  await must("export", "--output", archive, "copy")
  await must("import", archive, "imported")
  await must("run", "--rm", "imported", "ls", "/data")
  await must("rm", "copy")
  await must("rmi", "copied", "imported")
}

/** More than a host has room for, of memory, files and logs. */
async function overfilling(): Promise<void> {
  const program = `const held = [], text = () => crypto.randomUUID().repeat(400); setInterval(() => {
    const data = text().repeat(60); if (held.length < 100) held.push(Buffer.from(data))
    fs.writeFile("/" + held.length, data, () => console.log(text().repeat(8))) }, 10)`
  const names = Array.from({ length: 10 }, (_, at) => `full${at}`)
  for (const name of names) await must("run", "--detach", "--name", name, "node", "node", "-e", program)
  await sleep(Number(process.env.FILL_MS ?? 30_000))
  await must("rm", "--force", ...names)
}

const loads: Readonly<Record<string, () => Promise<void>>> = {
  "sh loops": running("alpine", "sh", "-c", "while :; do :; done"),
  "yes writes": running("alpine", "yes"),
  "cat writes": running("alpine", "cat", "/dev/urandom"),
  "node loops": running("node", "node", "-e", "for (;;);"),
  "node writes": running("node", "node", "-e", "for (let n = 0; ; ) console.log(n++)"),
  "python writes": running("python", "python", "-c", "while True: print('on and on')"),
  "both builders, 50 MB in one file": building(large),
  "both builders, 50 MB in 20,000 files": building(many),
  "both builders, 50 MB with gzip": building(compressed),
  "cp, commit, save, load, export, import: 64 MB in one file": copying(full),
  "cp, commit, save, load, export, import: 20,000 files": copying(many),
  "ten programs fill memory, disk and logs": overfilling,
}

await must("run", "--rm", "alpine", "true")
// The first fetch loads Node's client, which is none of the simulation's time.
await (await fetch(`${url}/_ping`)).text()
console.log("| load | longest ping, CPU ms | by the clock, ms | peak memory so far, MB |\n|---|---|---|---|")
for (const [name, load] of Object.entries(loads).filter(([one]) => one.match(process.argv[2] ?? ""))) {
  const ended = load().then(() => true)
  let [cpu, wall] = [0, 0]
  while (!(await Promise.race([ended, sleep(10)]))) {
    const [used, begun] = [cpu_ms(), performance.now()]
    await (await fetch(`${url}/_ping`)).text()
    cpu = Math.max(cpu, cpu_ms() - used)
    wall = Math.max(wall, performance.now() - begun)
  }
  console.log(`| ${[name, ...[cpu, wall, peak_mb()].map(Math.round)].join(" | ")} |`)
}
stop()
