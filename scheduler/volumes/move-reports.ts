import { asideName, isBehind, leadsTo } from "../../core/model/data/volume-mark.ts"
import type { VolumeReport } from "../../core/model/data/volume-orders.ts"
import type { VolumeMove, VolumeRecord } from "../../core/model/volume.ts"
import type { Transaction } from "../../core/store/transaction.ts"
import { changeMove, changeVolume, expectedCopy, hostOf } from "./records.ts"

/** Applies a report from the source or the target of a move to the volume's record. */
export function applyToMove(
  tx: Transaction,
  record: VolumeRecord,
  move: VolumeMove,
  nodeId: string,
  report: VolumeReport,
): void {
  const { state, progress, digest, error, isPermanent } = report
  const isSource = nodeId === move.From
  if (move.State === "waiting") return
  if (move.State === "installing" && isSource) {
    const expected = expectedCopy(record)
    const isOwn =
      report.mark === undefined ||
      expected === undefined ||
      (leadsTo(report.mark, expected.mark) && !isBehind(report.mark, expected.mark))
    changeMove(tx, record, { IsSourceIntact: (state === "plain" && isOwn) || undefined })
  } else if (state === "failed") {
    const ReportedError = `${hostOf(tx, nodeId)}: ${error}`
    if (!move.IsInstalled) changeMove(tx, record, { ReportedError, IsPermanent: isPermanent || move.IsPermanent })
  } else if (move.State === "installing") {
    if (state === "installed" && !move.IsInstalled) noteInstall(tx, record, move, report.isSetAside === true)
  } else if (state === "finished" && move.State === "finishing")
    changeMove(tx, record, isSource ? { SourceDigest: digest } : { TargetDigest: digest })
  else if (state === "receiving" && !isSource) changeMove(tx, record, { IsReceiving: true })
  else if ((state === "copying" || state === "converged") && isSource)
    changeMove(tx, record, {
      Progress: progress ?? move.Progress,
      ...(state === "converged" && { HasConverged: true }),
    })
}

/**
 * Records that the target has installed the copy. A volume that was set aside gets a record of its own, so that it is
 * listed until somebody removes it.
 */
function noteInstall(tx: Transaction, record: VolumeRecord, { ID, To }: VolumeMove, isSetAside: boolean): void {
  const Aside = isSetAside ? asideName(record.ID, ID) : undefined
  changeMove(tx, record, { IsInstalled: true, Aside, ReportedError: undefined, IsPermanent: undefined })
  if (Aside !== undefined) changeVolume(tx, Aside, { Home: To, Since: tx.timestamp, AsideOf: record.ID })
}
