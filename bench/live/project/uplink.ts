// Real sources and packages from this checkout, each in one COPY, over a slow link.
import { spawn } from "node:child_process"
import { once } from "node:events"
import { cpSync, existsSync, readdirSync, readFileSync, statSync, utimesSync, writeFileSync } from "node:fs"
import { join, resolve } from "node:path"
import { startCountingProxy } from "../../../testbed/counting-proxy.ts"
import { within } from "../../../testbed/lan.ts"
import { main } from "../../../testbed/node-process.ts"
import { makeProject, type Recorder, run, type Site, timeDeploy } from "./laptop.ts"
import { phasesOf } from "./phases.ts"

const root = resolve(main, "../../..")
const steps = "FROM busybox\nCOPY node_modules /node_modules\nCOPY site /site"
const source_bytes = 30e6
const sourceFolders = [
  "cli",
  "client",
  "compose",
  "core",
  "nodes",
  "scheduler",
  "sim",
  "node_modules/effect/src",
  "test",
]
/** Each round adds one. */
const addedPackages = ["yaml", "ajv", "mingo", "undici", "fast-check"]
/** Engines push to their loopback without TLS. */
const nearRegistry = "127.0.0.1:5000"

const pathsIn = (folder: string): ReadonlyArray<string> =>
  readdirSync(folder, { recursive: true, encoding: "utf8" }).sort()

/** Returns the paths of the files, relative to `to`. */
function copySources(to: string): ReadonlyArray<string> {
  const paths = sourceFolders.flatMap((folder) => pathsIn(join(root, folder)).map((path) => join(folder, path)))
  const copied: Array<string> = []
  let bytes = 0
  for (const path of paths.filter((name) => name.endsWith(".ts"))) {
    if (bytes >= source_bytes) break
    cpSync(join(root, path), join(to, path))
    bytes += statSync(join(root, path)).size
    copied.push(path)
  }
  writeFileSync(join(to, "index.html"), "")
  return copied
}

/** What `npm ci --omit=dev` installs, without Effect, which is among the sources, and SQLite, whose build varies. */
function copyPackages(context: string): void {
  const lock: { packages: Record<string, { dev?: boolean }> } = JSON.parse(
    readFileSync(join(root, "package-lock.json"), "utf8"),
  )
  const omitted = ["effect", "better-sqlite3", ...addedPackages]
  for (const [path, { dev }] of Object.entries(lock.packages)) {
    const [folder, name = ""] = path.split("/")
    if (folder === "node_modules" && !dev && !omitted.includes(name) && existsSync(join(root, path)))
      cpSync(join(root, path), join(context, path), { recursive: true, verbatimSymlinks: true })
  }
}

/** As after `git clone` or `npm ci`. */
function renewTimes(folder: string): void {
  for (const path of pathsIn(folder)
    .map((name) => join(folder, name))
    .filter(existsSync))
    utimesSync(path, new Date(), new Date())
}

const relayProgram = `
  const net = require("node:net")
  const [from, to] = process.argv.slice(1).map((address) => {
    const [host, port] = address.split(":")
    return port ? { host, port } : { path: address }
  })
  net.createServer({ noDelay: true }, (client) => {
    require("node:stream").pipeline(client, net.connect({ ...to, noDelay: true }), client, () => {})
  }).listen(from, () => console.log("ready"))`

/** Joins a port in the laptop's network namespace and a socket, which this process can reach. It ends with the namespace. */
async function startRelay({ fleet }: Site, from: string, to: string): Promise<void> {
  const command = within(fleet.outside.namespace, process.execPath, ["-e", relayProgram, from, to])
  await once(spawn(...command, { stdio: ["ignore", "pipe", "inherit"] }).stdout, "data")
}

export async function deployOverUplink(
  site: Site,
  record: Recorder,
  { rounds, mbits }: { readonly rounds: number; readonly mbits: number },
): Promise<void> {
  const socket = (name: string): string => join(site.laptop.folder, `${name}.sock`)
  await startRelay(site, nearRegistry, socket("push"))
  await startRelay(site, socket("registry"), site.registry)
  // No command uses both at once.
  const api = await startCountingProxy(socket("api"), site.managerSocket, mbits)
  const push = await startCountingProxy(socket("push"), socket("registry"), mbits)
  const counted = () => ({ up: api.bytesUp() + push.bytesUp(), both: api.bytes() + push.bytes() })

  const through = { managerSocket: api.socketPath, registry: nearRegistry }
  const { build, deploy, context } = makeProject(site, { steps, through, monitor: "1s" })
  const measure = async (title: string, changed: string): Promise<void> => {
    await run("sync")
    const before = counted()
    const began = Date.now()
    const { healthy_ms } = await timeDeploy(site, deploy, `/${changed}`, readFileSync(join(context, changed), "utf8"))
    record(`${title}, kB uploaded`, (counted().up - before.up) / 1_000)
    record(`${title}, kB in both directions`, (counted().both - before.both) / 1_000)
    record(`${title}, ms until it is healthy`, healthy_ms)
    const requests = api.requests.filter(({ at }) => at >= began)
    const phases = await phasesOf(site, { began, healthyAt: began + healthy_ms, requests })
    for (const [phase, time_ms] of phases) record(`  ${phase}`, time_ms, title)
  }

  try {
    const sources = copySources(join(context, "site"))
    let edits = 0
    /** Each time in another file, from all over the tree. */
    const addLine = (): string => {
      const path = join("site", sources[Math.floor((++edits * sources.length) / (2 * rounds + 1))] ?? "")
      writeFileSync(join(context, path), `// This is edit ${edits}.\n${readFileSync(join(context, path), "utf8")}`)
      return path
    }
    copyPackages(context)
    await build()
    await measure("the first deploy", "site/index.html")

    for (let round = 0; round < rounds; round++) {
      await measure("a changed line", addLine())
      renewTimes(join(context, "site"))
      await measure("a line in a fresh clone", addLine())
    }
    for (const name of addedPackages.slice(0, rounds)) {
      cpSync(join(root, "node_modules", name), join(context, "node_modules", name), { recursive: true })
      renewTimes(join(context, "node_modules"))
      await measure("one more package", `node_modules/${name}/package.json`)
    }
  } finally {
    api.close()
    push.close()
  }
}
