import { type SpawnOptions, spawn, spawnSync } from "node:child_process"
import { closeSync, openSync, readFileSync } from "node:fs"
import { fileURLToPath } from "node:url"
import * as Result from "effect/Result"
import { CliError } from "../../client/errors.ts"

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

/** Whether a process is the daemon of a data folder. Process IDs are reused, so its command line decides. */
export function isDaemonOf(pid: number, dataDir: string): boolean {
  if (!isAlive(pid)) return false
  const line = ` ${commandLineOf(pid)} `
  return line.includes(" daemon ") && [` ${dataDir} `, ` "${dataDir}" `].some((word) => line.includes(word))
}

/** The words of a process's command, with spaces between them. Empty if the process has ended. */
function commandLineOf(pid: number): string {
  if (process.platform === "linux")
    return Result.getOrElse(
      Result.try(() => readFileSync(`/proc/${pid}/cmdline`, "utf8").replaceAll("\0", " ")),
      () => "",
    )
  const query = `[Console]::OutputEncoding = [Text.Encoding]::UTF8; (Get-CimInstance Win32_Process -Filter 'ProcessId=${pid}').CommandLine`
  const [program, args] =
    process.platform === "win32"
      ? (["powershell.exe", ["-NoProfile", "-Command", query]] as const)
      : (["ps", ["-ww", "-o", "command=", "-p", String(pid)]] as const)
  // In another locale, ps escapes the letters of a path that are not ASCII.
  const { stdout, error } = spawnSync(program, args, {
    encoding: "utf8",
    env: { ...process.env, LC_ALL: "en_US.UTF-8" },
  })
  if (error) throw new CliError(`cannot tell whether process ${pid} is a daemon: ${error.message}`)
  return stdout.trim()
}

export function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0)
    return true
  } catch {
    return false
  }
}
