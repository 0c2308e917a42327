import type { Arbitrary } from "fast-check"
import { type AnyMachine, checkMachine, type MachineCall } from "../../raft/machine/definition.ts"
import { actionArbitraries, isOnOwnLink } from "../actions/arbitraries.ts"
import { flag, millis, optional, text } from "../actions/fields.ts"
import { type MemberFault, memberRows } from "../actions/members.ts"
import { type AnyRows, checkAction } from "../actions/row.ts"
import { checkCount, checkOptions, seeds, timed } from "../chaos/property/arbitraries.ts"
import type { FastCheck } from "../chaos/property/fast-check.ts"
import { listing } from "../chaos/property/schedule-arbitrary.ts"
import { shown } from "../cluster/arguments.ts"

const faultKinds = ["crash", "partition", "freeze", "link", "disk", "clock", "answer"] as const

/**
 * The kinds of faults. All but `answer` are also kinds of `drydock/chaos`. With `answer`, a client's call takes effect,
 * and its answer is lost.
 */
export type MachineFaultKind = (typeof faultKinds)[number]

export type { MemberFault }

/** A call of a client, or a fault. `losesAnswer`: the first result is lost on its way, so the client retries. */
export type MachineAction<Call> =
  | { readonly type: "call"; readonly client: string; readonly call: Call; readonly losesAnswer?: boolean }
  | MemberFault

/** An action, and the virtual time until the next one. */
export type MachineStep<Call> = MachineAction<Call> & { readonly wait_ms: number }

/** One run of a machine, as plain JSON. It determines everything that happens. `Call` is a `MachineCall`. */
export interface MachineSchedule<Call> {
  /** Decides latencies and election timeouts. */
  readonly seed: number
  /** The size of the group. */
  readonly members: number
  /** The calls and faults, in order. */
  readonly steps: ReadonlyArray<MachineStep<Call>>
}

/** Options of `machineSchedules`. */
export interface MachineScheduleOptions {
  /** The size of the group. Default: 3. */
  readonly members?: number
  /** The names of the clients. Default: ann, bob and cat. */
  readonly clients?: ReadonlyArray<string>
  /** The kinds of faults to draw. Default: all. */
  readonly faults?: ReadonlyArray<MachineFaultKind>
  /** The most calls and faults in one schedule. Default: 30. */
  readonly maxSteps?: number
}

/**
 * Schedules of concurrent calls and faults. `calls` returns the calls that one client can make.
 *
 * @example
 * machineSchedules(fc, lock, (me) => fc.constantFrom(["acquire", me], ["release", me], ["holder"]))
 */
export function machineSchedules<M extends AnyMachine>(
  fc: FastCheck,
  machine: M,
  calls: (client: string) => Arbitrary<MachineCall<NoInfer<M>>>,
  options: MachineScheduleOptions = {},
): Arbitrary<MachineSchedule<MachineCall<M>>> {
  const { faults = faultKinds, ...others } = options
  checkOptions(fc, "machineSchedules", others, ["members", "clients"])
  checkMachine("machineSchedules", machine)
  const { members = 3, clients = ["ann", "bob", "cat"], maxSteps = 30 } = options
  checkCount("members", members, 1, 9)
  if (!Array.isArray(clients) || clients.length === 0 || clients.some((name) => typeof name !== "string")) {
    throw new TypeError(`clients takes a list of names, such as ["ann", "bob"], not ${shown(clients)}`)
  }
  if (!Array.isArray(faults) || faults.some((kind) => !faultKinds.includes(kind))) {
    throw new TypeError(`faults takes a list of ${faultKinds.join(", ")}, not ${shown(faults)}`)
  }
  const kinds: ReadonlyArray<MachineFaultKind> = faults
  const losesAnswer = kinds.includes("answer") ? fc.constantFrom(false, false, false, false, true) : fc.constant(false)
  const callsBy = (client: string): Arbitrary<MachineAction<MachineCall<M>>> => {
    const call = typeof calls === "function" ? calls(client) : undefined
    if (typeof call?.generate !== "function") {
      throw new TypeError('calls must be a function that returns an arbitrary, such as () => fc.constant(["add", 1])')
    }
    return fc.record({ call, losesAnswer }).map((drawn) => ({ type: "call", client, ...drawn }))
  }
  const call = fc.oneof(...clients.map(callsBy))
  const member = fc.integer({ min: 1, max: members })
  const drawn = actionArbitraries<MemberFault>(fc, drawnRows, "type", kinds, { member }).map((fault) =>
    fault.filter((one) => members === 1 || !isOnOwnLink(one)),
  )
  const action = drawn.length === 0 ? call : fc.oneof({ arbitrary: call, weight: 3 }, fc.oneof(...drawn))
  const schedules = fc
    .record({ timed: timed<MachineAction<MachineCall<M>>>(fc, action, maxSteps), seed: seeds(fc) })
    .map(({ timed, seed }) => ({
      seed,
      members,
      steps: timed.map(({ action, wait_ms }) => ({ ...action, wait_ms })),
    }))
  return listing(fc, schedules, options.faults)
}

/** The rows that schedules draw from. The longest jump of a clock expires every session. */
const drawnRows: AnyRows = {
  ...memberRows,
  clock: { ...memberRows.clock, samples: { ...memberRows.clock.samples, jump_ms: [0, 2_000, 7_200_000] } },
}

/** Throws a TypeError that names the first wrong step. Calls are checked against the machine when they are made. */
export function checkSteps({ members, steps }: MachineSchedule<unknown>): void {
  const call = { fields: { client: text, call: { check: () => {} }, losesAnswer: optional(flag) } }
  const rows = { call, ...memberRows }
  for (const [i, step] of steps.entries())
    checkAction(rows, "type", step, `step ${i + 1}`, { members }, { wait_ms: millis })
}
