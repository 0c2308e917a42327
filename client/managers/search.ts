/** What a host can do for a command about the cluster. */
export type Standing = "serves" | "no quorum" | "unusable"

/** How long a probe may take before the next address is tried too. The earlier ones may still answer. */
const headStart_ms = 1_000
/** How long a search may take: enough for an election or a slow login with ssh. */
const search_ms_max = 15_000

/**
 * Finds the first host that serves requests, or else a manager that can at least report that it has no quorum. The
 * first of `hosts` is the one in use. No probe outlives the search.
 */
export function searchManager(
  hosts: ReadonlyArray<string>,
  probe: (host: string, signal: AbortSignal) => Promise<Standing>,
  signal: AbortSignal,
): Promise<string | undefined> {
  return new Promise((resolve) => {
    const probes = new AbortController()
    const waiting = [...hosts]
    const answers = new Map<string, Standing>()
    const fallback = (): string | undefined => hosts.find((host) => answers.get(host) === "no quorum")
    const finish = (host?: string): void => {
      clearInterval(ticks)
      clearTimeout(limit)
      probes.abort()
      resolve(host)
    }
    const tryNext = async (): Promise<void> => {
      const host = waiting.shift()
      if (host === undefined || probes.signal.aborted) return
      answers.set(host, await probe(host, probes.signal))
      if (answers.get(host) === "serves") finish(host)
      else if (answers.size === hosts.length) finish(fallback())
      else await tryNext()
    }
    const ticks = setInterval(() => {
      if (waiting.length > 0) void tryNext()
      // While the host in use is silent, settle for another manager without a quorum. The next search waits for the
      // election.
      else if (fallback() !== undefined && fallback() !== hosts[0]) finish(fallback())
    }, headStart_ms)
    const limit = setTimeout(() => finish(fallback()), search_ms_max)
    signal.addEventListener("abort", () => finish())
    if (signal.aborted) finish()
    else void tryNext()
  })
}
