import type { Checker } from "../observation.ts"
import { CommittedIsDurable, DurableBeforeSent, Monotonic } from "./durability.ts"
import { ChangeAfterCommit, ConfigurationOfTheLog, RemovedStaysRemoved, SnapshotConfiguration } from "./membership.ts"
import {
  ElectionSafety,
  LeaderAppendOnly,
  LeaderCompleteness,
  LogMatching,
  ReadsAreLinearizable,
  StateHash,
  StateMachineSafety,
} from "./safety.ts"

/** New instances of the default checkers, for one run. `ruleCheckers` has further ones. */
export const allCheckers = (): ReadonlyArray<Checker> => [
  new ElectionSafety(),
  new LeaderAppendOnly(),
  new LogMatching(),
  new LeaderCompleteness(),
  new StateMachineSafety(),
  new StateHash(),
  new CommittedIsDurable(),
  new DurableBeforeSent(),
  new Monotonic(),
  new ReadsAreLinearizable(),
  new RemovedStaysRemoved(),
  new ConfigurationOfTheLog(),
  new ChangeAfterCommit(),
  new SnapshotConfiguration(),
]
