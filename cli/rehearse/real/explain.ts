import { CliError } from "../../../client/errors.ts"
import { seconds } from "../../../core/instant.ts"
import { gatherEvidence } from "./evidence.ts"
import type { Watched } from "./recovery.ts"

/** Shows progress until `work` ends. */
export async function explained<A>(watched: Watched, work: Promise<A>): Promise<A> {
  const ending = new AbortController()
  const timer = setInterval(() => watched.progress.tick(), seconds(1)).unref()
  try {
    // An interrupt ends `explainWaits` with a CliError, which is ignored: `work` is interrupted too, and has to clean
    // up first.
    await Promise.race([
      work,
      explainWaits(watched, ending.signal).catch((error: unknown) => {
        if (!(error instanceof CliError)) throw error
      }),
    ])
    return await work
  } finally {
    clearInterval(timer)
    ending.abort()
    watched.progress.endWait()
  }
}

/** Prints why the project does not work while a scenario still waits for it. It may yet recover. */
async function explainWaits(watched: Watched, signal: AbortSignal): Promise<void> {
  const { cli, checks, progress } = watched
  let askedAt = cli.now()
  for (; !signal.aborted; await cli.sleep(500)) {
    const { begunAt } = progress
    const isFailing = checks.some(({ runs }) => runs.slice(-3).filter(({ verdict }) => verdict === "failed").length > 1)
    if (cli.now() - Math.max(askedAt, begunAt) < seconds(isFailing ? 10 : 30)) continue

    const { cause } = await gatherEvidence(watched, begunAt)
    if (cause && !signal.aborted && progress.begunAt === begunAt) progress.sayCause(`so far: ${cause}`)
    askedAt = cli.now()
  }
}
