import type { Instant } from "../../core/instant.ts"
import { limits } from "../../core/limits.ts"
import type { ManagerOutput } from "../../nodes/manager/io.ts"
import { electionEvent, eventsOf } from "../../nodes/manager/watch/store-events.ts"
import type { EventFacts, StatusEvent } from "../../nodes/protocol/status.ts"
import type { Host } from "../world/host.ts"
import type { World } from "../world/world.ts"

export interface Election {
  readonly at: Instant
  readonly term: number
  readonly leader: string
}

/**
 * What happened in a world, as lines: each entry of the log once, when the first manager applied it, each change of a
 * leader, and what was done to the hosts.
 */
export class Journal {
  /** Every election that was won, oldest first. */
  readonly elections: Array<Election> = []
  readonly #world: World
  readonly #events: Array<StatusEvent> = []
  readonly #listeners = new Set<(event: StatusEvent) => void>()
  #index = 0
  /** Stops recording what the managers do, which saves time if nobody will read it. */
  readonly close: () => void

  constructor(world: World) {
    this.#world = world
    this.close = world.observe((host, output) => this.#see(host, output))
  }

  /** The events so far, newest last. The oldest are forgotten. */
  get events(): ReadonlyArray<StatusEvent> {
    return this.#events
  }

  listen(listener: (event: StatusEvent) => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  add(event: StatusEvent): void {
    this.#events.push(event)
    if (this.#events.length > limits.rememberedEvents) this.#events.shift()
    for (const listener of this.#listeners) listener(event)
  }

  addHostEvent(text: string, facts: EventFacts = {}): void {
    this.add({ at: this.#world.now, kind: "machine", text, facts })
  }

  #see(host: Host, output: ManagerOutput): void {
    const at = this.#world.now
    if (output.type === "role" && output.role === "leader") {
      const last = this.elections.at(-1)
      if (last?.leader !== host.name || last.term !== output.term) {
        this.add(electionEvent(at, host.name, output.term))
        this.elections.push({ at, term: output.term, leader: host.name })
      }
    }
    const store = host.manager?.store
    if (output.type !== "applied" || output.index <= this.#index || !store) return
    this.#index = output.index
    const names = {
      node: (id: string) => this.#world.host(id)?.name ?? (store.get("nodes", id)?.Description.Hostname || id),
      service: (id: string) => store.get("services", id)?.Spec.Name ?? nameOfRemoved(output, id) ?? id,
    }
    for (const event of eventsOf(at, output.index, output.changes, names)) this.add(event)
  }
}

function nameOfRemoved(output: Extract<ManagerOutput, { type: "applied" }>, id: string): string | undefined {
  for (const change of output.changes) {
    if (change.table === "services" && change.id === id) return change.before?.Spec.Name
  }
  return undefined
}
