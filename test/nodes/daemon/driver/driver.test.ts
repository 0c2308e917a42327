import fc from "fast-check"
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest"
import { StateMachineDriver } from "../../../../core/driver.ts"
import { Alarm } from "../../../../nodes/daemon/driver/alarm.ts"
import { GroupedSaves } from "../../../../nodes/daemon/driver/grouped-saves.ts"
import { type ClockEvent, HostClock } from "../../../../nodes/daemon/driver/host-clock.ts"
import { type DriverUnderTest, driverContract, type MakeDriver } from "../../../core/driver-contract.ts"

beforeEach(() => {
  vi.useFakeTimers()
})
afterEach(() => {
  vi.useRealTimers()
})

const live: MakeDriver = (machine): DriverUnderTest => {
  const carriedOut: Array<DriverUnderTest["carriedOut"][number]> = []
  const clock = new HostClock()
  const saves = new GroupedSaves<number>(async () => {})
  const alarm = new Alarm(clock.now, () => stepper.wake())
  const stepper: StateMachineDriver<Parameters<DriverUnderTest["input"]>[0], DriverUnderTest["carriedOut"][number]> =
    new StateMachineDriver(machine, {
      now: clock.now,
      setAlarm: alarm.set,
      execute: (output) => {
        carriedOut.push(output)
        if (output.type === "again") stepper.input({ type: "say", word: output.word })
        if (output.type === "save") {
          const { ticket } = output
          saves.save(
            ticket,
            () => stepper.input({ type: "saved", ticket }),
            () => {},
          )
        }
      },
    })
  return {
    carriedOut,
    input: (input) => stepper.input(input),
    advance: async (ms) => {
      await vi.advanceTimersByTimeAsync(ms)
    },
    crash: () => {
      stepper.stop()
      saves.stop()
    },
  }
}

driverContract("live", live)

describe("saves in one turn of the event loop", () => {
  it("go to the disk with one flush, in their order", async () => {
    const flushed: Array<ReadonlyArray<string>> = []
    const saves = new GroupedSaves<string>(async (group) => void flushed.push(group))
    const answers: Array<string> = []
    for (const name of ["a", "b", "c"]) {
      saves.save(
        name,
        () => answers.push(`${name} durable`),
        () => answers.push(`${name} failed`),
      )
    }
    expect(flushed).toEqual([])
    await vi.advanceTimersByTimeAsync(1)
    expect(flushed).toEqual([["a", "b", "c"]])
    expect(answers).toEqual(["a durable", "b durable", "c durable"])
  })

  it("fail together when the disk fails, and the next turn tries again", async () => {
    let full = true
    const saves = new GroupedSaves<string>(async () => {
      if (full) throw new Error("disk full")
    })
    const answers: Array<string> = []
    const save = (name: string) =>
      saves.save(
        name,
        () => answers.push(`${name} durable`),
        (error) => answers.push(`${name}: ${String(error)}`),
      )
    save("a")
    save("b")
    await vi.advanceTimersByTimeAsync(1)
    full = false
    save("c")
    await vi.advanceTimersByTimeAsync(1)
    expect(answers).toEqual(["a: Error: disk full", "b: Error: disk full", "c durable"])
  })

  it("wait for the flush in progress, and never reach the disk if that one fails", async () => {
    const flushed: Array<ReadonlyArray<string>> = []
    let fail = (_: Error) => {}
    const saves = new GroupedSaves<string>((group) => {
      flushed.push(group)
      return new Promise((_, reject) => {
        fail = reject
      })
    })
    const answers: Array<string> = []
    for (const name of ["a", "b"]) {
      saves.save(
        name,
        () => answers.push(`${name} durable`),
        () => answers.push(`${name} failed`),
      )
      await vi.advanceTimersByTimeAsync(5)
    }
    expect(answers).toEqual([])

    fail(new Error("EIO"))
    await vi.advanceTimersByTimeAsync(5)
    expect(answers).toEqual(["a failed", "b failed"])
    expect(flushed).toEqual([["a"]])
  })

  it("that are requested from a save's callback wait for the next flush", async () => {
    const flushed: Array<ReadonlyArray<string>> = []
    const saves = new GroupedSaves<string>(async (group) => void flushed.push(group))
    saves.save(
      "a",
      () =>
        saves.save(
          "b",
          () => {},
          () => {},
        ),
      () => {},
    )
    await vi.advanceTimersByTimeAsync(5)
    expect(flushed).toEqual([["a"], ["b"]])
  })
})

describe("a host's clock", () => {
  const watched = () => {
    const time = { wall: 1_000_000, monotonic: 0 }
    const clock = new HostClock(
      () => time.wall,
      () => time.monotonic,
    )
    const events: Array<ClockEvent> = []
    clock.watch((event) => events.push(event))
    const pass = (monotonic: number, wall: number) => {
      time.monotonic += monotonic
      time.wall += wall
      vi.advanceTimersByTime(1_000)
    }
    return { clock, events, pass }
  }

  it("starts at the wall clock's time, and reports nothing while both clocks agree", () => {
    const { clock, events, pass } = watched()
    pass(1_000, 1_003)
    expect([clock.now(), clock.wall()]).toEqual([1_001_000, 1_001_000])
    expect(events).toEqual([])
  })

  it.each([3_600_000, -3_600_000])("keeps its pace when the wall clock steps by %d ms, and reports the step", (ms) => {
    const { clock, events, pass } = watched()
    pass(1_000, 1_000 + ms)
    pass(1_000, 1_000)
    expect([clock.now(), clock.wall()]).toEqual([1_002_000, 1_002_000 + ms])
    expect(events).toEqual([{ type: "step", ms }])
  })

  it("knows of a pause as soon as it is read again, before any timer fires", () => {
    const time = { now: 0 }
    const read = () => time.now
    const clock = new HostClock(read, read)
    clock.watch(() => {})
    time.now = 40_000
    clock.now()
    expect(clock.state()).toEqual({ wallOffset: 0, paused_ms: 40_000 })
  })
})

describe("an alarm", () => {
  it("fires once, at the time that was set last, however often it is moved or cancelled", () => {
    const step = fc.record({
      in_ms: fc.option(fc.integer({ min: 1, max: 30 }), { nil: undefined }),
      wait_ms: fc.nat(30),
    })
    fc.assert(
      fc.property(fc.array(step), (steps) => {
        const [rang, expected]: [Array<number>, Array<number>] = [[], []]
        const alarm = new Alarm(Date.now, () => rang.push(Date.now()))
        for (const { in_ms, wait_ms } of steps) {
          alarm.set(in_ms && Date.now() + in_ms)
          if (in_ms && in_ms <= wait_ms) expected.push(Date.now() + in_ms)
          vi.advanceTimersByTime(wait_ms)
        }
        alarm.set(undefined)
        expect([rang, vi.getTimerCount()]).toEqual([expected, 0])
      }),
    )
  })

  it("beyond the maximum delay of a timer still fires on time", async () => {
    const clock = new HostClock()
    let rang = 0
    const alarm = new Alarm(clock.now, () => rang++)
    const weeks = 40 * 24 * 3_600_000
    alarm.set(clock.now() + weeks)
    await vi.advanceTimersByTimeAsync(weeks - 1_000)
    expect(rang).toBe(0)
    await vi.advanceTimersByTimeAsync(1_000)
    expect(rang).toBe(1)
  })
})
