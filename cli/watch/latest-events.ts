import type { Instant } from "../../core/instant.ts"
import { type ShownEvent, sentence } from "../../nodes/protocol/history.ts"
import type { ClusterStatus, StatusEvent } from "../../nodes/protocol/status.ts"
import type { Level } from "./words.ts"

/** An event of an overview. Its level says whether it is bad news, a change of the cluster itself, or routine. */
export interface LatestEvent {
  readonly at: Instant
  readonly text: string
  readonly level: Level
}

/** The events for an overview, newest first: the history with its causes, and the little that it leaves out. */
export function latestEvents({ history = [], events }: ClusterStatus): ReadonlyArray<LatestEvent> {
  // A cluster with a manager of an earlier release keeps no history. A task's start follows its assignment at once.
  const plain =
    history.length === 0 ? events.filter(({ text }) => !/^\S+ assigned on /.test(text)) : notInHistory(events, history)
  // The sort is stable, so within one instant a cause stays before its effect.
  const machines = plain.filter(({ kind }) => kind === "machine").map(fromStatus)
  const others = plain.filter(({ kind }) => kind !== "machine").map(fromStatus)
  return [...machines, ...history.map(fromHistory), ...others].sort((a, b) => a.at - b.at).reverse()
}

/** A task that starts this soon after the history has named it is the replacement that the history means. */
const replacement_ms = 60_000

/**
 * Faults of simulated hosts, networks, and for each service its last start of a task or why one has no node. More starts
 * would push the causes off a small screen.
 */
function notInHistory(
  events: ReadonlyArray<StatusEvent>,
  history: ReadonlyArray<ShownEvent>,
): ReadonlyArray<StatusEvent> {
  const replacedAt = new Map(history.map(({ Task, At }) => [Task, Date.parse(At)]))
  const lastOfService = new Map<string, StatusEvent>()
  for (const event of events) {
    const [, task = "", service, state] = /^((\S+)\.\S+) (running|pending)\b/.exec(event.text) ?? []
    if (event.kind !== "task" || service === undefined) continue
    const isExplained = state === "running" && event.at - (replacedAt.get(task) ?? 0) < replacement_ms
    if (isExplained) lastOfService.delete(service)
    else lastOfService.set(service, event)
  }
  const kept = new Set(lastOfService.values())
  return events.filter((event) => event.kind === "machine" || event.kind === "network" || kept.has(event))
}

const fromHistory = (event: ShownEvent): LatestEvent => ({
  at: Date.parse(event.At),
  text: sentence(event),
  level: event.Level === "warning" ? "bad" : event.Kind === "election" ? "warn" : "good",
})

function fromStatus({ at, kind, text }: StatusEvent): LatestEvent {
  const isBad = /^\S+ (failed|rejected|pending|crashed|cut off|is down|is disconnected)\b/.test(text)
  return { at, text, level: isBad ? "bad" : kind === "raft" || kind === "machine" ? "warn" : "good" }
}
