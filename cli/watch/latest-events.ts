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
    history.length === 0 ? events.filter(({ text }) => !/^\S+ assigned on /.test(text)) : notInHistory(events)
  // The sort is stable, so within one instant a cause stays before its effect.
  const machines = plain.filter(({ kind }) => kind === "machine").map(fromStatus)
  const others = plain.filter(({ kind }) => kind !== "machine").map(fromStatus)
  return [...machines, ...history.map(fromHistory), ...others].sort((a, b) => a.at - b.at).reverse()
}

/** Faults of simulated hosts, networks, and for each slot its last start or the reason why it has no node. */
function notInHistory(events: ReadonlyArray<StatusEvent>): ReadonlyArray<StatusEvent> {
  const slotOf = ({ kind, text }: StatusEvent) =>
    kind === "task" ? /^(\S+) (?:running|pending)\b/.exec(text)?.[1] : undefined
  const last = new Map(events.map((event) => [slotOf(event), event]))
  return events.filter((event) => {
    const slot = slotOf(event)
    return slot === undefined ? event.kind === "machine" || event.kind === "network" : last.get(slot) === event
  })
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
