// Finds the replicas that may not run, because another replica of their service has the data.

import { volumeLabel } from "../../core/model/labels/volume-labels.ts"
import type { Task } from "../../core/model/task.ts"
import type { VolumeRecord } from "../../core/model/volume.ts"
import type { Reader } from "../../core/store/reader.ts"
import { soleDataOf, soleSlotOf } from "../data/sole-server.ts"
import { hostFoldersOf } from "../folders/anchors.ts"
import { hasDatabase, oneEachAdvice, replicaSetAdvice } from "./advice.ts"
import { bindingOf, recordsOf } from "./binding.ts"
import { claimsOfTask } from "./claims.ts"
import { hostOf } from "./records.ts"

/**
 * Advice on how to run more than one replica on a protected volume. If the volume only ties a service to its host
 * folder, the advice is a constraint, because a service that its file pins to a node needs no such volume.
 */
export function replicaAdvice(reader: Reader, record: VolumeRecord): string {
  const [folder] = hostFoldersOf(reader, [record])
  if (bindingOf(reader, record).isImplied) return replicaSetAdvice
  // A database's replicas can never share their files, and `per-node` would let it start empty after any failure.
  const isDatabase = hasDatabase(reader, record)
  if (folder === undefined) {
    const optOut = isDatabase ? "" : `, or set ${volumeLabel}=per-node`
    return `put {{.Task.Slot}} into the volume's name${optOut}. Each new volume starts empty`
  }
  if (isDatabase) return "give each replica a service with its own folder. Each new server starts empty"
  const home = record.Home === undefined ? "NAME" : hostOf(reader, record.Home)
  return `add the constraint node.hostname==${home} to the compose file, if the replicas can share the files in ${folder.path}`
}

/**
 * The protected volume that another replica of the task's service writes to. A further replica would either run without
 * the data, or write to it beside the first. Without a label, that holds back only a database's replicas.
 */
export function volumeOfOtherReplica(reader: Reader, task: Task): VolumeRecord | undefined {
  const shared = claimsOfTask(reader, task).filter(({ isShared }) => isShared)
  return recordsOf(reader, shared).find((record) => {
    const { bound, isImplied } = bindingOf(reader, record)
    const own = bound.find(({ service }) => service.ID === task.ServiceID)
    return (
      own?.slot !== undefined && own.slot !== task.Slot && (!isImplied || soleSlotOf(reader, own.service) !== undefined)
    )
  })
}

/** Where the only server of a scaled-up database has its data, if this task is another replica. */
export function dataOfOtherServer(reader: Reader, task: Task): string | undefined {
  const service = reader.get("services", task.ServiceID)
  return service && (soleSlotOf(reader, service) ?? task.Slot) !== task.Slot ? soleDataOf(reader, service) : undefined
}

/** Why a further replica has to wait, in the words of `docker service ps`. Undefined if it may run. */
export function reasonOfSurplus(reader: Reader, task: Task): string | undefined {
  const record = volumeOfOtherReplica(reader, task)
  if (record === undefined) {
    const taken = dataOfOtherServer(reader, task)
    return (
      taken && `waiting for the database's data in ${taken}, which another task of the service has; ${oneEachAdvice}`
    )
  }
  return `waiting for volume ${record.ID}, which another task of the service writes to; ${replicaAdvice(reader, record)}`
}
