import type { HostFolders } from "../../nodes/api/backend.ts"
import type { LocalEngine } from "../docker/api/local-engine.ts"
import { simulatedLocalEngine } from "../docker/api/simulated.ts"
import type { Host } from "../world/host.ts"
import type { ClusterRequests } from "./cluster-requests.ts"

/** The engine of a simulated host, behind that host's own API. */
export const localEngineOf = (requests: ClusterRequests, host: Host, hostFolders?: HostFolders): LocalEngine =>
  simulatedLocalEngine(
    host,
    (request) => requests.engineRequest(host, request),
    hostFolders,
    (act) => requests.defer(act),
  )
