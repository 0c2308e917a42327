import fc from "fast-check"
import { describe, expect, it } from "vitest"
import { real } from "../../../../sim/async/zone.ts"
import {
  always,
  assertElection,
  type ElectionSpec,
  type ElectionStep,
  eventually,
  oneLeaderPerTerm,
  sometimes,
} from "../../../../sim/chaos/index.ts"
import { fixedLeader, play } from "./support.ts"

describe("a node of an election", () => {
  it.each([
    ["freeze", [[210, 210]]],
    ["crash", [[50, 50]]],
    ["clock", [[50, -950]]],
  ] as const)("has timers and clocks that behave as real ones under the step %s", async (name, expected) => {
    const seen: Array<Array<number>> = []
    const spec = fixedLeader(({ id }) => {
      const bootedAt = Date.now()
      if (id === "n1") setTimeout(() => seen.push([performance.now(), Date.now() - bootedAt]), 50)
    })
    await play(spec, { do: name, host: "n1", at_ms: 10, for_ms: 200, ...(name === "clock" && { step_ms: -1_000 }) })
    expect(seen).toEqual(expected)
  })

  it("keeps only durable values across a crash", async () => {
    const found: Array<unknown> = []
    const spec = fixedLeader(({ id, disk }) => {
      if (id !== "n1") return
      found.push(disk.get("key"))
      disk.set("key", "durable")
      setTimeout(() => disk.set("key", "too late"), 50)
    })
    await play(spec, { do: "crash", host: "n1", at_ms: 50, for_ms: 0 })
    expect(found).toEqual([undefined, "durable"])
  })

  it.each([
    ["datagram", [150]],
    ["stream", [20, 21, 22, 150]],
  ] as const)("loses or stalls messages during a cut, with the transport %s", async (transport, expected) => {
    const received: Array<unknown> = []
    const spec = fixedLeader(({ id, send, onMessage }) => {
      onMessage((_, message) => received.push(message))
      if (id === "n1") for (const at of [20, 21, 22, 150]) setTimeout(() => send("n2", at), at)
    })
    await play({ ...spec, transport }, { do: "mute", host: "leader", at_ms: 10, for_ms: 100 })
    expect(received).toEqual(expected)
  })

  const fail = (): never => {
    throw new Error("boom")
  }
  it.each([
    ["start", fail],
    ["a timer", () => setTimeout(fail, 5)],
    ["a microtask", () => queueMicrotask(fail)],
    ["a promise", () => Promise.resolve().then(fail)],
  ])("fails the run with an error in %s", async (_, main) => {
    await expect(assertElection(fc, fixedLeader(main))).rejects.toThrow(
      /^error: n1 did not catch Error: boom.*0 steps/s,
    )
  })

  it("fails the run with a storm of messages", async () => {
    const spec = fixedLeader(({ send, onMessage }) => {
      onMessage((from) => [send(from, 1), send(from, 2)])
      send("n1", 0)
    })
    await expect(play(spec)).rejects.toThrow("event limit: more than 10000")
  })

  it("may not use a real timer", async () => {
    await expect(play(fixedLeader(() => real.setTimeout(() => {}, 1)))).rejects.toThrow(
      "a node set a timer on the wall",
    )
  })
})

describe("the checks of an election", () => {
  const crash: ElectionStep = { do: "crash", host: "n1", at_ms: 30, for_ms: 30 }

  it("include the user's own", async () => {
    const spec = fixedLeader()
    await expect(
      play({ ...spec, checks: [always("led", (run) => run.now < 1 || run.leaders.length > 0)] }, crash),
    ).rejects.toThrow(/^led: it does not hold.*n1 +#+x\n/s)
    await play({ ...spec, checks: [eventually("late", (run) => run.now >= 5_000, { within: "5s" })] }, crash)
    await expect(
      play({ ...spec, checks: [eventually("late", (run) => run.now >= 5_000, { within: "4s" })] }, crash),
    ).rejects.toThrow("within 4000 ms")
    const down: ElectionSpec = { ...spec, checks: [sometimes("down", (run) => run.nodes[0]?.state === "down")] }
    expect((await assertElection(fc, down)).reached.down).toBeGreaterThan(0)
    await expect(assertElection(fc, { ...down, faults: ["partition"] })).rejects.toThrow('runs reached "down"')
  })

  it("accept an overlap that is shorter than overlap_ms", async () => {
    const start: ElectionSpec["start"] =
      ({ id }) =>
      () => ({ leads: id === "n1" || performance.now() < 50 })
    await play({ timeout_ms: 100, checks: ["overlap"], overlap_ms: 51, start })
    await expect(play({ timeout_ms: 100, checks: ["overlap"], overlap_ms: 49, start })).rejects.toThrow(
      "n1 and n2 lead",
    )
  })

  it("do not pass if no node ever leads", async () => {
    const spec = { ...fixedLeader(), start: () => () => ({ leads: false }) }
    await expect(play(spec)).rejects.toThrow("recovery: no single leader")
    await expect(assertElection(fc, { ...spec, checks: ["term"] })).rejects.toThrow("no node ever led")
  })

  it("say so if a failure depends on state outside the nodes", async () => {
    let boots = 0
    await expect(
      assertElection(
        fc,
        fixedLeader(() => expect(++boots).not.toBe(1)),
      ),
    ).rejects.toThrow("did not repeat")
  })

  it.each<object>([
    { checks: ["terms"] },
    { checks: [] },
    { checks: ["term"] },
    { checks: [oneLeaderPerTerm()] },
    { timeout: 100 },
    { faults: ["drop"], transport: "stream" },
    { start: () => ({ leads: true }) },
    { start: () => () => true },
    fixedLeader(({ send }) => send("store", 1)),
  ])("refuse the mistake %j", async (mistake) => {
    await expect(assertElection(fc, { ...fixedLeader(), ...mistake })).rejects.toThrow(TypeError)
  })

  it.each<object>([{ do: "crush" }, { host: "n3" }, { for_ms: "1s" }, { do: "cut" }])(
    "refuse the step %j",
    async (mistake) => {
      await expect(play(fixedLeader(), { ...crash, ...mistake })).rejects.toThrow(TypeError)
    },
  )
})
