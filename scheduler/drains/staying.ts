// Explains why a task is still on a node that is being drained.

import { minutes } from "../../core/instant.ts"
import { limits } from "../../core/limits.ts"
import type { Task } from "../../core/model/task.ts"
import type { Reader } from "../../core/store/reader.ts"
import { isDesiredRunning } from "../tasks.ts"
import { boundVolumes } from "../volumes/binding.ts"
import { hostOf } from "../volumes/records.ts"

/** Why a task keeps running on a node that it should have left: its volume's move is stuck, or other replicas are down. */
export function reasonToStay(reader: Reader, task: Task): string | undefined {
  if (!isDesiredRunning(task)) return undefined
  const stuck = stuckMoveOf(reader, task)
  if (stuck !== undefined || !task.DrainWait?.Left_ms) return stuck
  return `stays on ${hostOf(reader, task.NodeID)} until more replicas serve, for up to ${limits.drainHandover_ms / minutes(1)} minutes`
}

function stuckMoveOf(reader: Reader, task: Task): string | undefined {
  if (reader.find("volumes", "state", "moving").length === 0) return undefined
  for (const { ID, Home, Move, Stuck } of boundVolumes(reader, task)) {
    const obstacle = Move?.State === "waiting" && Move.Reason !== "request" && (Stuck ?? Move.Error)
    if (obstacle && Home === task.NodeID)
      return `stays on ${hostOf(reader, Home)}, because volume ${ID} cannot move: ${obstacle}`
  }
  return undefined
}
