import type { Observation } from "../../raft/observation.ts"

/** Counters of one run, or of many. */
export class Statistics {
  runs = 0
  virtual_ms = 0
  events = 0
  faults = 0
  crashes = 0
  elections = 0
  entries = 0
  snapshots = 0
  restores = 0
  configurations = 0
  damaged = 0
  operations = 0
  unknown = 0
  undecided = 0
  /** The longest time from the healing of a quorum until it had a leader and had applied a new write. */
  elected_ms_max = 0
  /** The kind of each fault. Like `elections_ms`, it is kept for one run only, and `add` ignores it. */
  readonly kinds: Array<string> = []
  readonly elections_ms: Array<number> = []
  /** Whether a read was answered. Like `hasRemoval`, it is kept for one run only, and `add` ignores it. */
  hasRead = false
  hasRemoval = false
  #committed = 0

  see(event: Observation): void {
    if (event.type === "crashed") this.crashes++
    if (event.type !== "stepped") return
    const { status, outputs } = event
    this.hasRemoval ||= status.configuration.removed.length > 0
    if (status.commit > this.#committed) {
      this.entries += status.commit - this.#committed
      this.#committed = status.commit
    }
    for (const { type } of outputs) {
      if (type === "role" && status.role === "leader") this.elections++
      else if (type === "snapshot-due") this.snapshots++
      else if (type === "read") this.hasRead = true
      else if (type === "restore") this.restores++
      else if (type === "configuration" && status.role === "leader") this.configurations++
    }
  }

  add(other: Statistics): void {
    for (const name of summed) this[name] += other[name]
    this.elected_ms_max = Math.max(this.elected_ms_max, other.elected_ms_max)
  }
}

const summed = [
  "runs",
  "virtual_ms",
  "events",
  "faults",
  "crashes",
  "elections",
  "entries",
  "snapshots",
  "restores",
  "configurations",
  "damaged",
  "operations",
  "unknown",
  "undecided",
] as const

/** Labels for the counters whose names do not say what they count. */
const labels: Partial<Record<keyof Statistics, string>> = {
  unknown: "operations with an unknown result",
  undecided: "histories too complex to check",
}

export const newStatistics = (): Statistics => new Statistics()

export function describeStatistics(figures: Statistics): ReadonlyArray<string> {
  const { virtual_ms, elected_ms_max } = figures
  const counts = summed.flatMap((name) => (name === "virtual_ms" ? [] : [`${labels[name] ?? name} ${figures[name]}`]))
  return [`virtual seconds ${Math.round(virtual_ms / 1_000)}`, ...counts, `longest election ${elected_ms_max} ms`]
}
