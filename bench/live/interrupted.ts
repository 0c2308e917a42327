import { watchdog } from "../../testbed/watchdog.ts"

/** Listens from the start, because a signal may come or a daemon may die while the cluster is set up. */
const reason = new Promise<Error>((resolve) => {
  watchdog.once("died", resolve)
  for (const signal of ["SIGINT", "SIGTERM"] as const) {
    process.once(signal, () => {
      // A second signal does not wait for the caller. The testbed kills what is left.
      process.on(signal, () => process.exit(1))
      resolve(new Error(signal))
    })
  }
})

/**
 * Rejects on SIGINT or SIGTERM, so that callers can stop their processes. Also rejects if a daemon has died: a dead
 * one uses no CPU and no memory, which would look like a good result.
 */
export const interrupted = (): Promise<never> => reason.then((error) => Promise.reject(error))

/** For a benchmark that cleans up in "exit" listeners, which a signal alone would skip. */
export function exitWhenInterrupted(): void {
  void reason.then(({ message }) => {
    console.error(message)
    process.exit(1)
  })
}
