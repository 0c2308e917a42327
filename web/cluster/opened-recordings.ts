import type { Run } from "../../sim/session/run.ts"

/** By the key in the page's address. A recording has secrets, so the address has nothing else of it. */
const opened = new Map<string, Run>()

/** Shows the run of a recording as it is. */
export function openRecording(run: Run): void {
  const key = `file-${Date.now()}`
  opened.set(key, run)
  location.hash = `recording=${key}`
}

/** The run that this tab has opened, or that `drydock watch --web --replay` serves for this key. */
export async function recordingAt(key: string): Promise<Run | undefined> {
  if (key.startsWith("file-")) return opened.get(key)
  const response = await fetch("/api/recording", { headers: { "X-Drydock-Token": key } }).catch(() => undefined)
  return response?.ok ? response.json() : undefined
}
