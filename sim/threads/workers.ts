import { Worker } from "node:worker_threads"
import type { StartThread } from "./pool.ts"

/** Threads of Node that run `file`, which answers each message with one of its own. */
export const workersOf =
  (file: URL): StartThread =>
  (done, failed) => {
    const worker = new Worker(file).on("message", done).on("error", failed)
    worker.on("exit", (code) => failed(new Error(`a thread has exited with code ${code}`)))
    return { post: (job) => worker.postMessage(job), end: () => worker.terminate() }
  }
