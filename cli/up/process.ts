import { type SpawnOptions, spawn } from "node:child_process"
import { closeSync, openSync, readFileSync } from "node:fs"
import { fileURLToPath } from "node:url"

/** The drydock command itself. */
export const drydockProgram = fileURLToPath(new URL("../main.js", import.meta.url))

export const startDaemon = (args: ReadonlyArray<string>, logFile: string): number =>
  startInBackground([drydockProgram, "daemon", ...args], logFile)

export const lastLinesOf = (logFile: string): string =>
  readFileSync(logFile, "utf8").trimEnd().split("\n").slice(-3).join("\n  ")

/** Starts a script with its output in a file. Returns its process ID. */
export function startInBackground(args: ReadonlyArray<string>, logFile: string): number {
  const log = openSync(logFile, "a", 0o600)
  try {
    const { npm_lifecycle_event: _, ...env } = process.env
    const options = { detached: true, stdio: ["ignore", log, log], env } satisfies SpawnOptions
    const child = spawn(process.execPath, args, options)
    child.unref()
    if (child.pid === undefined) throw new Error(`cannot start ${process.execPath}`)
    return child.pid
  } finally {
    closeSync(log)
  }
}

/**
 * Whether a process is the daemon of a data folder. Process IDs can be reused, so on Linux its command line is checked.
 * On other systems, any living process counts.
 */
export function isDaemonOf(pid: number, dataDir: string): boolean {
  if (!isAlive(pid)) return false
  if (process.platform !== "linux") return true
  try {
    return readFileSync(`/proc/${pid}/cmdline`, "utf8").split("\0").includes(dataDir)
  } catch {
    return false
  }
}

export function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0)
    return true
  } catch {
    return false
  }
}
