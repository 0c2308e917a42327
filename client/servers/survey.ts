// What is left of a cluster that may be lost. Each saved server is asked about itself, which needs no quorum.
import * as api from "../api/index.ts"
import { httpEngine } from "../connection/http.ts"
import { CliError } from "../errors.ts"
import { withTimeout } from "./cluster.ts"
import { apiAddress, type SavedServer } from "./metadata.ts"
import { userAgent } from "./server.ts"

export type Answer = { readonly server: SavedServer } & (
  | { readonly state: "manager"; readonly address: string; readonly nodeId: string; readonly hasQuorum: boolean }
  | { readonly state: "locked" | "worker" | "no node" }
  | { readonly state: "silent"; readonly reason: string }
)

export const surveyServers = (servers: ReadonlyArray<SavedServer>): Promise<ReadonlyArray<Answer>> =>
  Promise.all(servers.map(ask))

async function ask(server: SavedServer): Promise<Answer> {
  try {
    const { Swarm } = await api.getInfo(httpEngine(apiAddress(server), userAgent), withTimeout())
    const { LocalNodeState, ControlAvailable, NodeAddr = "", NodeID = "", Cluster } = Swarm ?? {}
    if (LocalNodeState === "locked") return { server, state: "locked" }
    if (!ControlAvailable) return { server, state: LocalNodeState === "inactive" ? "no node" : "worker" }
    return { server, state: "manager", address: NodeAddr, nodeId: NodeID, hasQuorum: Cluster !== undefined }
  } catch (error) {
    if (!(error instanceof CliError)) throw error
    return { server, state: "silent", reason: error.message }
  }
}

/** Whether an answer is from a manager. Only a manager can be locked. */
export const isFromManager = ({ state }: Answer): boolean => state === "manager" || state === "locked"

/**
 * Whether an answer is from a manager that is still the saved node. A locked one does not report its ID, so it counts.
 */
export const isFromOwnManager = (answer: Answer): boolean =>
  answer.state === "manager" ? answer.nodeId === answer.server.nodeId : answer.state === "locked"
