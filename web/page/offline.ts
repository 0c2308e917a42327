/** Fetches all of the page in the background, for visits without a network. Browsers allow this over HTTPS and on localhost. */
export function keepOffline(): void {
  try {
    navigator.serviceWorker.register("./service-worker.js").catch(() => {})
  } catch {
    // Over plain HTTP and in sandboxed frames, the page works as long as there is a network.
  }
}
