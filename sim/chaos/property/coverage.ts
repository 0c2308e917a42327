import type { ProtocolEvents } from "./protocol-events.ts"
import type { Target } from "./target.ts"

/** What the runs of a property reached, all together. */
export interface Coverage {
  /** Elections that were won. */
  readonly elections: number
  readonly snapshotsTaken: number
  /** Snapshots that a follower got from its leader. */
  readonly snapshotsInstalled: number
  readonly logTruncations: number
  readonly membershipChanges: number
  readonly acknowledgedWrites: number
  /** Runs that acknowledged a write both before and after a change of leader. */
  readonly runsWithWritesAcrossLeaders: number
  /** Lasting partitions during which the majority committed. */
  readonly partialPartitions: number
  /** For clusters only: steps that were not possible at their moment, or that the cluster refused. */
  readonly skippedSteps?: number
  /** For clusters with services only: runs in which the replicas were checked while hosts stayed down. */
  readonly failovers?: number
}

export function addCoverage(a: Coverage, b: Coverage): Coverage {
  const sum = { ...b }
  for (const name of Object.keys(a) as Array<keyof Coverage>) sum[name] = (a[name] ?? 0) + (b[name] ?? 0)
  return sum
}

/** Measures one run. */
export class CoverageMeter {
  partialPartitions = 0
  readonly #run: Pick<Target, "elections" | "acknowledgedWrites">
  #electionsSeen = 1
  /** The number of acknowledged writes at the first change of leader that followed a write. */
  #writesAtChange = 0

  constructor(run: Pick<Target, "elections" | "acknowledgedWrites">) {
    this.#run = run
  }

  afterEvent(): void {
    const { elections } = this.#run
    if (this.#writesAtChange > 0 || elections.length <= this.#electionsSeen) return
    this.#electionsSeen = elections.length
    if (elections.at(-1)?.leader !== elections.at(-2)?.leader) this.#writesAtChange = this.#run.acknowledgedWrites
  }

  read(events: ProtocolEvents): Coverage {
    const { elections, acknowledgedWrites } = this.#run
    return {
      elections: elections.length,
      snapshotsTaken: events.count("compacts"),
      snapshotsInstalled: events.count("installs"),
      logTruncations: events.count("truncates"),
      membershipChanges: events.count("reconfigures"),
      acknowledgedWrites,
      runsWithWritesAcrossLeaders: Number(this.#writesAtChange > 0 && acknowledgedWrites > this.#writesAtChange),
      partialPartitions: this.partialPartitions,
    }
  }
}
