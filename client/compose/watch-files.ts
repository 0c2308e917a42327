import { existsSync, type FSWatcher, lstatSync, readdirSync, watch } from "node:fs"
import { dirname, join } from "node:path"
import { setTimeout as pause } from "node:timers/promises"
import { isWindows } from "../../core/platform/path.ts"
import { messageOf } from "../../core/thrown.ts"
import { CliError } from "../errors.ts"

/** How long the files must be quiet before a change is reported, because editors write in several steps. */
const quiet_ms = 100
/**
 * The maximum number of `quiet_ms` pauses before a batch is reported, so that a file that keeps changing cannot hold up
 * the others.
 */
const pausesMax = 10

/** Whether an error means that a path has vanished or is unreadable. Such paths are skipped. */
const isPassedOver = (error: unknown): boolean =>
  ["ENOENT", "ENOTDIR", "EACCES", "EPERM"].includes((error as NodeJS.ErrnoException).code ?? "")

const watchError = (folder: string, error: unknown): CliError =>
  new CliError(`cannot watch ${folder}: ${messageOf(error)}`)

/** A path and all below it, as far as its folders are entered. */
export function pathsBelow(path: string, enters: (folder: string) => boolean): ReadonlyArray<string> {
  try {
    const entries = lstatSync(path).isDirectory() && enters(path) ? readdirSync(path) : []
    return [path, ...entries.flatMap((name) => pathsBelow(join(path, name), enters))]
  } catch (error) {
    if (isPassedOver(error)) return []
    throw error
  }
}

/**
 * Yields the changes at or below some paths from now on, in batches of absolute paths, until the signal aborts. It
 * watches folders, starting above each path, so that a file may be replaced, as editors do, or be created later. Node's
 * recursive mode would watch each file of an ignored node_modules.
 */
export function changesIn(
  roots: ReadonlyArray<string>,
  enters: (folder: string) => boolean,
  signal: AbortSignal,
): AsyncIterable<ReadonlyArray<string>> {
  const watchers = new Map<string, FSWatcher>()
  const changed = new Set<string>()
  let events = 0
  let failure: CliError | undefined
  let wake = (): void => {}

  const watchFolder = (folder: string): boolean => {
    if (signal.aborted || !(enters(folder) || roots.some((root) => root.startsWith(join(folder, "/"))))) return false
    const before = watchers.get(folder)
    try {
      const watcher = watch(folder, (event, name) => {
        const path = join(folder, name ?? "")
        // Windows reports a folder whenever something in it changes, even an ignored file.
        if (isWindows && event === "change" && name && watchers.has(path)) return
        changed.add(path)
        events++
        wake()
      })
      watcher.on("error", (error) => {
        watcher.close()
        if (!isPassedOver(error)) failure ??= watchError(folder, error)
        wake()
      })
      watchers.set(folder, watcher)
    } catch (error) {
      throw isPassedOver(error) ? error : watchError(folder, error)
    }
    before?.close()
    return true
  }

  /** The paths that existed at the last scan. One that came and went between two scans is not a change. */
  const known = new Set<string>()
  const look = (path: string): ReadonlyArray<string> => {
    const found = pathsBelow(path, watchFolder)
    for (const file of found) known.add(file)
    if (found.length > 0) return found
    watchers.get(path)?.close()
    watchers.delete(path)
    return known.delete(path) ? [path] : []
  }

  signal.addEventListener("abort", () => {
    for (const watcher of watchers.values()) watcher.close()
    wake()
  })
  const existingAbove = (path: string): string =>
    existsSync(dirname(path)) ? dirname(path) : existingAbove(dirname(path))
  for (const start of new Set([...roots.map(existingAbove), ...roots])) if (!watchers.has(start)) look(start)

  return (async function* () {
    while (!signal.aborted) {
      if (changed.size === 0 && !failure)
        await new Promise<void>((resolve) => {
          wake = resolve
        })
      if (failure) throw failure

      for (let pauses = 0; events > 0 && pauses < pausesMax; pauses++) {
        events = 0
        await pause(quiet_ms)
      }
      const batch = new Set([...changed].flatMap(look))
      changed.clear()
      if (batch.size > 0 && !signal.aborted) yield [...batch]
    }
  })()
}
