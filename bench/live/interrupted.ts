import { watchdog } from "../../testbed/watchdog.ts"

/** Listens from the start, because a daemon may die while the cluster is set up. */
const death = new Promise<Error>((resolve) => watchdog.once("died", resolve))

/**
 * Rejects on SIGINT or SIGTERM, so that callers can stop their processes. Also rejects if a daemon has died: a dead
 * one uses no CPU and no memory, which would look like a good result.
 */
export const interrupted = (): Promise<never> =>
  new Promise((_, reject) => {
    for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => reject(new Error(signal)))
    void death.then(reject)
  })
