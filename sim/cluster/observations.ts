import { textOf } from "../../core/files/bytes.ts"
import type { Instant } from "../../core/instant.ts"
import type { Task } from "../../core/model/task.ts"
import type { Reader } from "../../core/store/reader.ts"
import type { ManagerView } from "../../nodes/protocol/status.ts"
import type { World } from "../world/world.ts"
import { quorumProblem } from "./convergence/hosts.ts"
import { taskLabel } from "./convergence/tasks.ts"
import type { Election } from "./journal.ts"

/* What a test can read from the hosts themselves. No time passes, and no message is sent. */

/** One line that a task's program printed. */
export interface LogLine {
  readonly at: Instant
  /** The task's name, such as "shop_web.2". */
  readonly task: string
  readonly host: string
  readonly stream: "stdout" | "stderr"
  /** The line, without the newline. */
  readonly text: string
}

/** The output of these tasks, oldest first. */
export function readLogs(world: World, store: Reader, tasks: ReadonlyArray<Task>): ReadonlyArray<LogLine> {
  const lines = tasks.flatMap((task) => {
    const host = world.host(task.NodeID ?? "")
    const containerId = task.Status.ContainerStatus?.ContainerID
    if (host === undefined || containerId === undefined) return []
    return host.engine.logs(containerId, {}).map(({ at, stream, data }) => ({
      at,
      task: taskLabel(store, task),
      host: host.name,
      stream,
      text: textOf(data).replace(/\r?\n$/, ""),
    }))
  })
  return lines.sort((a, b) => a.at - b.at)
}

/** What one manager's Raft member believes. */
export interface RaftMemberView {
  readonly name: string
  readonly role: ManagerView["role"]
  /** The member's term. Like the indexes, it is 0 while the manager is stopped. */
  readonly term: number
  /** The manager that this member takes for the leader. */
  readonly leader: string | undefined
  readonly commitIndex: number
  readonly lastIndex: number
}

export interface RaftView {
  /** The highest term of a running manager. */
  readonly term: number
  /** The manager that leads in the highest term. It may have lost its quorum without knowing. */
  readonly leader: string | undefined
  /** Whether the leader reaches a majority of managers that can write to their disks. It ignores loss and slowness. */
  readonly canCommit: boolean
  readonly members: ReadonlyArray<RaftMemberView>
  /** Every election that was won, oldest first. */
  readonly elections: ReadonlyArray<Election>
}

export function readRaft(world: World, elections: ReadonlyArray<Election>): RaftView {
  const members = world.managers.map(({ name, manager }): RaftMemberView => {
    const { role = "stopped", term = 0, commit = 0, lastIndex = 0 } = manager?.status() ?? {}
    return { name, role, term, leader: world.host(manager?.leaderId ?? "")?.name, commitIndex: commit, lastIndex }
  })
  return {
    term: Math.max(0, ...members.map(({ term }) => term)),
    leader: world.leader()?.name,
    canCommit: quorumProblem(world) === undefined,
    members,
    elections: elections.map((election) => ({ ...election })),
  }
}
