import type { RaftStatus } from "../../../raft/status.ts"
import type { AgentOutput } from "../../agent/agent.ts"
import type { ManagerOutput } from "../../manager/io.ts"
import type { ClockEvent } from "../driver/host-clock.ts"
import type { Log } from "./log.ts"

/** Logs the events of node, manager and agent that matter when something goes wrong. */
export class EventLogger {
  readonly #log: Log
  #snapshotIndex = 0

  constructor(log: Log) {
    this.#log = log
  }

  clock({ type, ms }: ClockEvent): void {
    const seconds = Math.round(Math.abs(ms) / 100) / 10
    if (type === "pause") this.#log.warn("the daemon did not run for a while: it was paused or overloaded", { seconds })
    else if (ms > 0) this.#log.warn("the wall clock stepped forward, or the host was suspended", { seconds })
    else this.#log.warn("the wall clock stepped back", { seconds })
  }

  managerStarts({ id, term, vote, lastIndex }: RaftStatus): void {
    this.#log.info("has read its Raft state", { member: id, term, vote, lastIndex })
  }

  manager(output: ManagerOutput): void {
    if (output.type === "role") {
      const { role, term, leader } = output
      if (role === "leader") this.#log.info("leads", { term })
      else if (leader !== 0) this.#log.info("follows", { term, leader })
      else this.#log.info("without a leader", { term, role })
    } else if (output.type === "send" && output.envelope.kind === "raft") {
      const { message } = output.envelope
      if (message.type === "vote-reply" && message.granted)
        this.#log.info("votes", { term: message.term, candidate: output.to })
    } else if (output.type === "prepare") {
      this.#savesSnapshot(output)
    } else if (output.type === "save") {
      if (output.snapshot) this.#savesSnapshot(output.snapshot)
    } else if (output.type === "applied") {
      for (const change of output.changes) {
        const { table, id } = change
        const how = change.before === undefined ? "created" : change.after === undefined ? "removed" : "updated"
        this.#log.debug("applied", { index: output.index, table, id, how })
      }
    }
  }

  /** Logs a snapshot once. A large one is seen twice, because it is written ahead of its save. */
  #savesSnapshot({ index, data }: { readonly index: number; readonly data: Uint8Array }): void {
    if (index !== this.#snapshotIndex) this.#log.info("saves a snapshot", { index, bytes: data.length })
    this.#snapshotIndex = index
  }

  agent(output: AgentOutput): void {
    if (output.type === "session") this.#log.info("session", { manager: output.manager, session: output.session })
    else if (output.type === "session-over") this.#log.info("session over", { manager: output.manager })
    else if (output.type === "unreachable") {
      const level = output.nodes.length > 0 ? "warn" : "info"
      this.#log[level]("nodes are unreachable on overlay networks", { nodes: output.nodes.join(" ") || "none" })
    } else if (output.type === "engine") {
      if (output.error === undefined) this.#log.info("the engine answers again")
      else this.#log.warn("the engine does not answer", { reason: output.error })
    } else if (output.type === "task") {
      const { State, Err, Message } = output.status
      const fields = { task: output.taskId, state: State, ...(Err ? { reason: Err } : {}) }
      if (State === "failed" || State === "rejected") this.#log.warn("task", fields)
      else this.#log.debug("task", { ...fields, message: Message })
    }
  }
}
