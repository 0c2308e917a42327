import * as Result from "effect/Result"
import { closeSync, constants, fstatSync, openSync, readSync } from "../../core/platform/files.ts"
import { messageOf } from "../../core/thrown.ts"

/**
 * The largest file that is read. No stack needs a larger one, and a dump or an endless device is not read to its end.
 */
const bytesMax = 16 * 1024 * 1024

/** How long to wait for data from a pipe, in milliseconds. */
const silenceMax = 800
const pollMs = 10

const reasons: ReadonlyMap<string, string> = new Map([
  ["ENOENT", "no such file or directory"],
  ["EACCES", "permission denied"],
  ["ENOTDIR", "not a directory"],
  ["ELOOP", "too many levels of symbolic links"],
  ["ENAMETOOLONG", "file name too long"],
  ["ENXIO", "no such device or address"],
])

const codeOf = (error: unknown): string => (error instanceof Error && "code" in error ? String(error.code) : "")

const pause = (): void => {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, pollMs)
}

/** Reads to the end of a file, but gives up soon on a pipe that nobody writes to. */
const readAll = (descriptor: number): Result.Result<Buffer, string> => {
  const chunks: Array<Buffer> = []
  let total = 0
  let silent = 0
  for (;;) {
    const chunk = Buffer.allocUnsafe(256 * 1024)
    let count: number
    try {
      count = readSync(descriptor, chunk)
    } catch (error) {
      if (codeOf(error) !== "EAGAIN") throw error
      if (silent >= silenceMax) return Result.fail("nothing was written to this pipe")
      pause()
      silent += pollMs
      continue
    }
    silent = 0
    if (count === 0) return Result.succeed(Buffer.concat(chunks))
    total += count
    if (total > bytesMax) return Result.fail(`larger than ${bytesMax / 1024 / 1024} MiB`)
    chunks.push(chunk.subarray(0, count))
  }
}

const readOpen = (descriptor: number, shown: string): Result.Result<Uint8Array, string> => {
  const stat = fstatSync(descriptor)
  if (stat.isDirectory()) return Result.fail(`read ${shown}: is a directory`)
  if (stat.size > bytesMax) return Result.fail(`read ${shown}: larger than ${bytesMax / 1024 / 1024} MiB`)
  const read = readAll(descriptor)
  if (Result.isFailure(read)) return Result.fail(`read ${shown}: ${read.failure}`)
  if (stat.isFIFO() && read.success.length === 0) return Result.fail(`read ${shown}: no process writes to this pipe`)
  return read
}

/**
 * Reads a file, or returns Go's error. `shown` is the path as given by the user. Time and memory are bounded whatever
 * the path leads to.
 */
export const readFile = (path: string, shown: string = path): Result.Result<Uint8Array, string> => {
  let descriptor: number | undefined
  try {
    descriptor = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK)
    return readOpen(descriptor, shown)
  } catch (error) {
    const code = codeOf(error)
    if (code === "EISDIR") return Result.fail(`read ${shown}: is a directory`)
    return Result.fail(`open ${shown}: ${reasons.get(code) ?? messageOf(error)}`)
  } finally {
    if (descriptor !== undefined) closeSync(descriptor)
  }
}

export interface ReadObserver {
  /** Is notified of each file that a stack or project is read from. */
  readonly onRead?: (path: string, bytes: Uint8Array) => void
}

/** `readFile` that notifies an observer. */
export const fileReader =
  ({ onRead }: ReadObserver) =>
  (path: string, shown?: string): Result.Result<Uint8Array, string> => {
    const read = readFile(path, shown)
    if (Result.isSuccess(read)) onRead?.(path, read.success)
    return read
  }
