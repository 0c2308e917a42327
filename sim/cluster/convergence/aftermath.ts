import { fromRfc3339, type Instant, seconds } from "../../../core/instant.ts"
import type { Input } from "../../world/input.ts"
import type { World } from "../../world/world.ts"
import { containerOf } from "./tasks.ts"

/**
 * How long a degraded link or disk is watched: longer than every timeout after which a node is down or a leader is
 * replaced.
 */
const timeouts_ms = seconds(30)

/** The longest wait for the next run of a health check. */
const nextCheck_ms = seconds(120)

/**
 * Tracks whether faults have had the time to show their effects. Some cannot be read from the hosts: whether a lossy
 * link will cost a node its session, or whether a health check needs a host that is now cut off.
 */
export class Aftermath {
  readonly #world: World
  #degradedAt: Instant = Number.NEGATIVE_INFINITY
  #brokenAt: Instant = Number.NEGATIVE_INFINITY

  constructor(world: World) {
    this.#world = world
  }

  note(input: Input): void {
    if (degrades(input)) this.#degradedAt = this.#world.now
    if (breaks(input)) this.#brokenAt = this.#world.now
  }

  /** Whether the last faults have had the time to show their effects. */
  get isOver(): boolean {
    const { now } = this.#world
    return now >= this.#degradedAt + timeouts_ms && (now >= this.#brokenAt + nextCheck_ms || this.#allAreChecked())
  }

  #allAreChecked(): boolean {
    for (const task of this.#world.bestStore()?.all("tasks") ?? []) {
      if (task.Status.State !== "running" || task.DesiredState !== "running") continue
      const host = this.#world.host(task.NodeID ?? "")
      const last = host?.engine.healthLog(containerOf(host, task)?.Id ?? "").at(-1)
      if (last !== undefined && fromRfc3339(last.Start) <= this.#brokenAt) return false
    }
    return true
  }
}

function degrades(input: Input): boolean {
  if (input.type === "conditions") return Boolean(input.loss || input.delay)
  if (input.type === "disk") return input.fsync_ms !== undefined
  return input.type === "link" || input.type === "messages" || input.type === "transfer-leadership"
}

function breaks(input: Input): boolean {
  if (input.type === "engine") return input.request.op === "fault" && input.request.fault.kind === "hang"
  if (input.type === "conditions") return degrades(input)
  return input.type === "cut" || input.type === "isolate" || input.type === "link"
}
