import type { Millis } from "../../../core/instant.ts"
import { shortened, shownLine } from "../../../core/shown-text.ts"
import { type AnsweredCall, isAnswered, type WorkloadHistory } from "./history.ts"

/** The `kind` of a failure in which the clients could not test anything. */
export const workloadFailure = "workload"

/** Asks the caller to let time pass, for `span_ms` or until `isDone`. A stack waits synchronously, and an election does not. */
export interface Wait {
  readonly span_ms: Millis
  readonly isDone: () => boolean
}

/** The clients of a workload, on a stack or on the nodes of an election. */
export interface Clients {
  readonly history: WorkloadHistory
  readonly now: Millis
  /** Adds a new value. */
  add(): void
  /** Lists the values at every replica or node. The result tells whether all those calls have ended. */
  listEverywhere(): () => boolean
}

const error_max = 300

/** The sentence that ends a failure's message with the last error of a call. */
export const describeError = (error = "no answer came"): string =>
  `Its last error: ${shownLine(shortened(error, error_max))}`

/**
 * Reads in rounds until every answer has all acknowledged values, or the time is up, and leaves the last round in the
 * history. So a value that is only late, as in a queue or a cache, is not lost. Returns why there is nothing to judge.
 */
export function* readLast(
  clients: Clients,
  firstPause_ms: Millis,
  limit_ms: Millis,
): Generator<Wait, string | undefined> {
  const { history } = clients
  const end = clients.now + limit_ms
  const acknowledgedBefore = history.acknowledged.size

  // An empty history proves nothing, and neither does a read that began before the first acknowledgement.
  const hasEvidence = (): boolean => {
    const [oldest] = history.acknowledged.values()
    return oldest !== undefined && history.lastReads.every(({ call }) => call > oldest.end)
  }
  const areComplete = (reads: ReadonlyArray<AnsweredCall>): boolean =>
    reads.length > 0 && reads.every((read) => history.missingFrom(read).length === 0)

  for (let pause_ms = firstPause_ms; ; pause_ms *= 2) {
    const isLastRound = clients.now >= end
    const first = history.calls.length
    const answers = (): ReadonlyArray<AnsweredCall> => history.calls.slice(first).filter(isAnswered)
    const isDone = clients.listEverywhere()
    yield { span_ms: pause_ms, isDone }
    // The replica that lacks a value may be the slowest.
    if (!isDone() && areComplete(answers())) yield { span_ms: limit_ms, isDone }
    history.lastReads = answers()
    if ((areComplete(history.lastReads) && hasEvidence()) || isLastRound) break

    // A new Raft leader commits the entries of earlier terms only together with one of its own.
    if (history.acknowledged.size === acknowledgedBefore) clients.add()
    yield { span_ms: Math.max(0, Math.min(pause_ms, end - clients.now)), isDone: () => false }
  }

  if (!hasEvidence())
    return `no add was acknowledged, so the run has tested nothing. ${describeError(history.lastErrors.add)}`
  if (history.lastReads.length === 0)
    return `no list succeeded within ${limit_ms} ms after the recovery, so a lost write would go unnoticed. ${describeError(history.lastErrors.list)}`
  return undefined
}
