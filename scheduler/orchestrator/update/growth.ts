import type { Service } from "../../../core/model/service.ts"
import { specId, type Task } from "../../../core/model/task.ts"
import { policyOf } from "../../../core/store/policy.ts"
import type { Reader } from "../../../core/store/reader.ts"
import { nextNodeOf } from "../../data/whereabouts.ts"
import { nextRequestOf, requestOf } from "../../placement/request.ts"
import { isEqualSpec } from "../../spec-equality.ts"
import { canRunOn } from "../../volumes/users.ts"

/** Whether a task has to stay with its data, and its service now asks for resources or host ports that it lacks. */
export function needsMoreCapacity(reader: Reader, service: Service, old: Task): boolean {
  if (old.SpecVersion.Index === service.SpecVersion.Index || old.Slot === undefined) return false
  const has = requestOf(reader, old, "")
  const wants = nextRequestOf(reader, service)
  const asksMore =
    wants.memoryBytes > has.memoryBytes ||
    wants.nanoCpus > has.nanoCpus ||
    wants.hostPorts.some((port) => !has.hostPorts.includes(port)) ||
    (wants.generic.length > 0 && !isEqualSpec(wants.generic, has.generic))
  if (!asksMore || !policyOf(reader).reservesCapacity) return false

  // If the new spec excludes the node, or no longer has the data, its capacity does not matter.
  const next = reader.get("specs", specId(service.ID, service.SpecVersion)) && {
    ...old,
    SpecVersion: service.SpecVersion,
  }
  const nodeId = nextNodeOf(reader, next ?? old)
  return nodeId !== undefined && canRunOn(service, reader.get("nodes", nodeId))
}
