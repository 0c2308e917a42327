import type { VolumeOrder, VolumeReport } from "../../core/model/data/volume-orders.ts"
import { nodesOfVolume, type VolumeRecord } from "../../core/model/volume.ts"
import type { AppliedTo } from "../../core/store/change.ts"
import type { Reader } from "../../core/store/reader.ts"
import type { Transaction } from "../../core/store/transaction.ts"
import { bindingOf } from "./binding.ts"
import { claimsOfService } from "./claims.ts"
import { ordersFor } from "./orders.ts"
import { hostOf } from "./records.ts"
import { applyVolumeReport } from "./reports.ts"
import { userOf } from "./starts.ts"
import { finishSurvey } from "./survey.ts"
import { acceptsNode } from "./users.ts"

/** A volume that a planned change moves. `From` and `To` are host names. */
export interface PlannedMove {
  readonly Volume: string
  readonly From: string
  readonly To: string
  /** The services that need the volume and may not run on `To`. Their tasks wait, also those that start later. */
  readonly Stranded?: ReadonlyArray<string>
}

/** The move that a change of a record commits, if any. */
export function committedMove(reader: Reader, { id, before, after }: AppliedTo<"volumes">): PlannedMove | undefined {
  const move = after?.Move
  if (move?.State !== "installing" || before?.Move?.State === "installing") return undefined
  const Stranded = after ? strandedBy(reader, after) : []
  const hosts = { From: hostOf(reader, move.From), To: hostOf(reader, move.To) }
  return { Volume: id, ...hosts, ...(Stranded.length > 0 && { Stranded }) }
}

/** The names of the services that are bound to a volume, and whose constraints exclude its home. */
function strandedBy(reader: Reader, record: VolumeRecord): ReadonlyArray<string> {
  // A service that has never had a task is not among the record's users yet.
  const unrecorded = [...reader.all("services")].filter(
    (service) => !userOf(record, service) && claimsOfService(reader, service, 1).some(({ name }) => name === record.ID),
  )
  const Users = [...record.Users, ...unrecorded.map(({ Spec }) => ({ Service: Spec.Name }))]
  const home = reader.get("nodes", record.Home ?? "")
  return bindingOf(reader, { ...record, Users }).bound.flatMap(({ service }) =>
    acceptsNode(service, home) ? [] : service.Spec.Name,
  )
}

/** Answers a volume's orders in a dry run, as healthy nodes would that have exactly what the record says. */
export function answerOrders(tx: Transaction, name: string): void {
  const record = tx.get("volumes", name)
  if (record === undefined) return
  if (record.Query?.Of === "all") finishSurvey(tx, name, record.Query.ID, new Map())
  for (const nodeId of nodesOfVolume(record)) {
    if (tx.get("nodes", nodeId)?.Status.State !== "ready") continue
    for (const order of ordersFor(tx, record, nodeId)) {
      const state = answerTo(record, order)
      if (state) applyVolumeReport(tx, nodeId, { name, id: order.id, state, digest: "planned" })
    }
  }
}

function answerTo({ Missing, NewBy, Move }: VolumeRecord, order: VolumeOrder): VolumeReport["state"] | undefined {
  const isLast = Move?.State === "finishing"
  switch (order.type) {
    case "look":
      return (Missing ?? NewBy) ? "absent" : "plain"
    case "receive":
      return isLast ? "finished" : "receiving"
    case "send":
      return isLast ? "finished" : "converged"
    case "install":
    case "merge":
      return "installed"
    default:
      return undefined
  }
}
