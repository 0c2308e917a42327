// Loaded into a daemon with --import. Logs how much CPU time its main thread used between two turns of a timer, which is
// how long heartbeats had to wait, whatever the daemon did: steps, saves, garbage collection.
import { openSync, readSync } from "node:fs"

const schedstat = openSync(`/proc/self/task/${process.pid}/schedstat`, "r")
const buffer = Buffer.alloc(64)
const used_ms = (): number =>
  Number.parseInt(buffer.toString("latin1", 0, readSync(schedstat, buffer, 0, buffer.length, 0)), 10) / 1e6

const logged_ms_min = 20

let last = used_ms()
setInterval(() => {
  const now = used_ms()
  if (now - last >= logged_ms_min) process.stderr.write(`long step ${Date.now()} ${Math.round(now - last)}\n`)
  last = now
}, 5).unref()
