import { type ApiError, apiError } from "../../core/errors.ts"
import { type Feature, features, releaseFor, releaseOf, supports } from "../../core/model/features.ts"
import { hasTriggers } from "../../core/model/labels/values/triggers.ts"
import { asksForHomes } from "../../core/model/labels/volume-labels.ts"
import { type Node, type NodeSpec, nodeName } from "../../core/model/node.ts"
import {
  keepsReleases,
  recordsHistory,
  recordsVolumes,
  storesCompressedLayers,
} from "../../core/store/cluster-format.ts"
import { policyOf } from "../../core/store/policy.ts"
import type { Reader } from "../../core/store/reader.ts"
import type { Transaction } from "../../core/store/transaction.ts"
import type { ControlRequest } from "./controlapi/request.ts"

export const hasRegistered = ({ Description }: Node): boolean => Description.Hostname !== ""

/**
 * The present and future managers. A manager whose join ended before it reached Raft or the dispatcher is left out,
 * because it reads no store.
 */
const managersOf = (reader: Reader): ReadonlyArray<Node> => [
  ...new Set([
    ...reader.find("nodes", "group", "member"),
    ...reader.find("nodes", "role", "manager").filter(hasRegistered),
  ]),
]

/**
 * The advice for managers that are too old. A member of Raft that has never registered may run any release, and there
 * may be no host to upgrade, so the advice is to remove it.
 */
function remedyFor(older: ReadonlyArray<Node>): string {
  const known = older.filter(hasRegistered).map(nodeName)
  const removals = older
    .filter((node) => !hasRegistered(node))
    .map(
      ({ ID }) =>
        `remove the manager that never finished joining: drydock node demote ${ID} && drydock node rm --force ${ID}`,
    )
  return [...(known.length > 0 ? [`upgrade ${known.join(", ")}`] : []), ...removals].join("; ")
}

/** The managers that may not be able to read the history. */
const olderManagers = (reader: Reader): ReadonlyArray<Node> =>
  managersOf(reader).filter((node) => !supports(node, "history"))

function newestFormatOf(node: Node): number {
  if (supports(node, "releases")) return features.releases.format
  return supports(node, "volumes") ? features.volumes.format : features.history.format
}

/**
 * Raises the store's format of an upgraded cluster to the newest that all its managers can read, but not beyond the one
 * for releases. See `allowCompressedLayers` for the next one.
 */
export function raiseFormat(tx: Transaction): void {
  if (keepsReleases(tx) || !policyOf(tx).recordsReleases || olderManagers(tx).length > 0) return
  const StoreFormat = Math.min(features.releases.format, ...managersOf(tx).map(newestFormatOf))
  for (const cluster of [...tx.all("clusters")])
    if ((cluster.StoreFormat ?? 1) < StoreFormat) tx.update("clusters", { ...cluster, StoreFormat })
}

/**
 * Why the cluster cannot keep homes of volumes yet. Managers record them, and every node has to report on its own
 * volumes.
 */
export function homesError(reader: Reader, needed: "managers" | "all nodes"): ApiError | undefined {
  if (!policyOf(reader).knowsVolumes) return apiError(501, "Docker's swarm does not know where volumes are")
  if (needed === "managers" && recordsVolumes(reader)) return undefined
  // A node that has never registered has not reported its features.
  const nodes = needed === "managers" ? managersOf(reader) : [...reader.all("nodes")]
  const older = nodes.filter((node) => !supports(node, "volumes") && hasRegistered(node)).map(nodeName)
  if (older.length > 0) return upgradeError("homes of volumes", older)
  if (recordsVolumes(reader)) return undefined
  const unknown = managersOf(reader).filter((node) => !hasRegistered(node))
  if (unknown.length > 0) return apiError(503, `homes of volumes are not available yet; ${remedyFor(unknown)}`)
  return apiError(503, "homes of volumes are not available yet: this manager is still catching up")
}

/**
 * The error if some node is too old for kept volumes. Such a node would start a service without the volumes that the
 * service keeps.
 */
export function keepError(reader: Reader): ApiError | undefined {
  const older = [...reader.all("nodes")].filter((node) => !supports(node, "keep") && hasRegistered(node))
  return older.length > 0 ? upgradeError("the volumes of compose projects", older.map(nodeName)) : undefined
}

/** The error if some manager is too old for jobs. As the leader, such a manager would start no run. */
export function jobsError(reader: Reader): ApiError | undefined {
  const older = managersOf(reader).filter((node) => hasRegistered(node) && !supports(node, "jobs"))
  return older.length > 0
    ? apiError(400, `jobs need ${releaseFor("jobs")} on all managers; ${remedyFor(older)}`)
    : undefined
}

/**
 * The error if some node is too old for compressed layers, which it would hand to its engine as plain archives. Any
 * node may get a task, even one that is down now.
 */
export function compressedLayersError(reader: Reader): ApiError | undefined {
  // A manager that has not registered may run any release. It counts only until the store's format is raised, because
  // after that an older manager gets no entries.
  const managers = storesCompressedLayers(reader) ? [] : managersOf(reader)
  const nodes = new Set([...managers, ...[...reader.all("nodes")].filter(hasRegistered)])
  const older = [...nodes].filter((node) => !supports(node, "compressed-layers"))
  return older.length > 0 ? upgradeError("compressed layers", older.map(nodeName)) : undefined
}

/**
 * Raises the store's format to allow compressed layers. This is not part of `raiseFormat`, so that a cluster without
 * such layers can still accept managers of earlier releases.
 */
export function allowCompressedLayers(tx: Transaction): void {
  if (storesCompressedLayers(tx)) return
  for (const cluster of [...tx.all("clusters")])
    tx.update("clusters", { ...cluster, StoreFormat: features["compressed-layers"].format })
}

/**
 * Whether the leader decides the outcomes of releases. This tests the feature "keep", which came in the same version.
 */
export function supervisesReleases(reader: Reader): boolean {
  const election = reader.find("history", "group", "election").at(-1)?.Event
  const leader = election?.Kind === "election" ? reader.get("nodes", election.NodeID) : undefined
  return (leader ? [leader] : managersOf(reader)).every((node) => supports(node, "keep"))
}

function upgradeError(what: string, older: ReadonlyArray<string>): ApiError {
  const names = older.length > 10 ? `${older.slice(0, 10).join(", ")} and ${older.length - 10} more` : older.join(", ")
  return apiError(501, `${what} need this release of Drydock on all nodes; upgrade or remove ${names}`)
}

/**
 * Whether a request needs homes of volumes. That includes a spec with the volume label, which an older leader would
 * store and then ignore.
 */
function needsHomes(reader: Reader, request: ControlRequest): boolean {
  if (request.op !== "service.create" && request.op !== "service.update") return request.op.startsWith("volume.")
  if (recordsVolumes(reader) || !policyOf(reader).knowsVolumes) return false
  return asksForHomes(request.spec, reader.find("services", "name", request.spec.Name)[0]?.Spec)
}

/** The requests that need the history, each with the words by which an error names the missing feature. */
const historyRequests: Partial<Record<ControlRequest["op"], string>> = {
  why: "the history",
  history: "the history",
  "service.restore": "a rollback to a revision",
}

/**
 * The error if the cluster keeps no releases or shipped images. Clients react to 501 by sending a deploy step by step.
 */
function releasesError(reader: Reader, { op }: ControlRequest): ApiError | undefined {
  if (keepsReleases(reader)) return undefined
  const what = op.startsWith("image.") ? "shipped images" : "releases"
  // The library and rehearsals deploy to a simulated Docker swarm in this way too. Nothing is recorded there.
  if (!policyOf(reader).recordsReleases)
    return op === "stack.deploy" ? undefined : apiError(501, `Docker's swarm keeps no ${what}`)
  const older = managersOf(reader).filter((node) => !supports(node, "releases"))
  if (older.length === 0) return apiError(503, `${what} are not available yet: this manager is still catching up`)
  return apiError(501, `${what} need ${releaseFor("releases")} on all managers; ${remedyFor(older)}`)
}

/**
 * Refuses a request that needs a newer format. The manager that receives the request does this, because an older leader
 * would not know it.
 */
export function formatError(reader: Reader, request: ControlRequest): ApiError | undefined {
  if (request.op.startsWith("stack.") || request.op.startsWith("image.")) return releasesError(reader, request)
  if (request.op.startsWith("pull.") && managersOf(reader).some((node) => !supports(node, "pull-ahead")))
    return apiError(501, `pulling ahead needs ${releaseFor("pull-ahead")} on all managers`)
  if (request.op === "job.control") return jobsError(reader)
  if (needsHomes(reader, request)) return homesError(reader, "managers")
  const feature = historyRequests[request.op]
  if (feature === undefined || recordsHistory(reader)) return undefined
  const older = olderManagers(reader)
  if (older.length === 0) return apiError(503, `${feature} is not available yet: this manager is still catching up`)
  return apiError(503, `${feature} needs ${releaseFor("history")} on all managers; ${remedyFor(older)}`)
}

export function promotionError(reader: Reader, node: Node, spec: NodeSpec): ApiError | undefined {
  const isPromotion = node.Spec.Role !== "manager" && spec.Role === "manager"
  return isPromotion ? newManagerError(reader, node) : undefined
}

const hasJobs = (reader: Reader): boolean => [...reader.all("services")].some(({ Spec }) => hasTriggers(Spec))

/**
 * Whether a joining manager has to report its release before it gets a vote. It does so when it registers. Only jobs
 * need this: a release that is too old for anything else cannot follow the log, and so never gets a vote.
 */
export const mustRegisterFirst = (reader: Reader, node: Node): boolean => !hasRegistered(node) && hasJobs(reader)

/**
 * Why a node's release is too old to become a manager. This does not apply to a node that is a manager already, which
 * may be downgraded.
 */
export function newManagerError(reader: Reader, node: Node): ApiError | undefined {
  const release = releaseOf(node)
  if (release === undefined || !recordsHistory(reader)) return undefined
  if (storesCompressedLayers(reader) && !supports(node, "compressed-layers"))
    return tooOldError(node, "compressed-layers")
  if (!supports(node, "jobs") && hasJobs(reader)) return tooOldError(node, "jobs")
  const lacksReleases = keepsReleases(reader) && !supports(node, "releases")
  if (supports(node, "history") && !lacksReleases) {
    const isEarlier = recordsVolumes(reader) && !supports(node, "volumes")
    const early = `${nodeName(node)} runs an early build of Drydock ${release}, which cannot read this swarm's store`
    return isEarlier ? apiError(400, `${early}: upgrade it first`) : undefined
  }
  return tooOldError(node, lacksReleases ? "releases" : "history")
}

function tooOldError(node: Node, feature: Feature): ApiError {
  const needed = `managers of this swarm need ${features[feature].since} or later`
  return apiError(400, `${nodeName(node)} runs Drydock ${releaseOf(node)}, and ${needed}: upgrade it first`)
}
