import type { Thread } from "../../sim/threads/pool.ts"

export const mayBlock: boolean = false

export const threads_max = (): number => navigator.hardwareConcurrency || 2

/** The name by which a worker knows that it plays rehearsals. It runs the same script as the one that starts it, which the browser has already. */
export const threadName = "rehearsal"

export function startThread(done: (outcome: unknown) => void, failed: (error: unknown) => void): Thread {
  const worker = new Worker(self.location.href, { type: "module", name: threadName })
  worker.onmessage = ({ data }) => done(data)
  worker.onerror = ({ message }) => failed(new Error(message))
  return { post: (job) => worker.postMessage(job), end: async () => worker.terminate() }
}
