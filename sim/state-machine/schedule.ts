import type { Arbitrary } from "fast-check"
import { type AnyMachine, checkMachine, type MachineCall } from "../../raft/machine/definition.ts"
import {
  checkCount,
  checkOptions,
  type FastCheck,
  type FaultKind,
  seeds,
  timed,
} from "../chaos/property/arbitraries.ts"
import { shown } from "../cluster/arguments.ts"
import type { Fault } from "../raft/fault.ts"

const faultKinds = ["crash", "partition", "freeze", "link", "disk", "clock", "answer"] as const

/** As in `drydock/chaos`, without `transfer`. `answer`: a client's call takes effect, and its answer is lost. */
export type MachineFaultKind = Exclude<FaultKind, "transfer"> | "answer"

/** A fault of the members, their disks or the links between them. */
export type MemberFault = Extract<
  Fault,
  {
    type:
      | "crash"
      | "crash-leader"
      | "start"
      | "restart"
      | "restart-all"
      | "isolate"
      | "isolate-leader"
      | "cut"
      | "heal"
      | "pause"
      | "resume"
      | "link"
      | "disk"
      | "disk-full"
      | "clock"
  }
>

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
  const byKind = faultsByKind(fc, members)
  const drawn = kinds.flatMap((kind) => byKind[kind])
  const action = drawn.length === 0 ? call : fc.oneof({ arbitrary: call, weight: 3 }, fc.oneof(...drawn))
  return fc
    .record({ timed: timed<MachineAction<MachineCall<M>>>(fc, action, maxSteps), seed: seeds(fc) })
    .map(({ timed, seed }) => ({
      seed,
      members,
      steps: timed.map(({ action, wait_ms }) => ({ ...action, wait_ms })),
    }))
}

function faultsByKind(fc: FastCheck, members: number): Record<MachineFaultKind, ReadonlyArray<Arbitrary<MemberFault>>> {
  const member = fc.integer({ min: 1, max: members })
  const oneOf = <const Type extends string>(...types: [Type, ...Type[]]) => fc.constantFrom(...types)
  const isLink = ({ from, to }: { readonly from: number; readonly to: number }) => members === 1 || from !== to
  const links = fc.constantFrom(
    { latency_ms_min: 100, latency_ms_max: 700 },
    { loss: 0.3 },
    { duplication: 0.3, reorder: true },
  )
  const disks = fc.constantFrom({ fsync_ms_min: 100, fsync_ms_max: 400 }, { torn: 1, fsync_ms_max: 20 })
  return {
    crash: [
      fc.record({ type: oneOf("crash-leader", "restart-all") }),
      fc.record({ type: oneOf("restart", "crash"), member }),
      fc.record({ type: oneOf("start"), member }),
    ],
    partition: [
      fc.record({ type: oneOf("isolate-leader") }),
      fc.record({ type: oneOf("isolate"), member }),
      fc.record({ type: oneOf("cut"), from: member, to: member, oneWay: fc.boolean() }).filter(isLink),
      fc.record({ type: oneOf("heal") }),
    ],
    freeze: [fc.record({ type: oneOf("pause", "resume"), member })],
    link: [fc.record({ type: oneOf("link"), from: member, to: member, conditions: links }).filter(isLink)],
    disk: [
      fc.record({ type: oneOf("disk-full"), member, full: fc.boolean() }),
      fc.record({ type: oneOf("disk"), member, conditions: disks }),
    ],
    // The longest jump expires every session.
    clock: [
      fc.record({
        type: oneOf("clock"),
        member,
        rate: fc.constantFrom(1, 0.5, 2),
        jump_ms: fc.constantFrom(0, 2_000, 7_200_000),
      }),
    ],
    answer: [],
  }
}
