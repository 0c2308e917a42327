import type { Millis } from "../../../core/instant.ts"
import { shown } from "../../cluster/arguments.ts"
import { CheckMisuse } from "../property/check.ts"
import { type Grant, grantedAt } from "./fencing.ts"
import type { NodeProcess } from "./process.ts"
import type { ElectionRun, NodeStatus, NodeView } from "./spec.ts"
import type { Win } from "./votes.ts"
import type { ElectionWorld } from "./world.ts"

export type NodeEvent = "elected" | "new-term" | "sender" | "acknowledger"

/** The state that a node had from this moment on. */
export interface Phase {
  readonly at_ms: Millis
  readonly state: NodeView["state"] | "leading"
}

/** Reads the status of every node, and keeps the history of who led when. */
export class Observer implements ElectionRun {
  isHealed = false
  nodes: ReadonlyArray<NodeView> = []
  leaders: ReadonlyArray<string> = []
  readonly elections: Array<ElectionRun["elections"][number]> = []
  /** The elections, with what led to each. */
  readonly wins: Array<Win> = []
  /** The elections that had a term. */
  readonly grants: Array<Grant> = []
  /** Since when a node has reported its present term without leading, as a candidate does. */
  readonly #candidacies = new WeakMap<NodeProcess, Millis>()
  readonly phases = new Map<string, Array<Phase>>()
  /** When each node last took or gave up the lead. */
  readonly changedAt = new Map<string, Millis>()
  readonly #world: ElectionWorld
  readonly #notify: (event: NodeEvent, id: string) => void

  constructor(world: ElectionWorld, notify: (event: NodeEvent, id: string) => void) {
    this.#world = world
    this.#notify = notify
  }

  get now(): Millis {
    return this.#world.now
  }

  /** Reads the status of all running nodes, each on its own clock: a lease expires without any event at its holder. */
  look(): void {
    const leaders: Array<string> = []
    this.nodes = this.#world.nodes.map(({ id, process }): NodeView => {
      const state = process === undefined ? "down" : process.isFrozen ? "frozen" : "running"
      if (process && state === "running") this.#read(id, process)
      const leads = state === "running" && process?.status?.leads
      if (leads) leaders.push(id)
      this.#enterPhase(id, leads ? "leading" : state)
      return { id, state, status: process?.status }
    })
    this.leaders = leaders
  }

  #enterPhase(id: string, state: Phase["state"]): void {
    const phases = this.phases.get(id) ?? []
    if (phases.at(-1)?.state === state) return
    phases.push({ at_ms: this.now, state })
    this.phases.set(id, phases)
  }

  #read(id: string, process: NodeProcess): void {
    if (process.readStatus === undefined) return
    const before = process.status
    try {
      process.status = checkedStatus(process.zone.run(process.readStatus))
    } catch (error) {
      process.fail(error)
      return
    }
    const { leads, term } = process.status
    if (before && (term ?? 0) > (before.term ?? 0)) this.#notify("new-term", id)
    const isNewTerm = before !== undefined && term !== before.term
    if (isNewTerm) this.#candidacies.set(process, this.now)
    if (isNewTerm && !leads) process.inbox.length = 0

    if (leads && (!before?.leads || term !== before.term)) {
      this.changedAt.set(id, this.now)
      this.elections.push({ at_ms: this.now, leader: id, term })
      const candidacy_ms = isNewTerm ? undefined : this.#candidacies.get(process)
      const inbox = process.inbox.splice(0)
      this.wins.push({ at_ms: this.now, leader: id, term, pid: process.pid, candidacy_ms, inbox })
      if (term !== undefined) {
        const hasSuccessor = this.#world.nodes.some(({ process: other }) => {
          return other?.status?.leads && !other.isFrozen && (other.status.term ?? 0) > term
        })
        const issuedBy_ms =
          grantedAt(term, process.storeNews, hasSuccessor) ?? this.#candidacies.get(process) ?? this.now
        this.grants.push({ leader: id, token: term, at_ms: this.now, issuedBy_ms })
      }
      process.storeNews.splice(0, process.storeNews.length - 1)
      this.#candidacies.delete(process)
      this.#world.note(term === undefined ? `${id} leads` : `${id} leads in term ${term}`)
      this.#notify("elected", id)
    } else if (!leads && before?.leads) {
      this.changedAt.set(id, this.now)
      this.#world.note(`${id} no longer leads`)
    }
  }
}

/** Validates a node's status. Returns a copy, because a node may return the same object every time. */
function checkedStatus(status: NodeStatus): NodeStatus {
  const isValid = typeof status?.leads === "boolean" && (status.term === undefined || Number.isFinite(status.term))
  // This runs for every node after every event, and a spread with further fields is several times slower.
  if (isValid) return Object.assign({ leads: status.leads, term: status.term }, status)
  throw new CheckMisuse(`a node's status must be { leads: boolean, term?: number }, not ${shown(status)}`)
}
