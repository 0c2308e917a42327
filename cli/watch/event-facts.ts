import type { EventFacts, StatusEvent } from "../../nodes/protocol/status.ts"

/** The words that followed the name in the events of releases before 0.5.0. Today's wording may differ. */
const olderWords: ReadonlyArray<readonly [words: string, facts: EventFacts]> = [
  ["assigned", { state: "assigned" }],
  ["pending", { state: "pending" }],
  ["running", { state: "running" }],
  ["failed", { state: "failed" }],
  ["rejected", { state: "rejected" }],
  ["is down", { state: "down" }],
  ["is disconnected", { state: "disconnected" }],
  ["crashed", { fault: "crash" }],
  ["cut off", { fault: "isolate" }],
]

/** Returns an event's facts. Managers before 0.5.0 send only a text, from which the facts are then parsed. */
export function factsOf({ kind, text, facts }: StatusEvent): EventFacts {
  if (facts !== undefined) return facts
  if (kind === "service" || kind === "network") return {}
  const [name = ""] = text.split(" ", 1)
  const [, said] = olderWords.find(([words]) => text.startsWith(`${name} ${words}`)) ?? []
  return { name, ...said, ...(kind === "task" && { service: name.replace(/\.[^.]*$/, "") }) }
}
