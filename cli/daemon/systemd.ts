import { execFile } from "node:child_process"
import { fstatSync } from "node:fs"
import * as Effect from "effect/Effect"
import type { Log } from "../../nodes/daemon/logging/log.ts"

/**
 * Lets `systemctl start` return, now that the API answers. It has to run a program, because Node has no unix datagram
 * sockets.
 */
export function notifySystemd(log: Log): void {
  if (!process.env.NOTIFY_SOCKET) return
  execFile("systemd-notify", ["--ready"], (error) => {
    if (error) log.warn("cannot notify systemd", { reason: error.message })
  })
}

/** Whether the host is shutting down. That is only known under systemd. */
export const isHostShuttingDown: Effect.Effect<boolean> = Effect.callback((resume) => {
  if (!process.env.NOTIFY_SOCKET) return resume(Effect.succeed(false))
  execFile("systemctl", ["is-system-running"], { timeout: 5_000 }, (_, state) =>
    resume(Effect.succeed(state.trim() === "stopping")),
  )
})

/** Whether stderr is the journal. The variable alone does not show that: processes with another stderr inherit it. */
export function logsToJournal(): boolean {
  if (!process.env.JOURNAL_STREAM) return false
  const { dev, ino } = fstatSync(2, { bigint: true })
  return process.env.JOURNAL_STREAM === `${dev}:${ino}`
}
