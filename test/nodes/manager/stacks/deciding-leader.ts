import { earliest, type Instant } from "../../../../core/instant.ts"
import type { VolumeReport } from "../../../../core/model/data/volume-orders.ts"
import { Random } from "../../../../core/random.ts"
import type { Reader } from "../../../../core/store/reader.ts"
import type { Transaction } from "../../../../core/store/transaction.ts"
import { complete } from "../../../../core/work.ts"
import type { ControlContext } from "../../../../nodes/manager/controlapi/context.ts"
import { HistoryRecorder } from "../../../../nodes/manager/history/recorder.ts"
import { ReleaseSupervisor } from "../../../../nodes/manager/stacks/supervisor.ts"
import type { ControlPlane } from "../../../../scheduler/control-plane.ts"
import { applyFolderReport, folderOrders } from "../../../../scheduler/folders/orders.ts"
import { foldersOfTask } from "../../../../scheduler/folders/rules.ts"
import { claimsOfTask } from "../../../../scheduler/volumes/claims.ts"
import { applyVolumeReport } from "../../../../scheduler/volumes/reports.ts"
import { finishSurvey } from "../../../../scheduler/volumes/survey.ts"
import type { Leader } from "../../../scheduler/world.ts"

export const contextOf = (tx: Transaction, random: Random): ControlContext => ({
  tx,
  now: tx.wallTime,
  random,
  managers: { leader: "manager1", reachable: new Set(["manager1"]) },
})

/** How often nodes answer questions about their volumes. */
const answer_ms = 100

/** The parts of nodes/manager/leader.ts that decide, in its order, without Raft and sessions. */
export function decidingLeader(plane: ControlPlane, store: Reader): Leader {
  const releases = new ReleaseSupervisor()
  const history = new HistoryRecorder(store, "manager1", 1)
  const random = new Random(`leader after ${store.count("history")} events`)
  const disks = new Set<string>()
  let answerAt: Instant | undefined

  return {
    cycle(now, tx, write) {
      complete(releases.turn(contextOf(tx, random), now))
      write(tx)
      noteVolumes(tx, disks)
      answerQueries(tx, disks)
      complete(plane.turn(now, tx))
      complete(releases.observe(tx, now))
      complete(history.write(tx))
      const asksForFolders = tx.find("tasks", "state", "surveying").some(({ Folders }) => Folders?.IsOpen)
      answerAt = asksForFolders || [...tx.all("volumes")].some(({ Query }) => Query) ? now + answer_ms : undefined
    },
    pending: () => plane.pending(),
    nextWake: () => earliest(earliest(plane.nextWake(), releases.nextWake()), answerAt),
  }
}

/** A node has a volume, or files in a folder, once a container has mounted it there. Nothing removes volumes, and only a test copies one. */
function noteVolumes(tx: Transaction, disks: Set<string>): void {
  for (const { ID, LastMove } of tx.all("volumes")) if (LastMove?.Result === "moved") disks.add(`${LastMove.To} ${ID}`)
  for (const task of tx.all("tasks")) {
    if (!task.Status.ContainerStatus) continue
    for (const { name } of claimsOfTask(tx, task)) disks.add(`${task.NodeID} ${name}`)
    for (const { folder } of foldersOfTask(tx, task)) disks.add(`${task.NodeID} ${folder}`)
  }
}

function answerQueries(tx: Transaction, disks: ReadonlySet<string>): void {
  const ready = [...tx.all("nodes")].filter(({ Status }) => Status.State === "ready").map(({ ID }) => ID)
  for (const nodeId of ready)
    for (const { name, id } of folderOrders(tx, nodeId))
      applyFolderReport(tx, nodeId, {
        name,
        id,
        state: disks.has(`${nodeId} ${name}`) ? "plain" : "absent",
        facts: { Inode: nodeId, Storage: "local" },
      })
  for (const { ID: name, Query, Home = "" } of [...tx.all("volumes")]) {
    if (Query === undefined) continue
    const reportOf = (nodeId: string): VolumeReport => {
      const exists = disks.has(`${nodeId} ${name}`)
      return { name, id: Query.ID, state: exists ? "plain" : "absent", engine: nodeId }
    }
    if (Query.Of === "all") finishSurvey(tx, name, Query.ID, new Map(ready.map((id) => [id, reportOf(id)])))
    else if (ready.includes(Home)) applyVolumeReport(tx, Home, reportOf(Home))
  }
}
