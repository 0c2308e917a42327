// The disks of two nodes and a laptop after many deploys. Needs root, dockerd and libfaketime.
//   node dist/bench/disk.js [--deploys 10,100] [--laptop classic|containerd]
import { execFileSync } from "node:child_process"
import { randomBytes } from "node:crypto"
import { mkdirSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { setTimeout as pause } from "node:timers/promises"
import { parseArgs } from "node:util"
import { limits } from "../core/limits.ts"
import { type Dockerd, startDockerd } from "../testbed/dockerd.ts"
import { FakeClock, missingFakeClock } from "../testbed/fake-clock.ts"
import { type Fleet, startFleet } from "../testbed/fleet.ts"
import { drydockIn } from "../testbed/guestbook.ts"
import { interrupted } from "./live/interrupted.ts"

const { values } = parseArgs({
  options: { deploys: { type: "string", default: "10,100" }, laptop: { type: "string", default: "classic" } },
})
const changedBytes = 1e6
/** The leader's scan and then each node's sweep come within a minute. */
const cleanup_ms = 140_000

const storeFlags = (isContainerd: boolean) => ["--feature", `containerd-snapshotter=${isContainerd}`]

function megabytes(folder: string): string {
  const bytes = Number.parseInt(execFileSync("du", ["-sxB1", folder], { encoding: "utf8" }), 10)
  return `${(bytes / 1e6).toFixed(0)} MB`
}

async function usage({ docker, folder }: Dockerd): Promise<string> {
  const images = (await docker("images", "--format", "{{.Repository}}")).match(/shop|<none>/g) ?? []
  return `${images.length} images, ${megabytes(join(folder, "data"))}`
}

function writeProject(folder: string): void {
  const deploy = { mode: "global", update_config: { parallelism: 0, monitor: "100ms" } }
  const app = { build: ".", restart: "always", stop_signal: "SIGKILL", deploy }
  mkdirSync(folder)
  writeFileSync(join(folder, "compose.yaml"), JSON.stringify({ services: { app } }))
  writeFileSync(join(folder, "Dockerfile"), 'FROM busybox\nCOPY data /\nCMD ["sleep", "1d"]\n')
}

async function measure({ cluster, engines }: Fleet, laptop: Dockerd, clock: FakeClock): Promise<void> {
  const [manager] = cluster.nodes
  if (manager === undefined) throw new Error("there is no manager")
  const folder = join(laptop.folder, "shop")
  const env = { DOCKER_HOST: `unix://${manager.socketPath}` }
  writeProject(folder)

  const report = async (when: string): Promise<void> => {
    const [classic, containerd, builder] = await Promise.all([...engines, laptop].map(usage))
    const cache = /Build Cache (.*)/.exec(await laptop.docker("system", "df", "--format", "{{.Type}} {{.Size}}"))?.[1]
    console.log(`${when}\n  classic node: ${classic}\n  containerd node: ${containerd}`)
    console.log(`  manager's folder: ${megabytes(manager.dataDir)}\n  laptop: ${builder}, build cache ${cache}`)
  }
  await report("at first")

  let deployed = 0
  for (const count of values.deploys.split(",").map(Number)) {
    const uploads = new Set<string | undefined>()
    for (; deployed < count; deployed++) {
      writeFileSync(join(folder, "data"), randomBytes(changedBytes))
      const { code, text } = await drydockIn(folder, env, "deploy", "--build-on", `unix://${laptop.socketPath}`)
      if (code !== 0) throw new Error(text)
      uploads.add(/uploaded (\S+)/.exec(text)?.[1])
    }
    await report(`after ${count} deploys, with uploads of ${[...uploads].join(" and ")}`)

    // A running leader would notice the step, and not count it.
    await manager.end("SIGTERM")
    clock.step(limits.uploadKept_ms / 1_000)
    manager.start()
    await pause(cleanup_ms)
    await report("an hour later")
  }
  for (const node of cluster.nodes)
    console.log(`warnings of ${node.name}:`, node.log().match(/.*(warn|error).*/gi) ?? "none")
}

if (missingFakeClock()) throw new Error(missingFakeClock())
const laptop = await startDockerd({ flags: storeFlags(values.laptop === "containerd") })
let fleet: Fleet | undefined
try {
  const clock = new FakeClock(join(laptop.folder, "clock"))
  fleet = await startFleet({
    links: "fast",
    managers: 1,
    workers: 1,
    engineFlagsAt: (index) => storeFlags(index === 1),
    settings: () => ({ env: clock.environment }),
  })
  await Promise.race([measure(fleet, laptop, clock), interrupted()])
} finally {
  await fleet?.end()
  await laptop.stop()
}
