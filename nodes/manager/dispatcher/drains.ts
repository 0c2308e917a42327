import type { Task } from "../../../core/model/task.ts"
import type { Reader } from "../../../core/store/reader.ts"
import { ingressNetwork } from "../../../scheduler/allocator/allocation.ts"
import type { Session } from "./session.ts"

/**
 * A stopping task. `behind` has the nodes that may still send it connections, and the message that each has yet to
 * apply.
 */
interface Drain {
  readonly nodeId: string
  readonly behind: Map<string, { readonly session: string; readonly sequence: number }>
}

/** Tracks connection draining: a task is drained once every node on its networks has applied its removal. */
export class Drains {
  readonly #drains = new Map<string, Drain>()

  /**
   * Adds a stopping task. `members` are the sessions of the nodes on the task's networks. A repeated request is
   * ignored.
   */
  add(taskId: string, nodeId: string, members: Iterable<Session>): void {
    if (this.#drains.has(taskId)) return
    const behind = new Map(
      [...members].flatMap((one) =>
        one.applied < one.newest ? [[one.nodeId, { session: one.id, sequence: one.newest }]] : [],
      ),
    )
    this.#drains.set(taskId, { nodeId, behind })
  }

  /** Notes that a node has applied more messages, or that its session has ended (`session` is undefined). */
  changed(nodeId: string, session: Session | undefined): void {
    for (const { behind } of this.#drains.values()) {
      const mark = behind.get(nodeId)
      if (mark === undefined) continue
      // The first message of a new session has the complete state, so applying that one is enough.
      const isPast = session === undefined || session.applied >= (session.id === mark.session ? mark.sequence : 1)
      if (isPast) behind.delete(nodeId)
    }
  }

  /** Removes and returns the drained tasks, by node ID. */
  take(): ReadonlyMap<string, ReadonlyArray<string>> {
    const done = new Map<string, Array<string>>()
    for (const [taskId, { nodeId, behind }] of this.#drains) {
      if (behind.size > 0) continue
      this.#drains.delete(taskId)
      const tasks = done.get(nodeId) ?? []
      done.set(nodeId, tasks)
      tasks.push(taskId)
    }
    return done
  }

  /** Drops a node's drains. Its agent requests them again in its next session. */
  forget(nodeId: string): void {
    for (const [taskId, drain] of this.#drains) if (drain.nodeId === nodeId) this.#drains.delete(taskId)
  }
}

/** The sessions of all nodes on the networks of a task. */
export function sessionsAround(
  store: Reader,
  sessions: ReadonlyMap<string, Session>,
  { NetworksAttachments = [] }: Task,
): Iterable<Session> {
  const ids = NetworksAttachments.map(({ NetworkID }) => NetworkID)
  if (ids.includes(ingressNetwork(store)?.ID ?? "")) return sessions.values()
  const nodes = new Set(ids.flatMap((id) => store.find("nodes", "network", id).map(({ ID }) => ID)))
  return [...nodes].flatMap((id) => sessions.get(id) ?? [])
}
