import { availableParallelism } from "node:os"
import { setFlagsFromString } from "node:v8"
import { Worker } from "node:worker_threads"

/** A thread that runs one job after the other. */
export interface Thread {
  readonly post: (job: unknown) => void
  readonly end: () => Promise<unknown>
}

// Most rehearsals end before it pays to optimize all that V8 does by default: a quarter of their CPU time went into that.
// V8 complains of flags that it does not know on standard error: this one went with version 12 (Node 22).
if (Number.parseInt(process.versions.v8, 10) < 12) setFlagsFromString("--interrupt-budget=250000")
setFlagsFromString("--max-inlined-bytecode-size-cumulative=200")

/** Whether the calling thread may compute for some seconds. A page must not. */
export const mayBlock: boolean = true

export const threads_max = (): number => availableParallelism()

export function startThread(done: (outcome: unknown) => void, failed: (error: unknown) => void): Thread {
  const worker = new Worker(new URL("./worker.js", import.meta.url))
  worker.on("message", done)
  worker.on("error", failed)
  return { post: (job) => worker.postMessage(job), end: () => worker.terminate() }
}
