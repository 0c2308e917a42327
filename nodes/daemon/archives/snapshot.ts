import fs from "node:fs"
import { basename, join } from "node:path"
import { PassThrough } from "node:stream"
import { describeCopy } from "../../../core/model/data/backup.ts"
import type { ExportFacts } from "../../../core/tar/volume-archive.ts"
import { CopierProcess } from "../copier/copier-process.ts"
import { IncomingFolder } from "../copier/incoming.ts"
import { run } from "../copier/programs.ts"
import type { Pauses } from "./pauses.ts"
import { namesOf, type Source } from "./sources.ts"

export interface SnapshotOptions {
  readonly sources: ReadonlyArray<Source>
  /** An empty folder for the copies. */
  readonly scratch: string
  readonly pause_ms_max: number
  readonly pauses: Pauses
  readonly signal: AbortSignal
}

/** The copy of a source, and the folder with its files. */
export interface Snapshot {
  readonly folder: string
  readonly facts: ExportFacts
}

/** The maximum number of passes before the pause. */
const passes_max = 5

/** A pass that is shorter than this ends the preparation, because another one could not shorten the pause by much. */
const short_ms = 1_000

/**
 * Copies volumes and host folders as they all are at one instant. This is a move within the host, which pauses the
 * writers for its last pass.
 */
export async function takeSnapshot(options: SnapshotOptions): Promise<ReadonlyArray<Snapshot>> {
  const { sources, pauses, signal, pause_ms_max } = options
  const names = sources.flatMap(namesOf)
  const what = sources.map(({ name }) => describeCopy(name)).join(" with ")
  const tooLong = new Error(
    `${what} changes too fast to be copied within a pause of ${pause_ms_max / 1_000}s: allow more with --max-pause, or make a dump`,
  )
  const copier = new CopierProcess(new PassThrough())
  try {
    if ((await converge(copier, options)) > pause_ms_max) throw tooLong

    const pausedAt = performance.now()
    const timeout = AbortSignal.timeout(Math.ceil(pause_ms_max))
    const hasPaused = await pauses.pause(names)
    const sizes = await passOverAll(copier, options, true, AbortSignal.any([signal, timeout])).catch(
      (error: unknown) => {
        throw timeout.aborted ? tooLong : error
      },
    )
    if ((await pauses.running(names)).length > 0) throw new Error(`a container with ${what} ran during the pause`)
    const paused_ms = hasPaused ? Math.ceil(performance.now() - pausedAt) : 0
    return sizes.map((size, index) => ({ folder: incomingOf(options, index).data, facts: { size, paused_ms } }))
  } finally {
    await Promise.all([pauses.unpauseAll(), copier.stop()])
  }
}

const incomingOf = ({ scratch }: SnapshotOptions, index: number): IncomingFolder =>
  new IncomingFolder(join(scratch, String(index)))

/** Copies in passes until they stop getting shorter. Returns the last one's duration, as an estimate of the pause. */
async function converge(copier: CopierProcess, options: SnapshotOptions): Promise<number> {
  for (let count = 1, before_ms = Number.POSITIVE_INFINITY; ; count++) {
    const start = performance.now()
    await passOverAll(copier, options, false, options.signal)
    const took_ms = performance.now() - start
    const isShort = took_ms < Math.min(short_ms, options.pause_ms_max)
    if (isShort || took_ms > (before_ms * 2) / 3 || count === passes_max) return took_ms
    before_ms = took_ms
  }
}

/** Runs one pass over each source, and returns their sizes. A single file is copied only in the last pass. */
async function passOverAll(
  copier: CopierProcess,
  options: SnapshotOptions,
  isLast: boolean,
  signal: AbortSignal,
): Promise<ReadonlyArray<number>> {
  const sizes: Array<number> = []
  for (const [index, source] of options.sources.entries()) {
    const incoming = incomingOf(options, index)
    if (!source.isFile) sizes.push(await pass(copier, source.path, incoming.path, isLast, signal))
    else if (isLast) sizes.push(await copyFile(source, incoming.data, options.pause_ms_max))
  }
  return sizes
}

/** Copies a single file into a new folder, and returns its size. */
async function copyFile({ name, path }: Source, folder: string, time_ms_max: number): Promise<number> {
  fs.mkdirSync(folder, { recursive: true })
  const { size } = await fs.promises.stat(path)
  const { bavail, bsize } = await fs.promises.statfs(folder)
  if (size > bavail * bsize) throw new Error("no space left on its disk")
  await run("timeout", String(time_ms_max / 1_000), "cp", "-a", "--reflink=auto", path, join(folder, basename(name)))
  return size
}

/** Runs one pass into an incoming folder, and returns the size of all files. */
function pass(copier: CopierProcess, from: string, to: string, isLast: boolean, signal: AbortSignal): Promise<number> {
  return new Promise((resolve, reject) => {
    signal.throwIfAborted()
    if (!copier.isUsable) throw new Error("the copier has exited")
    const onAbort = (): void => reject(signal.reason)
    signal.addEventListener("abort", onAbort, { once: true })
    copier.request({ type: "local pass", from, to, pass: { isLast, verify: false } }, (reply) => {
      if (reply.type !== "progress") signal.removeEventListener("abort", onAbort)
      if (reply.type === "passed") resolve(reply.progress.Size)
      else if (reply.type === "failed") reject(new Error(reply.error))
    })
  })
}
