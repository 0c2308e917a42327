import type { ChangeError } from "../io.ts"
import { type Configuration, encodeConfiguration } from "../quorum/configuration.ts"
import { appendEntry } from "../replication.ts"
import { becomeFollower, stop } from "../roles.ts"
import type { State } from "../state.ts"
import { isRecentlyActive, mostUpToDate, sendTimeoutNow } from "../transfer.ts"
import { type Index, type MemberId, none } from "../types.ts"
import { type ConfigurationChange, changeConfiguration, leaveJoint } from "./changes.ts"

/** Leader: appends a membership change. Returns the index of its entry, or the reason to refuse it. */
export function proposeChange(state: State, changes: ReadonlyArray<ConfigurationChange>): Index | ChangeError {
  const { log, configuration } = state
  if (log.configurations.latestIndex > log.commit || configuration.joint) return "another change is under way"
  // A leader that has committed nothing yet may not know of a change that an earlier leader began.
  if (log.commit < state.termStart) return "nothing of this term is committed yet"
  for (const { type, id } of changes) {
    if (type === "add-voter" && configuration.learners.includes(id) && !hasCaughtUp(state, id)) return "not caught up"
  }
  const next = changeConfiguration(configuration, changes)
  return typeof next === "string" ? next : append(state, next)
}

/** At the end of each step: does what a committed configuration requires, such as leaving a joint one or promoting a learner. */
export function advanceConfiguration(state: State): void {
  const { configuration, log } = state
  if (state.settledConfiguration === configuration || log.configurations.latestIndex > log.commit) return
  if (configuration.removed.includes(state.id)) {
    if (state.role === "leader") handOverLeadership(state)
    stop(state)
  } else if (state.role !== "leader") {
    // Only a leader acts on a committed configuration, so there is nothing to do here.
  } else if (log.commit < state.termStart) {
    return
  } else if (configuration.joint) {
    append(state, leaveJoint(configuration))
    return
  } else if (!configuration.isVoter(state.id)) {
    handOverLeadership(state)
    becomeFollower(state, state.term, none)
  } else {
    notifyRemovedPeers(state)
    if (configuration.joining.length > 0) {
      promote(state)
      return
    }
  }
  state.settledConfiguration = configuration
}

/** Makes one learner that has caught up a voter. Promoting one at a time needs no joint configuration. */
function promote(state: State): void {
  const ready = state.configuration.joining.find((id) => hasCaughtUp(state, id))
  if (ready === undefined || state.transfer !== undefined) return
  const next = changeConfiguration(state.configuration, [{ type: "add-voter", id: ready }])
  if (typeof next !== "string") append(state, next)
}

/** Whether a learner lacks few entries and is active, so that the group would not wait for it. */
function hasCaughtUp(state: State, id: MemberId): boolean {
  const progress = state.progress.get(id)
  if (progress === undefined || progress.state !== "replicate") return false
  return isRecentlyActive(state, progress) && progress.match >= state.log.commit - state.limits.promotionLag_entries
}

function append(state: State, configuration: Configuration): Index {
  state.metrics.configurationChanges++
  return appendEntry(state, encodeConfiguration(configuration), "configuration")
}

/** A leader that is no longer a voter asks another one to take over at once (dissertation, §4.2.2). */
function handOverLeadership(state: State): void {
  notifyRemovedPeers(state)
  const next = mostUpToDate(state)
  const progress = state.progress.get(next)
  if (progress !== undefined) sendTimeoutNow(state, next, progress)
}

/**
 * Tells removed members of their removal, as they do not receive its entry. If this message is lost, a removed member
 * is told again when it next contacts another member.
 */
function notifyRemovedPeers(state: State): void {
  for (const id of state.removedPeers) {
    if (id !== state.id && state.configuration.removed.includes(id))
      state.outbox.send(id, { type: "removed", term: state.term })
  }
  state.removedPeers.clear()
}
