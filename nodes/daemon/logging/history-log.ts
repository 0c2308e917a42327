import { isRoutine } from "../../../core/model/history.ts"
import type { Applied } from "../../../core/store/change.ts"
import type { Reader } from "../../../core/store/reader.ts"
import { showRecord } from "../../manager/history/records.ts"
import { sentence } from "../../protocol/history.ts"
import type { Log } from "./log.ts"

/**
 * Logs the history records that a Raft entry writes, such as deploys and the causes of task changes. Only the leader
 * calls it. Records of nodes and elections are skipped, because those have log lines of their own.
 */
export function logHistory(log: Log, store: Reader, changes: ReadonlyArray<Applied>): void {
  for (const { table, after: record } of changes) {
    if (table !== "history" || record === undefined) continue
    const { Event } = record
    if (Event.Kind === "node" || Event.Kind === "election") continue
    const shown = showRecord(store, record)
    const fields = {
      what: sentence(shown),
      ...(Event.Kind === "task" && { task: (Event.Stopped ?? Event.Created)?.ID }),
    }
    if (shown.Level === "warning") log.warn("history", fields)
    else if (Event.Kind === "task" && isRoutine(Event.Cause)) log.debug("history", fields)
    else log.info("history", fields)
  }
}
