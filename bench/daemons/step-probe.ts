// Loaded into a daemon with --import. Logs the time between two turns of a timer, which is how long heartbeats had to wait,
// and what the main thread did meanwhile: it ran, it waited for a core, or it was blocked, as on the disk.
// SIGUSR2 starts a CPU profile, and the next one writes it to PROFILE_FILE.
import { openSync, readSync, writeFileSync } from "node:fs"
import { Session } from "node:inspector"
import { PerformanceObserver } from "node:perf_hooks"

const schedstat = openSync(`/proc/self/task/${process.pid}/schedstat`, "r")
const buffer = Buffer.alloc(64)

interface Reading {
  readonly at: number
  readonly cpu_ms: number
  /** Time in the kernel's run queue. */
  readonly queued_ms: number
}

function read(): Reading {
  const [cpu_ns, queued_ns] = buffer.toString("latin1", 0, readSync(schedstat, buffer, 0, buffer.length, 0)).split(" ")
  return { at: performance.now(), cpu_ms: Number(cpu_ns) / 1e6, queued_ms: Number(queued_ns) / 1e6 }
}

const logged_ms_min = 20

/** The pauses of the garbage collector since the last long step, by `performance.now()`. */
let pauses: Array<{ readonly startTime: number; readonly duration: number }> = []
new PerformanceObserver((list) => pauses.push(...list.getEntries())).observe({ entryTypes: ["gc"] })

function logStep(from: Reading, to: Reading): void {
  const paused = pauses.filter(({ startTime }) => startTime >= from.at && startTime < to.at)
  const collecting_ms = paused.reduce((sum, { duration }) => sum + duration, 0)
  pauses = pauses.filter(({ startTime }) => startTime >= to.at)

  const spans = [to.at - from.at, to.cpu_ms - from.cpu_ms, to.queued_ms - from.queued_ms, collecting_ms]
  process.stderr.write(`long step ${[performance.timeOrigin + from.at, ...spans].map(Math.round).join(" ")}\n`)
}

let last = read()
setInterval(() => {
  const [before, now] = [last, read()]
  last = now
  // Pauses are reported a turn or two later.
  if (now.at - before.at >= logged_ms_min) setTimeout(() => setImmediate(logStep, before, now), 5)
}, 5).unref()

let profiler: Session | undefined
process.on("SIGUSR2", () => {
  if (profiler === undefined) {
    profiler = new Session()
    profiler.connect()
    profiler.post("Profiler.enable")
    profiler.post("Profiler.setSamplingInterval", { interval: 2_000 })
    profiler.post("Profiler.start")
  } else {
    profiler.post("Profiler.stop", (_, { profile }) => {
      writeFileSync(process.env.PROFILE_FILE ?? "daemon.cpuprofile", JSON.stringify(profile))
    })
    profiler.disconnect()
    profiler = undefined
  }
  last = read()
  process.stderr.write("profiler switched\n")
})
