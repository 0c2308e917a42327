// Decides whether a drain can expect a task to start, so that it does not wait for one that cannot.

import { specId, type Task } from "../../core/model/task.ts"
import type { Reader } from "../../core/store/reader.ts"
import { fixedNodeOf } from "../data/whereabouts.ts"
import { NodeInfo } from "../placement/node-info.ts"
import { suits } from "../placement/pipeline.ts"
import { requestOf } from "../placement/request.ts"
import { mayBeAlive } from "../tasks.ts"

/**
 * Whether a task may start while the node `fromId` stays drained: it has been assigned, or another node suits it and
 * its data. That node may be down, full, paused or drained too, because all of these can end during the wait.
 */
export function mayStartDuringDrain(reader: Reader, task: Task, fromId: string | undefined): boolean {
  if (mayBeAlive(task)) return true

  const fixedId = fixedNodeOf(reader, task)
  const nodes = fixedId === undefined ? reader.all("nodes") : [reader.get("nodes", fixedId)]
  const request = requestOf(reader, task, specId(task.ServiceID, task.SpecVersion))
  for (const node of nodes) {
    if (node === undefined || (node.ID === fromId && node.Spec.Availability === "drain")) continue
    const empty = new NodeInfo(node.ID, 0, new Map())
    empty.become(node)
    if (suits(empty, request)) return true
  }
  return false
}
