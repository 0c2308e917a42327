import { fromRfc3339, type Millis } from "../../../core/instant.ts"
import type { Task } from "../../../core/model/task.ts"
import { slotKey } from "../../../core/store/tables.ts"
import type { World } from "../world.ts"
import { containerOf } from "./tasks.ts"

/** How much the run times of a program that always crashes the same way may differ. */
const tolerance = 1.1

/**
 * If the last two tasks in this task's slot ended after the same time, it may do so too. Returns how long it must run
 * to show otherwise, or 0.
 */
export function crashLoopPeriod(world: World, task: Task, ended: ReadonlyArray<Task>): Millis {
  const runs = ended
    .filter((other) => slotKey(other) === slotKey(task) && other.SpecVersion.Index === task.SpecVersion.Index)
    .flatMap((other) => {
      const host = world.host(other.NodeID ?? "")
      const state = host && containerOf(host, other)?.State
      return state ? [{ start: fromRfc3339(state.StartedAt), end: fromRfc3339(state.FinishedAt) }] : []
    })
    .filter(({ start, end }) => start > 0 && end >= start)
    .sort((a, b) => b.end - a.end)
    .slice(0, 2)
    .map(({ start, end }) => end - start)
  const longest = Math.max(...runs)
  return runs.length === 2 && longest <= Math.min(...runs) * tolerance ? Math.ceil(longest * tolerance) : 0
}
