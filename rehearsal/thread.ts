import { availableParallelism } from "node:os"
import { setFlagsFromString } from "node:v8"
import { Worker } from "node:worker_threads"

/** A thread that runs one job after the other. */
export interface Thread {
  readonly post: (job: unknown) => void
  readonly end: () => Promise<unknown>
}

// These flags make V8 optimize less. Most rehearsals end before optimizing pays off, and it costs a quarter of their
// CPU time. `--interrupt-budget` was removed in V8 12 (Node 22), which would report it as unknown on standard error.
if (Number.parseInt(process.versions.v8, 10) < 12) setFlagsFromString("--interrupt-budget=250000")
setFlagsFromString("--max-inlined-bytecode-size-cumulative=200")

/** Whether the calling thread may block for several seconds. It may in Node, but not in a web page. */
export const mayBlock: boolean = true

export const threads_max = (): number => availableParallelism()

export function startThread(done: (outcome: unknown) => void, failed: (error: unknown) => void): Thread {
  const worker = new Worker(new URL("./worker.js", import.meta.url))
  worker.on("message", done)
  worker.on("error", failed)
  return { post: (job) => worker.postMessage(job), end: () => worker.terminate() }
}
