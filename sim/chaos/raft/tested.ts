import type { Statistics } from "./statistics.ts"

/** The properties that a run could have broken. A run without a step counts for none. */
export function testedProperties(run: Statistics): ReadonlyArray<string> {
  if (run.faults === 0) return []
  const hasEntries = run.entries > 0
  const hasNewLeader = run.elections > 1
  const hasChange = run.configurations > 0 && run.kinds.includes("change")

  const isTested = {
    "election safety": hasNewLeader,
    "leader append-only": hasEntries,
    "log matching": hasEntries,
    "leader completeness": hasEntries && hasNewLeader,
    "state-machine safety": hasEntries,
    "state hash": hasEntries,
    "committed is durable": hasEntries,
    "durable before told": hasEntries,
    monotonic: hasEntries,
    "reads are linearizable": run.hasRead,
    "removed stays removed": run.hasRemoval,
    "configuration of the log": hasChange,
    "change after a commit": hasChange,
    "snapshot's configuration": hasChange && run.snapshots > 0,
    liveness: true,
    linearizability: run.operations > run.unknown && run.undecided === 0,
  }
  return Object.entries(isTested).flatMap(([name, tested]) => (tested ? name : []))
}
