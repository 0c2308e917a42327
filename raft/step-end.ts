import { advanceConfiguration } from "./confchange/propose-change.ts"
import { finishRecovery } from "./empty-member.ts"
import type { RaftOutput } from "./io.ts"
import type { Configuration } from "./quorum/configuration.ts"
import { announceSnapshot } from "./snapshot/compaction.ts"
import { roleOf, type State } from "./state.ts"

/** The role and the configuration that were last output for observers. */
export interface Reported {
  readonly role: Extract<RaftOutput, { type: "role" }>
  readonly configuration: Configuration
}

export const reportOf = (state: State): Reported => ({ role: roleOf(state), configuration: state.configuration })

/**
 * Ends a call by producing its outputs in this order: changes for observers, the save, committed entries, reads and
 * `snapshot-due`. Before that, it acts on a newly committed configuration.
 */
export function finishStep(state: State, reported: Reported): Reported {
  advanceConfiguration(state)
  finishRecovery(state)
  const now = report(state, reported)
  save(state)
  deliver(state)
  state.reads.flush(state)
  announceSnapshot(state)
  return now
}

function report(state: State, before: Reported): Reported {
  const { role, term, leader } = before.role
  const sameRole = state.role === role && state.term === term && state.leader === leader
  if (sameRole && state.configuration === before.configuration) return before
  const now = reportOf(state)
  if (!sameRole) {
    state.outbox.output(now.role)
    state.reads.abandon(state)
  }
  if (now.configuration !== before.configuration) {
    const index = state.log.configurations.latestIndex
    state.outbox.output({ type: "configuration", index, configuration: now.configuration.data() })
  }
  return now
}

function save(state: State): void {
  const { outbox, log, metrics } = state
  if (state.saveRetryAt !== undefined) outbox.discardUnsaved()
  else if (outbox.flush(log, state)) {
    metrics.saves++
    state.savePendingSince ??= state.now
    state.timedSave ??= { ticket: outbox.lastTicket, since: state.now }
    if (state.role === "leader" && log.lastIndex > log.durable) state.diskLag.appended(state.now, log.lastIndex)
  }
}

function deliver({ log, outbox }: State): void {
  const snapshot = log.takeSnapshotToRestore()
  if (snapshot !== undefined) outbox.output({ type: "restore", snapshot })
  const entries = log.takeCommitted()
  if (entries.length > 0) outbox.output({ type: "committed", entries })
}
