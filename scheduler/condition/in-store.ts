import type { Instant } from "../../core/instant.ts"
import type { Node } from "../../core/model/node.ts"
import type { Service } from "../../core/model/service.ts"
import type { Task } from "../../core/model/task.ts"
import type { Reader } from "../../core/store/reader.ts"
import type { Work } from "../../core/work.ts"
import { hasServingVersion } from "../current-task.ts"
import { conditionOf, type ServiceCondition } from "./condition.ts"

/** Whether a node's tasks are not known to run: it was removed, is down, or has lost its engine. */
export const isNodeDown = (node: Pick<Node, "Status"> | undefined): boolean =>
  node === undefined || node.Status.State === "down" || node.Status.State === "disconnected"

export const conditionIn = (
  reader: Reader,
  service: Service,
  now: Instant,
  withoutData?: string,
): Work<ServiceCondition<Task>> =>
  conditionOf(service, reader.find("tasks", "service", service.ID), {
    now,
    withoutData,
    nodeOf: (id) => reader.get("nodes", id),
    isDown: (id) => isNodeDown(reader.get("nodes", id)),
    isCurrent: (task) => hasServingVersion(service, task),
  })
