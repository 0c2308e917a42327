import type { AnyMachine, CommandCall } from "../../raft/machine/definition.ts"
import { type Check, checkArguments, holds } from "../chaos/property/check.ts"
import type { ChaosRun } from "../chaos/property/target.ts"
import { describeCall, describeResult } from "./history.ts"

/** A command that the group applied. A retry that was answered from its session is not one. */
export interface AppliedCommand<M extends AnyMachine> {
  /** The command's name, then its arguments. */
  readonly call: CommandCall<M>
  /** The state before the command. */
  readonly before: M["initial"]
  /** The state after the command. */
  readonly after: M["initial"]
  /** What the command returned; undefined if it threw. */
  readonly result: unknown
  /** The message of the error that the command threw. */
  readonly error: string | undefined
}

/** What a check can read of a machine's run. */
export interface MachineRun<M extends AnyMachine> extends ChaosRun {
  /** The newest state that any member has reached. */
  readonly state: M["initial"]
  /** The commands so far, in the order of the log. */
  readonly applied: ReadonlyArray<AppliedCommand<M>>
  /** The number of commands whose client gave up without knowing the outcome. */
  readonly unknownOutcomes: number
}

/**
 * The condition holds for every command. Unlike `always`, it also sees the states between commands that commit together.
 *
 * @example everyCommand("the count never falls", ({ before, after }) => after >= before)
 */
export function everyCommand<M extends AnyMachine>(
  name: string,
  condition: (command: AppliedCommand<M>) => boolean,
): Check<MachineRun<M>> {
  checkArguments(name, condition)
  return {
    name,
    watch(run) {
      let checked = 0
      const event = (): string | undefined => {
        const broken = run.applied.slice(checked).find((command) => !holds(name, condition, command))
        checked = run.applied.length
        return broken && describeBroken(broken)
      }
      return { event }
    },
  }
}

function describeBroken<M extends AnyMachine>({ call, before, after, result, error }: AppliedCommand<M>): string {
  const outcome = describeResult(error === undefined ? { ok: true, value: result } : { ok: false, message: error })
  return [
    `it does not hold for ${describeCall(call)} -> ${outcome}`,
    `  before: ${JSON.stringify(before)}`,
    `  after:  ${JSON.stringify(after)}`,
  ].join("\n")
}
