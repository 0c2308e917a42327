import { type ApiError, apiError } from "../../core/errors.ts"
import { type Node, type NodeSpec, nodeName } from "../../core/model/node.ts"
import { hasSecondFormat, readsSecondFormat, secondFormat } from "../../core/store/cluster-format.ts"
import type { Reader } from "../../core/store/reader.ts"
import type { Transaction } from "../../core/store/transaction.ts"
import { releaseLabel } from "../transport/releases/dialect.ts"
import type { ControlRequest } from "./controlapi/request.ts"

/** The release that a node ran when it last registered. Unknown for simulated nodes, and under leaders before 0.3.0. */
export const releaseOf = (node: Node): string | undefined => node.Description.Engine.Labels?.[releaseLabel]

/** Present and future managers that may not be able to read format 2. */
function olderManagers(reader: Reader): ReadonlyArray<Node> {
  const managers = new Set([...reader.find("nodes", "group", "member"), ...reader.find("nodes", "role", "manager")])
  return [...managers].filter((node) => !readsSecondFormat(releaseOf(node)))
}

/** Gives an upgraded cluster format 2 as soon as all its managers can read that. */
export function raiseFormat(tx: Transaction): void {
  if (hasSecondFormat(tx) || olderManagers(tx).length > 0) return
  for (const cluster of [...tx.all("clusters")]) tx.update("clusters", { ...cluster, StoreFormat: secondFormat.format })
}

/** Requests that need format 2, each with what it is for. */
const features: Partial<Record<ControlRequest["op"], string>> = {
  why: "the history",
  history: "the history",
  "service.restore": "a rollback to a revision",
}

/** Refuses a request that needs format 2. The manager that takes it does this: an older leader would not know the request. */
export function formatError(reader: Reader, { op }: ControlRequest): ApiError | undefined {
  const feature = features[op]
  if (feature === undefined || hasSecondFormat(reader)) return undefined
  const older = olderManagers(reader).map(nodeName)
  if (older.length === 0) return apiError(503, `${feature} is not available yet: this manager is still catching up`)
  return apiError(503, `${feature} needs Drydock ${secondFormat.release} on all managers; upgrade ${older.join(", ")}`)
}

export function promotionError(reader: Reader, node: Node, spec: NodeSpec): ApiError | undefined {
  const release = releaseOf(node)
  const isPromotion = node.Spec.Role !== "manager" && spec.Role === "manager"
  if (!isPromotion || release === undefined || readsSecondFormat(release) || !hasSecondFormat(reader)) return undefined
  const needed = `managers of this swarm need ${secondFormat.release} or later`
  return apiError(400, `${nodeName(node)} runs Drydock ${release}, and ${needed}: upgrade it first`)
}
