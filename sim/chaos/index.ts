/** Chaos as a property: schedules of faults for fast-check, and checks of what must hold. See docs/getting-started/chaos.md. */
export type { Duration } from "../cluster/arguments.ts"
export type { Election } from "../cluster/journal.ts"
export type { RaftMemberView, RaftView } from "../cluster/observations.ts"
export { assertElection, type ElectionOptions, type ElectionResult } from "./election/assert.ts"
export type {
  ElectionCheck,
  ElectionNode,
  ElectionRun,
  ElectionSpec,
  ElectionWorkload,
  NodeStatus,
  NodeView,
} from "./election/spec.ts"
export type { ElectionFault, ElectionSchedule, ElectionStep } from "./election/steps.ts"
export type { FaultKind, ScheduleOptions } from "./property/arbitraries.ts"
export { assertProperty, assertSchedule, type PropertyOptions, type PropertyResult } from "./property/assert.ts"
export { always, type Check, type Condition, eventually, sometimes } from "./property/check.ts"
export {
  invariants,
  leaderWithin,
  linearizable,
  noLostWrites,
  noStaleReads,
  oneLeaderPerTerm,
} from "./property/checks.ts"
export { type ClusterScheduleOptions, clusterSchedules } from "./property/cluster-schedules.ts"
export type { Coverage } from "./property/coverage.ts"
export type { FastCheck, Searched } from "./property/fast-check.ts"
export { type RaftScheduleOptions, raftSchedules } from "./property/raft-schedules.ts"
export { noLostRequests, outageAtMost } from "./property/requests.ts"
export { type RunOf, type RunOptions, type RunResult, runSchedule } from "./property/run-schedule.ts"
export type {
  ClusterAction,
  ClusterSchedule,
  ClusterStep,
  RaftSchedule,
  Schedule,
  ShortRaftSchedule,
  WrittenSchedule,
} from "./property/schedule.ts"
export { ChaosError } from "./property/search.ts"
export { noSecondCopy } from "./property/second-copy.ts"
export type { StackWorkload, WorkloadRequest } from "./property/stack-clients.ts"
export type { ChaosRun, ClusterRun } from "./property/target.ts"
export type { Failure } from "./suite.ts"
export type { ListedValues, WriteOutcome } from "./workload/history.ts"
