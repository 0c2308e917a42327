import * as api from "../../client/api/index.ts"
import type { Endpoint } from "../../client/connection/context.ts"
import { httpEngine } from "../../client/connection/http.ts"
import { relayOf } from "../../client/container-nodes/relay-client.ts"
import type { Engine } from "../../client/engine-client.ts"
import { CliError, ConnectionError } from "../../client/errors.ts"
import { failoverEngine } from "../../client/managers/failover.ts"
import { Managers } from "../../client/managers/managers.ts"
import { LastLines } from "../../client/problems/last-lines.ts"
import { messageOf } from "../../core/thrown.ts"
import { quorumOf } from "../../nodes/protocol/quorum.ts"
import type { ClusterStatus } from "../../nodes/protocol/status.ts"
import { adviseOn } from "../up/advice.ts"
import { fetchStatus, userAgent } from "./fetch.ts"

/** A screen's connection to a cluster. */
export interface Connection {
  readonly managers: Managers
  readonly engine: Engine
  status(): Promise<ClusterStatus>
}

export function connectScreen({
  host,
  others = [],
  tls,
}: Pick<Endpoint, "host" | "others"> & Partial<Endpoint>): Connection {
  const managers = new Managers({
    hosts: [host, ...others],
    connect: (to) => httpEngine(to, userAgent, tls, undefined, undefined, adviseOn),
  })
  const relay = relayOf(host)
  const engine = failoverEngine(managers, relay)
  const lastLines = new LastLines(engine)
  let hasAnswered = false
  const status = async (): Promise<ClusterStatus> => {
    try {
      const fetched = await fetchStatus(engine, managers.host, true)
      const latest = relay ? { ...fetched, containers: await api.getOutages(relay) } : fetched
      hasAnswered = true
      managers.observe(latest)
      // A simulation reads the logs itself.
      if (latest.simulation && latest.problems) return latest
      return { ...latest, problems: await lastLines.addTo(latest.problems, quorumOf(latest).problem === undefined) }
    } catch (error) {
      // Once a manager has answered, the error's advice to start a cluster would be wrong, so it is left out.
      if (!hasAnswered) throw error
      const [line = ""] = (error instanceof ConnectionError ? error.fact : messageOf(error)).split("\n")
      throw new CliError(line)
    }
  }
  return { managers, engine, status }
}
