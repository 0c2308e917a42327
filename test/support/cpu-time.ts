import { appendFileSync, readFileSync } from "node:fs"
import { relative } from "node:path"
import { afterAll, expect } from "vitest"

// For `npm test -- --record`. A worker runs one file at a time, so what it uses meanwhile is that file's.

const ticksPerSecond = 100

/** The CPU seconds of this process, and on Linux of its descendants that have exited. An engine's containers are not among them. */
function usedSeconds(): number {
  if (process.platform !== "linux") {
    const { user, system } = process.cpuUsage()
    return (user + system) / 1e6
  }

  const stat = readFileSync("/proc/self/stat", "utf8")
  // utime, stime, cutime and cstime of proc_pid_stat(5). The command's name before them may contain spaces.
  const times = stat
    .slice(stat.lastIndexOf(")") + 2)
    .split(" ")
    .slice(11, 15)
  return times.reduce((sum, ticks) => sum + Number(ticks), 0) / ticksPerSecond
}

const log = process.env.DRYDOCK_TIMES
if (log) {
  const path = relative(".", expect.getState().testPath ?? "")
  const before = usedSeconds()
  // This hook is the first, so it runs after those of the file.
  afterAll(() => {
    const seconds = (usedSeconds() - before).toFixed(1)
    appendFileSync(log, `${path}\t${seconds}\n`)
  })
}
