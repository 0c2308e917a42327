// Tells a task's own failure from one that the simulation has caused. Simulated programs report what they lack as an
// error or a notice, which users' programs pass on only as text. A notice alone proves nothing: it must be the last word.
import { textOf } from "../../core/files/bytes.ts"
import type { LogEntry } from "../../nodes/protocol/log-entry.ts"
import type { ContainerRun } from "./container-run.ts"

export const isNotice = (line: string): boolean => /not simulated|the simulation .*could not install/i.test(line)

/** Enough for an error with its stack trace and its properties. */
export const gapLines_max = 100

/** What Node, npm and Python print below an error. */
const trailer = /^(\s|$|[}\]]+\r?$|Node\.js v\d|Require stack:|- \/|npm (error|ERR!))/

function closingNotice(output: string): string | undefined {
  const [last = "", before] = output
    .split("\n")
    .filter((line) => !trailer.test(line))
    .reverse()
  if (!isNotice(last)) return undefined
  // Python's note does not name what is missing, but the error above it does.
  return last.startsWith("note: ") && before ? `${before} (${last})` : last
}

/** What the simulation lacks, if that is why a run has failed. An injected fault has no such cause. */
export function gapOf(run: ContainerRun, readLog: () => ReadonlyArray<LogEntry>): string | undefined {
  const { failedCheck, outcome, stops, isHung, manuallyStopped } = run
  const inLog = (): string | undefined => closingNotice(textOf(readLog().reduce((text, { data }) => text + data, "")))
  if (isHung || manuallyStopped) return undefined

  if (failedCheck !== undefined) {
    // A server that has merely warned at its start may well have a wrong health check.
    const logged = inLog()
    return closingNotice(failedCheck) ?? (logged && /error/i.test(logged) ? logged : undefined)
  }
  const hasCrashed = stops.length === 0 && outcome !== undefined && outcome.exitCode > 0 && outcome.exitCode < 128
  return hasCrashed ? inLog() : undefined
}
