import type { TransferResult } from "./io.ts"
import type { Progress } from "./progress.ts"
import type { State } from "./state.ts"
import { type MemberId, none } from "./types.ts"

type Refusal = Extract<TransferResult, { accepted: false }>["error"]

/**
 * Starts a leadership transfer (dissertation, §3.10): the leader refuses new proposals, brings the transferee up to
 * date, then sends it TimeoutNow. It gives up after the longest election timeout, or after the time of four saves if
 * that is longer. During a transfer, `to` cancels it if it is this member, and redirects it if it is another voter.
 */
export function beginTransfer(state: State, to: MemberId | undefined): MemberId | { readonly error: Refusal } {
  const { transfer } = state
  if (transfer !== undefined && to === state.id) {
    state.transfer = undefined
    return to
  }
  const waits = transfer !== undefined && isRecentlyActive(state, state.progress.get(transfer.to))
  const chosen = to ?? (waits ? transfer.to : mostUpToDate(state))
  if (chosen === transfer?.to) return { error: "leadership is being transferred" }
  const progress = state.progress.get(chosen)
  if (chosen === state.id || progress === undefined || !state.configuration.isVoter(chosen))
    return { error: "no other voter" }
  // The transferee has to save the last entries and then its vote. If its disk is like this one, that takes time.
  const timeout_ms = Math.max(state.timing.election_ms_max, 4 * state.save_ms)
  state.transfer = { to: chosen, until: state.now + timeout_ms }
  state.metrics.transfers++
  sendTimeoutNow(state, chosen, progress)
  return chosen
}

/** The most up-to-date other voter, preferably a recently active one. */
export function mostUpToDate(state: State): MemberId | typeof none {
  let best: MemberId = none
  let found: Progress | undefined
  for (const [id, progress] of state.progress) {
    if (id === state.id || !state.configuration.voters.includes(id)) continue
    if (found !== undefined && !isBetter(state, progress, found)) continue
    best = id
    found = progress
  }
  return best
}

function isBetter(state: State, one: Progress, other: Progress): boolean {
  const heard = isRecentlyActive(state, one)
  if (heard !== isRecentlyActive(state, other)) return heard
  return one.match > other.match || (one.match === other.match && one.heardAt > other.heardAt)
}

/** Whether the follower has replied within the shortest election timeout. */
export const isRecentlyActive = ({ now, timing }: State, progress: Progress | undefined): boolean =>
  progress !== undefined && now - progress.heardAt < timing.election_ms_min

/** Asks the transferee to start an election, if it has the whole log. */
export function sendTimeoutNow(state: State, to: MemberId, progress: Progress): void {
  if (progress.match !== state.log.lastIndex) return
  state.outbox.send(to, { type: "timeout-now", term: state.term })
}
