import fc from "fast-check"
import { describe, expect, it } from "vitest"
import { type AnyMachine, defineMachine, type MachineCall } from "../../../raft/index.ts"
import { Driver, type Respond } from "../../../raft/machine/driver.ts"
import { decodeJson, encodeJson } from "../../../raft/machine/json.ts"
import type { Call } from "../../../raft/machine/perform.ts"
import { type Applied, Replica } from "../../../raft/machine/replica.ts"
import { leaderWithin, noLostWrites, oneLeaderPerTerm } from "../../../sim/chaos/index.ts"
import { searchSchedules } from "../../../sim/chaos/property/assert.ts"
import { runWithDriver } from "../../../sim/state-machine/assert.ts"
import type { GroupOptions } from "../../../sim/state-machine/group.ts"
import { CallHistory } from "../../../sim/state-machine/history.ts"
import {
  always,
  assertMachine,
  ChaosError,
  everyCommand,
  type MachineSchedule,
  machineSchedules,
  runMachine,
  sometimes,
} from "../../../sim/state-machine/index.ts"
import { counter } from "../../raft/machine/counter.ts"

const calls = () => fc.constantFrom(["add", 1], ["add", 2], ["count"], ["count"], ["reset"], ["refuse"])
const schedules = machineSchedules(fc, counter, calls)

function caught(act: () => unknown): ChaosError<MachineSchedule<MachineCall<typeof counter>>> {
  try {
    act()
  } catch (error) {
    if (error instanceof ChaosError) return error
    throw error
  }
  throw new Error("the property passed")
}

describe("a correct machine", () => {
  it("passes under all faults, in runs that reach elections and unknown outcomes", () => {
    assertMachine(
      fc,
      counter,
      schedules,
      [
        oneLeaderPerTerm(),
        leaderWithin("10s"),
        always("the count is not negative", ({ state }) => state >= 0),
        sometimes("an outcome is unknown", (run) => run.unknownOutcomes > 0),
        sometimes("a second term", (run) => run.raft().elections.length > 1),
      ],
      { numRuns: 150 },
    )
  })

  it.each([1, 5])("passes in a group of %i", (members) => {
    assertMachine(fc, counter, machineSchedules(fc, counter, calls, { members }), [], { numRuns: 30 })
  })

  it("runs a schedule in the same way after it went through JSON", () => {
    for (const schedule of fc.sample(schedules, { numRuns: 5 })) {
      expect(runMachine(counter, JSON.parse(JSON.stringify(schedule))).steps).toEqual(
        runMachine(counter, schedule).steps,
      )
    }
  })
})

class StaleReads extends Driver {
  protected override read(call: Call, respond: Respond): void {
    respond({ type: "result", result: this.replica.query(call) })
  }
}

class AppliesTwice extends Replica {
  override apply(index: number, data: Uint8Array): Applied {
    for (const [name, session] of this.sessions) this.sessions.set(name, { ...session, number: 0 })
    return super.apply(index, data)
  }
}

class SnapshotWithoutSessions extends Replica {
  override snapshot(): Uint8Array {
    return encodeJson({ ...(decodeJson(super.snapshot()) as object), sessions: [] })
  }
}

describe("a bug that is planted in the driver", () => {
  const impossible = /^linearizability: no order of the calls explains all results\n.*<- impossible.*\nshrunk to/s
  it.each<[string, GroupOptions["createDriver"], RegExp]>([
    ["stale reads", (...parts) => new StaleReads(...parts), impossible],
    [
      "a retry that is applied twice",
      (machine, ...rest) => new Driver(machine, ...rest, new AppliesTwice(machine)),
      impossible,
    ],
    [
      "a snapshot without sessions",
      (machine, ...rest) => new Driver(machine, ...rest, new SnapshotWithoutSessions(machine)),
      /^(the members disagree|linearizability): /,
    ],
  ])("is found and shrunk to at most six steps: %s", (_, createDriver, message) => {
    const error = caught(() =>
      searchSchedules(fc, schedules, [], { numRuns: 500 }, (one) => runWithDriver(counter, one, [], createDriver)),
    )
    expect(error.message).toMatch(message)
    expect(error.schedule?.steps.length).toBeLessThanOrEqual(6)
  })
})

describe("a bug in a machine", () => {
  let outside = 0
  it.each<[string, (state: { list: Array<number> }) => unknown, RegExp]>([
    ["a Set in the state", () => [{ list: new Set() }, 0], /^a wrong machine: after go, the state.list is a Set/],
    ["NaN in the state", () => [{ list: [Number.NaN] }, 0], /the state.list\[0\] is NaN/],
    ["a Date as the result", (state) => [state, new Date(0)], /the result is a Date/],
    ["a push", (state) => [state, state.list.push(1)], /go must not change the state in place/],
    ["an assignment", (state) => [Object.assign(state, { list: [] }), 0], /go must not change the state in place/],
    ["no result", (state) => state, /go must return \[state, result\]/],
    ["a variable outside the state", () => [{ list: [outside++] }, 0], /^the members disagree: after entry \d/],
  ])("is named: %s", (_, go, message) => {
    const machine = { initial: { list: [] }, commands: { go }, queries: {} } as AnyMachine
    const once = machineSchedules(fc, machine, () => fc.constant(["go"]) as never, { maxSteps: 4 })
    expect(caught(() => assertMachine(fc, machine, once, [], { seed: 1 })).message).toMatch(message)
  })

  it("fails the user's invariant with a schedule that fails again", () => {
    const checks = [everyCommand<typeof counter>("the count never falls", ({ before, after }) => after >= before)]
    const { message, schedule } = caught(() => assertMachine(fc, counter, schedules, checks, { seed: 1 }))
    expect(message).toMatch(/^the count never falls: it does not hold for reset\(\).*shrunk to 2 steps.*calls add/s)
    expect(schedule && runMachine(counter, schedule, checks).failure?.kind).toBe("the count never falls")
  })

  it("fails a property that never reaches the case that it names", () => {
    const never = sometimes("a million", (run) => run.acknowledgedWrites > 1e6)
    expect(() => assertMachine(fc, counter, schedules, [never], { numRuns: 2 })).toThrow(
      'none of 2 runs reached "a million"',
    )
  })

  it("is undecided, and not a pass, if too many calls overlap", () => {
    const history = new CallHistory(counter)
    for (let power = 0; power < 17; power++) history.begin("ann", ["add", 2 ** power])
    history.begin("bob", ["count"])({ type: "result", result: { ok: true, value: -1 } })
    expect(history.check()).toEqual({ undecided: 1 })
  })
})

it.each<[() => unknown, string]>([
  [() => defineMachine({ initial: new Map(), commands: {}, queries: {} }), "initial is a Map, which JSON cannot hold"],
  [() => defineMachine({ ...counter, queries: { add: () => 0 } }), "add is both a command and a query"],
  [() => defineMachine({ ...counter, queries: { late: async () => 0 } }), "late must not be async"],
  [() => machineSchedules(fc, counter, calls, { member: 3 } as never), "did you mean members?"],
  [() => machineSchedules(fc, counter, calls, { faults: ["fire" as never] }), "faults takes a list of crash"],
  [() => machineSchedules(fc, counter, (() => ["add", 1]) as never), "returns an arbitrary"],
  [() => assertMachine(fc, counter, schedules, [noLostWrites()]), "is not a check for machines"],
  [
    () =>
      assertMachine(
        fc,
        counter,
        machineSchedules(fc, counter, () => fc.constant(["sub", 1]) as never),
      ),
    "starts with one of add",
  ],
])("refuses a wrong argument in a sentence (%#)", (act, message) => {
  expect(act).toThrow(message)
})
