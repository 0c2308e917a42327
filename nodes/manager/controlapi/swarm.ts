import * as Result from "effect/Result"
import { type Answer, refuse } from "../../../core/errors.ts"
import type { Cluster } from "../../../core/model/cluster.ts"
import type { NodeDescription } from "../../../core/model/node.ts"
import type { ApiSwarm } from "../../../core/model/responses.ts"
import type { Reader } from "../../../core/store/reader.ts"
import type { ControlContext } from "./context.ts"
import { withShownVersion } from "./context.ts"
import { sortedById } from "./filters.ts"

/** GET /swarm. */
export function inspectSwarm(context: ControlContext): Answer<ApiSwarm> {
  const cluster = clusterOf(context.tx)
  if (cluster === undefined) return refuse(500, "swarm not found")
  const { JoinTokens = { Worker: "", Manager: "" } } = cluster
  return Result.succeed({ ...renderCluster(cluster), JoinTokens })
}

/** The Swarm section of GET /info on a manager. */
export interface SwarmInfo {
  readonly Nodes: number
  readonly Managers: number
  readonly Cluster: Omit<ApiSwarm, "JoinTokens"> | undefined
  readonly RemoteManagers: ReadonlyArray<{ readonly NodeID: string; readonly Addr: string }>
}

export function swarmInfo(context: ControlContext): Answer<SwarmInfo> {
  const { tx } = context
  const cluster = clusterOf(tx)
  const managers = sortedById(tx.find("nodes", "role", "manager"))
  return Result.succeed({
    Nodes: tx.count("nodes"),
    Managers: managers.length,
    Cluster: cluster && renderCluster(cluster),
    RemoteManagers: managers.flatMap(({ ID, ManagerStatus }) =>
      ManagerStatus ? [{ NodeID: ID, Addr: ManagerStatus.Addr }] : [],
    ),
  })
}

export function clusterOf(reader: Reader): Cluster | undefined {
  for (const cluster of reader.all("clusters")) return cluster
  return undefined
}

function renderCluster(cluster: Cluster): Omit<ApiSwarm, "JoinTokens"> {
  const { DefaultAddrPool } = cluster
  return {
    ID: cluster.ID,
    Version: withShownVersion(cluster).Version,
    CreatedAt: cluster.CreatedAt,
    UpdatedAt: cluster.UpdatedAt,
    Spec: cluster.Spec,
    TLSInfo: tlsInfo(cluster) ?? {},
    RootRotationInProgress: cluster.RootRotationInProgress,
    DefaultAddrPool: DefaultAddrPool.length === 0 ? null : DefaultAddrPool,
    SubnetSize: cluster.SubnetSize,
    DataPathPort: cluster.DataPathPort,
  }
}

/** The root certificate that nodes should trust. During a rotation, that is the new one. */
function tlsInfo({ RootCA, RootRotation }: Cluster): NodeDescription["TLSInfo"] {
  const root = RootRotation?.Root ?? RootCA
  return root && { TrustRoot: root.CACert, CertIssuerSubject: root.Subject, CertIssuerPublicKey: root.PublicKey }
}
