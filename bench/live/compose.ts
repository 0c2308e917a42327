// `up`, `up` again and `down` of 20 services on one real engine: `drydock compose` and `docker compose` as whole processes,
// five pairs in turns after one that warms up. Needs root, dockerd and the compose plugin.
import { execFile } from "node:child_process"
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { fileURLToPath } from "node:url"
import { promisify } from "node:util"
import { startDockerd } from "../../testbed/dockerd.ts"
import { row } from "../daemons/measure.ts"
import { summary } from "../samples.ts"
import { usualEnv } from "./environment.ts"
import { exitWhenInterrupted } from "./interrupted.ts"

const pairs = 5
const tools = [[process.execPath, fileURLToPath(new URL("../../cli/main.js", import.meta.url))], ["docker"]] as const
const phases = [
  ["up", "up --detach"],
  ["up again", "up --detach"],
  ["down", "down"],
] as const

/** Four tiers of five, each service depending on one of the tier before. */
const services = Array.from({ length: 20 }, (_, i) => [
  `s${i}`,
  { image: "busybox:1.36", command: "sleep 1d", stop_signal: "KILL", depends_on: i < 5 ? [] : [`s${i - 5}`] },
])

exitWhenInterrupted()
const dockerd = await startDockerd()
try {
  writeFileSync(
    join(dockerd.folder, "compose.yaml"),
    JSON.stringify({ name: "bench", services: Object.fromEntries(services) }),
  )
  const options = { cwd: dockerd.folder, env: { ...usualEnv, DOCKER_HOST: `unix://${dockerd.socketPath}` } }
  const runs: Array<{ readonly tool: string; readonly phase: string; readonly ms: number }> = []
  for (let pair = 0; pair <= pairs; pair++)
    for (const [tool, ...first] of pair % 2 === 0 ? tools : tools.toReversed())
      for (const [phase, line] of phases) {
        const started = performance.now()
        await promisify(execFile)(tool, [...first, "compose", ...line.split(" ")], options)
        if (pair > 0) runs.push({ tool, phase, ms: performance.now() - started })
      }
  row("ms", "drydock", "docker", "ratio")
  for (const [phase] of phases) {
    const [ours = [], theirs = []] = tools.map(([tool]) =>
      runs.filter((run) => run.tool === tool && run.phase === phase).map(({ ms }) => ms),
    )
    const ratios = ours.map((ms, pair) => ms / (theirs[pair] ?? Number.NaN))
    row(phase, summary(ours), summary(theirs), summary(ratios))
  }
} finally {
  await dockerd.stop()
}
