/*
 * Keeps two database servers off one directory of a node's own disk, so that the members of a replica set spread.
 *
 * 1. A server has its directory on a node from its assignment until it has ended.
 * 2. A replica that waits for a node keeps the directory on its last one, against the other replicas of its service.
 *
 * The leader knows only the specs. The node checks again before the start: see nodes/agent/writers/.
 */

import {
  areConflictingServers,
  type MountedServer,
  type PlacedUse,
  serverOfService,
} from "../../core/model/data/servers.ts"
import { shareLabel } from "../../core/model/labels/volume-labels.ts"
import type { Service } from "../../core/model/service.ts"
import type { Task } from "../../core/model/task.ts"
import { policyOf } from "../../core/store/policy.ts"
import { type Reader, specRecordOf } from "../../core/store/reader.ts"
import { slotKey } from "../../core/store/tables.ts"
import { runsSideBySide, shareBehind } from "../folders/network-storage.ts"
import { mountingSpec } from "../folders/rules.ts"
import { isDesiredRunning, mayBeAlive } from "../tasks.ts"
import { hostOf } from "../volumes/records.ts"
import { lastNodeOf } from "./past-tasks.ts"
import { hasCertainServer } from "./sole-server.ts"

type Server = MountedServer<PlacedUse>

/** The server of a replica that needs its directory on a node for itself. */
export function localServerOf(reader: Reader, task: Task): Server | undefined {
  if (task.Slot === undefined || task.JobIteration !== undefined || !policyOf(reader).guardsStackData) return undefined
  const spec = mountingSpec(reader, task)
  const server = spec && serverOfService(spec)
  if (server === undefined || server.canShare || server.hasShareLabel) return undefined
  return server.directory.includes("{{") || shareBehind(reader, server.mount) ? undefined : server
}

/** The tasks that have this task's directory, by the ID of their node. */
export function conflictsByNode(reader: Reader, task: Task): ReadonlyMap<string, Task> {
  const conflicts = new Map<string, Task>()
  const own = localServerOf(reader, task)
  if (own === undefined) return conflicts

  const ownNode = lastNodeOf(reader, task)
  for (const service of reader.all("services")) {
    const isOwn = service.ID === task.ServiceID
    if (
      isOwn ? !doReplicasConflict(reader, task, service, own) : !isCertainConflict(own, serverOfService(service.Spec))
    )
      continue
    for (const other of reader.find("tasks", "service", service.ID)) {
      if (slotKey(other) === slotKey(task) || localServerOf(reader, other)?.directory !== own.directory) continue
      if (other.NodeID && mayBeAlive(other)) conflicts.set(other.NodeID, other)

      const kept = isOwn && !other.NodeID && isDesiredRunning(other) ? lastNodeOf(reader, other) : undefined
      if (kept !== undefined && kept !== ownNode && !conflicts.has(kept)) conflicts.set(kept, other)
    }
  }
  return conflicts
}

const isCertainConflict = (own: Server, other: Server | undefined): boolean =>
  other !== undefined &&
  [own, other].every(({ isCertain, mayBeBelow }) => isCertain && !mayBeBelow) &&
  areConflictingServers(own, other)

/**
 * Whether the replicas of a service are database servers that conflict with each other. They count as mere clients if
 * another service of their stack is certainly the server of that directory.
 */
function doReplicasConflict(reader: Reader, task: Task, service: Service, own: Server): boolean {
  if (!areConflictingServers(own, own) || runsSideBySide(reader, task)) return false
  return own.isCertain || !hasCertainServer(reader, service)
}

/** Says where a task's data directory is taken, and by whom. */
export function describeConflict(reader: Reader, task: Task, nodeId: string, conflict: Task): string {
  const { isVolume, volume } = localServerOf(reader, task)?.mount ?? {}
  const place = `${isVolume ? "volume " : ""}${volume} on ${hostOf(reader, nodeId)}`
  const name = specRecordOf(reader, conflict)?.ServiceName ?? conflict.ServiceID
  const [who, remedy] =
    conflict.ServiceID === task.ServiceID
      ? [`the replica ${name}.${conflict.Slot} has it`, "run one replica, or provide a node or a folder for each"]
      : [`the database ${name} runs on it`, `remove the service ${name} if this one replaces it`]
  return `${place}: ${who}; ${remedy}, or set the label ${shareLabel}=true if both may write`
}
