// The events for a user's decisions about data: `volume use` and `volume import`.

import * as Result from "effect/Result"
import { cleanPath } from "../../../core/go/path.ts"
import { runsThisRelease } from "../../../core/model/features.ts"
import type { Actor, HistoryRecord, VolumeEvent } from "../../../core/model/history.ts"
import { usesOf } from "../../../core/model/mounts.ts"
import type { VolumeRecord } from "../../../core/model/volume.ts"
import type { Applied, AppliedTo } from "../../../core/store/change.ts"
import type { Reader } from "../../../core/store/reader.ts"
import { hostOf } from "../../../scheduler/volumes/records.ts"
import type { ControlRequest } from "../controlapi/request.ts"
import { resolve } from "../controlapi/resolve.ts"

type Use = Extract<ControlRequest, { readonly op: "volume.use" }>

/** The decisions about the data of a service, the oldest first. */
export const decisionsAbout = (reader: Reader, service: string): ReadonlyArray<HistoryRecord> =>
  reader
    .find("history", "group", "volume")
    .filter(({ Event }) => Event.Kind === "volume" && Event.Services.includes(service))

/** The event of a `volume use` that has made these writes. One that begins an import gets its event when that ends. */
export function useEvents(reader: Reader, request: Use, steps: ReadonlyArray<Applied>): ReadonlyArray<VolumeEvent> {
  const node = Result.getOrUndefined(resolve(reader, "nodes", request.node))
  const writes = steps.flatMap((step) => (step.table === "volumes" && step.id === request.name ? step : []))
  if (node === undefined || steps.length === 0 || writes.at(-1)?.after?.Import) return []
  const Action = request.empty ? "emptied" : "chosen"
  return eventOf(reader, request.name, writes[0]?.before, { Action, NodeID: node.ID }, request.by)
}

/** The event of an import that one write to a volume has completed. */
export function importEvents(reader: Reader, { id, before, after }: AppliedTo<"volumes">): ReadonlyArray<VolumeEvent> {
  const { Import } = before ?? {}
  const outcome = after?.LastImport
  if (Import === undefined || outcome?.ID !== Import.ID || outcome.Error !== undefined) return []
  const what = {
    Action: Import.IsEmpty ? "emptied" : "imported",
    NodeID: Import.To,
    ...(outcome.SetAside && { SetAside: outcome.SetAside }),
  } as const
  return eventOf(reader, id, before && { ...before, Home: Import.From }, what, Import.By)
}

function eventOf(
  reader: Reader,
  Volume: string,
  before: VolumeRecord | undefined,
  what: Pick<VolumeEvent, "Action" | "NodeID" | "SetAside">,
  by: Actor | undefined,
): ReadonlyArray<VolumeEvent> {
  // A manager of the previous release could not describe this kind of event.
  if (!reader.find("nodes", "role", "manager").every(runsThisRelease)) return []
  const holders = [...(before?.Users.map(({ DataOn }) => DataOn) ?? []), before?.Home]
  const left = holders.find((nodeId) => nodeId !== undefined && nodeId !== what.NodeID)
  return [
    {
      Kind: "volume",
      Volume,
      Services: usersOf(reader, Volume),
      ...what,
      Node: hostOf(reader, what.NodeID),
      ...(left !== undefined && { LeftOn: hostOf(reader, left) }),
      ...(by && { By: by }),
    },
  ]
}

/** The names of the services that mount a volume or a host folder. */
function usersOf(reader: Reader, name: string): ReadonlyArray<string> {
  const record = reader.get("volumes", name)
  if (record) return [...new Set(record.Users.map(({ Service }) => Service))]
  return [...reader.all("services")].flatMap(({ Spec }) =>
    usesOf(Spec).some(({ folder }) => folder === cleanPath(name)) ? Spec.Name : [],
  )
}
