import type { ChildProcess } from "node:child_process"
import { EventEmitter } from "node:events"
import { existsSync, readFileSync } from "node:fs"

/** Emits "died" when a daemon or an engine exits although it was sent no signal. */
export const watchdog = new EventEmitter<{ died: [Error] }>()

export function watchDaemon(name: string, child: ChildProcess, logFile: string): void {
  child.once("exit", (code, signal) => {
    if (child.killed) return
    const log = existsSync(logFile) ? readFileSync(logFile, "utf8").slice(-2_000) : ""
    watchdog.emit("died", new Error(`${name} has died (${signal ?? `exit code ${code}`}). The end of its log:\n${log}`))
  })
}
