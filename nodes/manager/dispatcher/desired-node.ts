import { type Millis, nanosToMillis } from "../../../core/instant.ts"
import { type Cluster, defaultClusterSpec } from "../../../core/model/cluster.ts"
import { roleOf } from "../../../core/model/node.ts"
import type { Reader } from "../../../core/store/reader.ts"
import type { DesiredNode } from "../../protocol/dispatcher.ts"

/** The root certificate that is to sign all others, and whether a rotation to it is under way. */
type DesiredRoot = Pick<DesiredNode, "root" | "rotating">

/** The answer to a node's heartbeat: its desired role, and which root is to sign its certificate. */
export function desiredNodeOf(store: Reader, nodeId: string): DesiredNode {
  const node = store.get("nodes", nodeId)
  return { role: node === undefined ? "worker" : roleOf(node), ...rootOf(store) }
}

/** Whether two versions of the cluster require the same root certificate, and agree on whether it is being rotated. */
export function sameRoot(before: Cluster | undefined, after: Cluster | undefined): boolean {
  const a = desiredRoot(before)
  const b = desiredRoot(after)
  return a.root === b.root && a.rotating === b.rotating
}

/** The heartbeat period that the cluster's spec asks for. */
export function heartbeatPeriodOf(store: Reader): Millis {
  for (const cluster of store.all("clusters")) {
    const period = cluster.Spec.Dispatcher.HeartbeatPeriod
    if (period !== undefined && period > 0) return nanosToMillis(period)
  }
  return defaultPeriod
}

/** The heartbeat period of a cluster whose spec has none. */
export const defaultPeriod: Millis = nanosToMillis(defaultClusterSpec.Dispatcher.HeartbeatPeriod ?? 0)

function desiredRoot(cluster: Cluster | undefined): DesiredRoot {
  const { RootCA, RootRotation } = cluster ?? {}
  if (RootRotation !== undefined) return { root: RootRotation.Root.Digest, rotating: true }
  return RootCA === undefined ? {} : { root: RootCA.Digest }
}

function rootOf(store: Reader): DesiredRoot {
  for (const cluster of store.all("clusters")) return desiredRoot(cluster)
  return {}
}
