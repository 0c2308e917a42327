import * as Result from "effect/Result"
import { type Answer, refuse } from "../../../core/errors.ts"
import type { Work } from "../../../core/files/work.ts"
import type { Node } from "../../../core/model/node.ts"
import type { VolumePolicy, VolumeRecord } from "../../../core/model/volume.ts"
import type { Reader } from "../../../core/store/reader.ts"
import { liveUsers } from "../../../scheduler/volumes/binding.ts"
import { removeCopy } from "../../../scheduler/volumes/reports.ts"
import { beginImport, cancelMove, requestMove, useCopy } from "../../../scheduler/volumes/requests.ts"
import { homesError } from "../cluster-format.ts"
import type { ControlContext } from "./context.ts"
import type { ControlRequest } from "./request.ts"
import { resolve } from "./resolve.ts"

type Request<Op> = Extract<ControlRequest, { readonly op: Op }>

export function setDefaultPolicy({ tx }: ControlContext, policy: VolumePolicy): Answer<null> {
  const error = policy === "per-node" ? undefined : homesError(tx, "all nodes")
  if (error) return Result.fail(error)
  for (const cluster of [...tx.all("clusters")]) tx.update("clusters", { ...cluster, VolumePolicy: policy })
  return Result.succeed(null)
}

export function useVolume(context: ControlContext, { name, node, empty }: Request<"volume.use">): Answer<null> {
  const { tx } = context
  return Result.flatMap(findVolume(tx, name), (record) =>
    Result.flatMap(resolve(tx, "nodes", node), (found) => useCopy(context, record, found, empty)),
  )
}

export const beginVolumeImport = ({ tx }: ControlContext, { name, node, id }: Request<"volume.import">): Answer<null> =>
  Result.flatMap(resolve(tx, "nodes", node), (found) => beginImport(tx, name, found, { ID: id }))

export function* moveVolume(context: ControlContext, request: Request<"volume.move">): Work<Answer<null>> {
  const { tx } = context
  const record = findVolume(tx, request.name)
  if (Result.isFailure(record)) return Result.fail(record.failure)
  const target: Answer<Node | undefined> =
    request.node === undefined ? Result.succeed(undefined) : resolve(tx, "nodes", request.node)
  if (Result.isFailure(target)) return Result.fail(target.failure)
  return yield* requestMove(context, record.success, target.success, request.verify)
}

export const cancelVolumeMove = ({ tx }: ControlContext, name: string): Answer<null> =>
  Result.flatMap(findVolume(tx, name), (record) => cancelMove(tx, record))

/** A removed node can never report that its copy is gone. */
export const forgetVolume = ({ tx }: ControlContext, name: string): Answer<null> =>
  Result.flatMap(findVolume(tx, name), (record) => {
    const { Home } = record
    if (Home === undefined || tx.get("nodes", Home) || liveUsers(tx, record).length > 0)
      return refuse(409, `volume ${name} is in use, or its node has not been removed`)
    removeCopy(tx, record, Home, true)
    return Result.succeed(null)
  })

function findVolume(reader: Reader, name: string): Answer<VolumeRecord> {
  const record = reader.get("volumes", name)
  if (record) return Result.succeed(record)
  return refuse(404, `the cluster has no volume ${name}: see 'drydock volume ls --cluster'`)
}
