import { PassThrough } from "node:stream"
import type { ExportFacts } from "../../../core/tar/volume-archive.ts"
import type { ExportRequest } from "../../engine/archives.ts"
import { CopierProcess } from "../copier/copier-process.ts"
import type { Pauses } from "./pauses.ts"

export interface SnapshotOptions extends ExportRequest {
  /** `from` is the folder with the volume's files, and `to` is the incoming folder for their copy. */
  readonly from: string
  readonly to: string
  readonly pauses: Pauses
  readonly signal: AbortSignal
}

/** The maximum number of passes before the pause. */
const passes_max = 5

/** A pass that is shorter than this ends the preparation, because another one could not shorten the pause by much. */
const short_ms = 1_000

/**
 * Copies a volume as it is at one instant. This is a move within the host, which pauses the writers for its last pass.
 */
export async function takeSnapshot(options: SnapshotOptions): Promise<ExportFacts> {
  const { name, pauses, signal, pause_ms_max } = options
  const tooLong = new Error(
    `volume ${name} changes too fast to be copied within a pause of ${pause_ms_max / 1_000}s: allow more with --max-pause, or make a dump`,
  )
  const copier = new CopierProcess(new PassThrough())
  try {
    if ((await converge(copier, options)) > pause_ms_max) throw tooLong

    const pausedAt = performance.now()
    const timeout = AbortSignal.timeout(Math.ceil(pause_ms_max))
    await pauses.pause(name)
    const size = await pass(copier, options, true, AbortSignal.any([signal, timeout])).catch((error: unknown) => {
      throw timeout.aborted ? tooLong : error
    })
    if ((await pauses.running(name)).length > 0) throw new Error(`a container with volume ${name} ran during the pause`)
    return { size, paused_ms: Math.ceil(performance.now() - pausedAt) }
  } finally {
    await Promise.all([pauses.unpauseAll(), copier.stop()])
  }
}

/** Copies in passes until they stop getting shorter. Returns the last one's duration, as an estimate of the pause. */
async function converge(copier: CopierProcess, options: SnapshotOptions): Promise<number> {
  for (let count = 1, before_ms = Number.POSITIVE_INFINITY; ; count++) {
    const start = performance.now()
    await pass(copier, options, false, options.signal)
    const took_ms = performance.now() - start
    const isShort = took_ms < Math.min(short_ms, options.pause_ms_max)
    if (isShort || took_ms > (before_ms * 2) / 3 || count === passes_max) return took_ms
    before_ms = took_ms
  }
}

/** Runs one pass, and returns the size of all files. */
function pass(
  copier: CopierProcess,
  { from, to }: SnapshotOptions,
  isLast: boolean,
  signal: AbortSignal,
): Promise<number> {
  return new Promise((resolve, reject) => {
    signal.throwIfAborted()
    if (!copier.isUsable) throw new Error("the copier has exited")
    signal.addEventListener("abort", () => reject(signal.reason), { once: true })
    copier.request({ type: "local pass", from, to, pass: { isLast, verify: false } }, (reply) => {
      if (reply.type === "passed") resolve(reply.progress.Size)
      else if (reply.type === "failed") reject(new Error(reply.error))
    })
  })
}
