/** Tests a machine of `defineMachine` under faults, in virtual time. See docs/guides/state-machines.md. */

export type { PropertyResult } from "../chaos/property/assert.ts"
export { always, type Check, eventually, sometimes } from "../chaos/property/check.ts"
export type { FastCheck, Searched } from "../chaos/property/fast-check.ts"
export { ChaosError } from "../chaos/property/search.ts"
export {
  assertMachine,
  assertMachineSchedule,
  type MachinePropertyOptions,
  type MachineRunResult,
  runMachine,
} from "./assert.ts"
export { type AppliedCommand, everyCommand, type MachineRun } from "./run.ts"
export {
  type MachineAction,
  type MachineFaultKind,
  type MachineSchedule,
  type MachineScheduleOptions,
  type MachineStep,
  type MemberFault,
  machineSchedules,
} from "./schedule.ts"
