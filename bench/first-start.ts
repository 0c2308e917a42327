// CPU time of `npm start` in a fresh clone, until the demo's tasks run, beside an earlier commit.
//   npm run bench -- first-start [--beside COMMIT]
import { execFileSync, spawn } from "node:child_process"
import { once } from "node:events"
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { parseArgs } from "node:util"
import { atExit } from "../testbed/clean-up.ts"
import { exitWhenInterrupted } from "./live/interrupted.ts"

/** Linux counts CPU time in hundredths of a second. */
const ticksPerSecond = 100

/** The CPU time of a process group's processes, and of the children that they have waited for. */
function groupCpuSeconds(group: number): number {
  let ticks = 0
  for (const pid of readdirSync("/proc").filter((name) => /^\d+$/.test(name))) {
    try {
      // The fields after the command's name: the third is the group; 12 to 15 are user and system time, own and children's.
      const fields = readFileSync(`/proc/${pid}/stat`, "utf8")
        .replace(/^.*\) /s, "")
        .split(" ")
        .map(Number)
      if (fields[2] === group) ticks += fields.slice(11, 15).reduce((sum, one) => sum + one, 0)
    } catch {
      // The process has exited meanwhile.
    }
  }
  return ticks / ticksPerSecond
}

async function firstStart(commit: string): Promise<number> {
  const folder = mkdtempSync(join(tmpdir(), "drydock-first-start-"))
  const remove = (): void => rmSync(folder, { recursive: true, force: true, maxRetries: 3 })
  atExit(remove)
  try {
    const id = execFileSync("git", ["rev-parse", commit], { encoding: "utf8" }).trim()
    execFileSync("git", ["clone", "--quiet", "--no-checkout", ".", folder])
    execFileSync("git", ["checkout", "--quiet", id], { cwd: folder })
    const child = spawn("npm", ["start"], { cwd: folder, detached: true, stdio: ["ignore", "pipe", "inherit"] })
    const cancelKill = atExit(() => child.pid && process.kill(-child.pid, "SIGKILL"))
    const exited = once(child, "exit").then(cancelKill)
    let output = ""
    for await (const chunk of child.stdout) {
      output += String(chunk)
      if (child.pid === undefined || !output.includes("6/6 tasks")) continue
      const seconds = groupCpuSeconds(child.pid)
      process.kill(-child.pid, "SIGTERM")
      await exited
      return seconds
    }
    throw new Error(`npm start of ${commit} exited before its tasks ran:\n${output}`)
  } finally {
    remove()
  }
}

const { values } = parseArgs({ options: { beside: { type: "string", default: "46245896" } } })
exitWhenInterrupted()
const now = await firstStart("HEAD")
const before = await firstStart(values.beside)
console.log(
  `HEAD: ${now.toFixed(1)} s of CPU; ${values.beside}: ${before.toFixed(1)} s; ratio ${(now / before).toFixed(2)}`,
)
