import * as Result from "effect/Result"
import type { Answer } from "../../../core/errors.ts"
import { fromRfc3339 } from "../../../core/instant.ts"
import { type Deploy, type HistoryRecord, isRoutine } from "../../../core/model/history.ts"
import { revisionId } from "../../../core/model/revision.ts"
import type { Service, ServiceSpec } from "../../../core/model/service.ts"
import type { Reader } from "../../../core/store/reader.ts"
import { presentDeploy, revisionsOf } from "../../../scheduler/orchestrator/revisions.ts"
import type { History, ShownEvent } from "../../protocol/history.ts"
import { resolve } from "../controlapi/resolve.ts"
import { shownChanges } from "./changes.ts"
import { byNumber, foldRepeats, type Run, recordsOfService, showRun } from "./records.ts"
import { decisionsAbout } from "./volume-events.ts"

export interface HistoryQuery {
  readonly service?: string
  /** Milliseconds since 1970. */
  readonly since?: number
  readonly limit?: number
}

const defaultLimit = 100

/**
 * The number of deploys whose changes are computed for one request, the latest first. It is limited because specs can
 * be large.
 */
const diffs_max = 100

/** GET /drydock/history. The individual steps of rolling updates are left out: their deploy stands for them. */
export function listHistory(reader: Reader, query: HistoryQuery): Answer<History> {
  if (query.service === undefined) return Result.succeed(historyOf(reader, notableRecords(reader), query))
  const records = eventsOfService(reader, query.service)
  const found = resolve(reader, "services", query.service)
  if (Result.isFailure(found))
    return records.length === 0 ? Result.fail(found.failure) : Result.succeed(historyOf(reader, records, query))
  const service = found.success
  const Revisions = revisionsOf(reader, service.ID).map(({ Deploy }) => Deploy.Revision)
  return Result.succeed({ ...historyOf(reader, withKeptDeploys(reader, service), query), Revisions })
}

/** The latest events in words, the oldest first, from a manager's own store. For screens. */
export const recentEvents = (reader: Reader, limit: number): ReadonlyArray<ShownEvent> =>
  foldRepeats(notableRecords(reader))
    .slice(-limit)
    .map((run) => showRun(reader, run))

const eventsOfService = (reader: Reader, name: string): ReadonlyArray<HistoryRecord> =>
  [...recordsOfService(reader, name, ["deploys", "incidents"]), ...decisionsAbout(reader, name)].sort(byNumber)

const notableRecords = (reader: Reader): ReadonlyArray<HistoryRecord> =>
  [...reader.all("history")].filter(({ Event }) => Event.Kind !== "task" || !isRoutine(Event.Cause))

/**
 * A service's deploys, incidents and decisions about data. The deploy of each kept spec is always listed, even if the history has dropped it.
 */
function withKeptDeploys(reader: Reader, service: Service): ReadonlyArray<HistoryRecord> {
  const records = eventsOfService(reader, service.Spec.Name)
  const isListed = ({ Revision }: Deploy): boolean =>
    records.some(
      ({ Event }) => Event.Kind === "deploy" && Event.ServiceID === service.ID && Event.Deploy.Revision === Revision,
    )
  const kept = [...revisionsOf(reader, service.ID).map(({ Deploy }) => Deploy), presentDeploy(service)]
  const dropped = kept
    .filter((deploy) => !isListed(deploy))
    .map(
      (deploy): HistoryRecord => ({
        // The event numbers of dropped deploys are not known any more, so they get negative ones.
        ID: String(-deploy.Revision),
        Version: service.Version,
        CreatedAt: deploy.At,
        UpdatedAt: deploy.At,
        Event: { Kind: "deploy", ServiceID: service.ID, Service: service.Spec.Name, Deploy: deploy },
      }),
    )
  return [...dropped, ...records]
}

function historyOf(reader: Reader, records: ReadonlyArray<HistoryRecord>, query: HistoryQuery): History {
  const { since, limit = defaultLimit } = query
  const runs = foldRepeats(records.filter(({ CreatedAt }) => since === undefined || fromRfc3339(CreatedAt) >= since))
  const listed = runs.slice(-limit)
  const compared = new Set(listed.filter(({ last }) => last.Event.Kind === "deploy").slice(-diffs_max))
  return {
    Events: listed.map((run) => ({ ...showRun(reader, run), ...(compared.has(run) && changesOf(reader, run)) })),
    Omitted: runs.length - listed.length,
  }
}

function changesOf(reader: Reader, { last: { Event } }: Run): Pick<ShownEvent, "Changes"> {
  if (Event.Kind !== "deploy") return {}
  const before = specAt(reader, Event.ServiceID, Event.Deploy.Revision - 1)
  const after = specAt(reader, Event.ServiceID, Event.Deploy.Revision)
  return before && after ? { Changes: shownChanges(reader, before, after) } : {}
}

function specAt(reader: Reader, serviceId: string, revision: number): ServiceSpec | undefined {
  const service = reader.get("services", serviceId)
  if (service && presentDeploy(service).Revision === revision) return service.Spec
  return reader.get("revisions", revisionId(serviceId, revision))?.Spec
}
