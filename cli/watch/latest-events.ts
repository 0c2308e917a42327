import type { StatusEvent } from "../../nodes/protocol/status.ts"
import type { Level } from "./words.ts"

/** The events for an overview, newest first. A task's assignment is left out: its start follows at once. */
export function latestEvents(events: ReadonlyArray<StatusEvent>, count: number): ReadonlyArray<StatusEvent> {
  const latest: StatusEvent[] = []
  for (let i = events.length - 1; i >= 0 && latest.length < count; i--) {
    const event = events[i]
    if (event !== undefined && !(event.kind === "task" && /^\S+ assigned on /.test(event.text))) latest.push(event)
  }
  return latest
}

/** Whether an event is bad news, a change of the cluster itself, or routine. */
export function eventLevel({ kind, text }: StatusEvent): Level {
  if (/^\S+ (failed|rejected|pending|crashed|cut off|is down|is disconnected)\b/.test(text)) return "bad"
  return kind === "raft" || kind === "machine" ? "warn" : "good"
}
