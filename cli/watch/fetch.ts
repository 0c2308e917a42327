import * as api from "../../client/api/index.ts"
import type { Engine } from "../../client/engine-client.ts"
import { CliError, ConnectionError, isNotFound } from "../../client/errors.ts"
import { isStatus } from "../../client/managers/status.ts"
import { drydockVersion } from "../../core/version.ts"
import type { ClusterStatus } from "../../nodes/protocol/status.ts"
import type { HistoryPosition, HistorySnapshot } from "./app/history.ts"

/** The user agent of the screen and the dashboard, under which they appear in the history. */
export const userAgent = `Drydock-Watch/${drydockVersion}`

/** How long to wait for a manager before assuming that it does not answer at all. */
export const timeout_ms = 5_000

/**
 * Reads the cluster's status from a manager. Rejects with CliError if it cannot be reached, does not answer, or is not
 * a Drydock manager. `inFull` adds Raft's recent messages, what each log entry did, and the nodes' resource usage.
 */
export async function fetchStatus(engine: Engine, host: string, inFull = false): Promise<ClusterStatus> {
  const notDrydock = `${host} answers, but not as a Drydock manager: it has no /drydock/status`
  const signal = AbortSignal.timeout(timeout_ms)
  try {
    const answer = await api.getUnknown(engine, "/drydock/status", {
      signal,
      ...(inFull && { query: { said: 1, usage: 1 } }),
    })
    if (!isStatus(answer)) throw new CliError(notDrydock)
    return answer
  } catch (error) {
    if (signal.aborted) throw new ConnectionError(`${host} does not answer`)
    throw isNotFound(error) ? new CliError(notDrydock) : error
  }
}

/**
 * Reads an earlier status of a simulation. Rejects with the manager's error if that moment is unknown or in the future.
 */
export async function fetchPast(engine: Engine, ask: HistoryPosition): Promise<HistorySnapshot> {
  const answer = await api.getUnknown(engine, "/drydock/sim/history", { query: { ...ask } })
  const status: Readonly<Record<string, unknown>> = typeof answer === "object" && answer !== null ? { ...answer } : {}
  const { Event, At, End, Status } = status
  const end: Readonly<Record<string, unknown>> = typeof End === "object" && End !== null ? { ...End } : {}
  if (typeof Event !== "number" || typeof At !== "number" || !isStatus(Status))
    throw new CliError("invalid response: no history")
  if (typeof end.Event !== "number" || typeof end.At !== "number") throw new CliError("invalid response: no history")
  return { event: Event, at: At, end: { event: end.Event, at: end.At }, status: Status }
}
