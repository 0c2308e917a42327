/** A simulated swarm for tests and rehearsals: see docs/testing.md. */
export type { Node, Service, ServiceSpec, Task } from "../core/model/index.ts"
export type { Usage } from "../machine/engine/usage.ts"
export type { AnswerTo, ControlAnswers } from "../nodes/manager/controlapi/answers.ts"
export type { ControlRequest } from "../nodes/manager/controlapi/request.ts"
export type { Duration } from "./cluster/arguments.ts"
export {
  type ClusterOptions,
  ConvergenceError,
  type ConvergeOptions,
  type HostName,
  RequestError,
  type TaskView,
  TimeoutError,
  type WaitOptions,
} from "./cluster/cluster-view.ts"
export type { DiskOptions, LinkOptions } from "./cluster/fault-cluster.ts"
export type { Host } from "./cluster/host.ts"
export type { Input, NetworkFaults } from "./cluster/input.ts"
export type { Election } from "./cluster/journal.ts"
export type { LogLine, RaftMemberView, RaftView } from "./cluster/observations.ts"
export { StackError, type StackFile } from "./cluster/stack.ts"
export { TestCluster as Cluster } from "./cluster/test-cluster.ts"
export type { SavedRecording } from "./cluster/test-log.ts"
export { defaultStart, type World, type WorldOptions } from "./cluster/world.ts"
export { RequestRefused, StackRefused, TookTooLong } from "./deprecated.ts"
