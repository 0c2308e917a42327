import * as Result from "effect/Result"
import { type Answer, type ApiError, apiError, refuse, rpcError } from "../../../core/errors.ts"
import { each, type Work } from "../../../core/files/work.ts"
import { modeOf } from "../../../core/model/defaults.ts"
import type { Node } from "../../../core/model/node.ts"
import type { Service, ServiceSpec } from "../../../core/model/service.ts"
import type { VolumePolicy, VolumeRecord } from "../../../core/model/volume.ts"
import { asksForHomes, labelledPolicy, volumeLabel, volumeLabelError } from "../../../core/model/volume-labels.ts"
import { imitatesSwarm } from "../../../core/store/imitation.ts"
import type { Reader } from "../../../core/store/reader.ts"
import { bindingOf, defaultPolicy } from "../../../scheduler/volumes/binding.ts"
import { claimsOfSpec } from "../../../scheduler/volumes/claims.ts"
import { hostOf } from "../../../scheduler/volumes/records.ts"
import { cancelMove, requestMove, useCopy } from "../../../scheduler/volumes/requests.ts"
import { type ClusterVolumes, isKnownSomewhere, type ShownVolume, showVolume } from "../../../scheduler/volumes/view.ts"
import { homesError } from "../cluster-format.ts"
import type { ControlContext } from "./context.ts"
import type { ControlRequest } from "./request.ts"
import { resolve } from "./resolve.ts"

type Request<Op> = Extract<ControlRequest, { readonly op: Op }>

/** With `name`, only that volume. */
export function* listVolumes({ tx }: ControlContext, name: string | undefined): Work<Answer<ClusterVolumes>> {
  const Volumes: Array<ShownVolume> = []
  // The store may change between two portions of a read.
  const records = name === undefined ? [...tx.all("volumes")] : [tx.get("volumes", name) ?? []].flat()
  yield* each(records, (record) => isKnownSomewhere(record) && Volumes.push(showVolume(tx, record)))
  return Result.succeed({ Default: defaultPolicy(tx), Volumes })
}

export function setDefaultPolicy({ tx }: ControlContext, policy: VolumePolicy): Answer<null> {
  const error = policy === "per-node" ? undefined : homesError(tx, "all nodes")
  if (error) return Result.fail(error)
  for (const cluster of [...tx.all("clusters")]) tx.update("clusters", { ...cluster, VolumePolicy: policy })
  return Result.succeed(null)
}

export function useVolume({ tx }: ControlContext, { name, node, empty }: Request<"volume.use">): Answer<null> {
  return Result.flatMap(findVolume(tx, name), (record) =>
    Result.flatMap(resolve(tx, "nodes", node), (found) => useCopy(tx, record, found, empty)),
  )
}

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

function findVolume(reader: Reader, name: string): Answer<VolumeRecord> {
  const record = reader.get("volumes", name)
  if (record) return Result.succeed(record)
  return refuse(404, `the cluster has no volume ${name}: see 'drydock volume ls --cluster'`)
}

/** Refuses volume labels that are wrong, or that some node could not honour. Docker's swarm takes any label. */
export function volumeLabelsError(
  reader: Reader,
  spec: ServiceSpec,
  before: ServiceSpec | undefined,
): ApiError | undefined {
  if (imitatesSwarm(reader)) return undefined
  const error = volumeLabelError(spec, before)
  if (error !== undefined) return rpcError("InvalidArgument", error)
  const unable = asksForHomes(spec, before) ? homesError(reader, "all nodes") : undefined
  return unable && apiError(unable.status, `label ${volumeLabel}: ${unable.message}`)
}

/** Says where a policy does not apply to a service. */
export function volumeWarnings(reader: Reader, service: Service): ReadonlyArray<string> | null {
  const warnings = imitatesSwarm(reader) ? [] : [...unboundMounts(service.Spec), ...keptApart(reader, service)]
  return warnings.length === 0 ? null : warnings
}

function unboundMounts(spec: ServiceSpec): ReadonlyArray<string> {
  if (!asksForHomes(spec)) return []
  const claims = claimsOfSpec(spec)
  const volumes = (spec.TaskTemplate.ContainerSpec?.Mounts ?? []).filter(({ Type }) => Type === "volume")
  if (volumes.length === 0) return [`${volumeLabel} has no effect on ${spec.Name}: it mounts no volume`]
  const reason = modeOf(spec).startsWith("global")
    ? "the service is global"
    : "only a named local volume without options has a home, and only if one replica or slot uses it"
  return volumes
    .filter((mount) => (labelledPolicy(spec.Labels, mount.Target ?? "") ?? "per-node") !== "per-node")
    .filter((mount) => !claims.some((claim) => claim.mount === mount))
    .map(({ Target }) => `${volumeLabel} has no effect on the volume at ${Target} of ${spec.Name}: ${reason}`)
}

function keptApart(reader: Reader, { ID, Spec }: Service): ReadonlyArray<string> {
  return claimsOfSpec(Spec).flatMap(({ name, slot: Slot }) => {
    const record = reader.get("volumes", name)
    if (record === undefined) return []
    // A new service becomes a user only with its first task.
    const isKnown = record.Users.some(({ Service }) => Service === Spec.Name)
    const Users = isKnown ? record.Users : [...record.Users, { Service: Spec.Name, Slot }]
    if (!bindingOf(reader, { ...record, Users }).apart.some(({ service }) => service.ID === ID)) return []
    const home = hostOf(reader, record.Home)
    return [`${Spec.Name} gets its own copy of volume ${name}: its constraints exclude ${home}, which has the data`]
  })
}
