import fc from "fast-check"
import { describe, expect, it } from "vitest"
import { protocol as epochs } from "../../../../bench/elections/protocols/epochs.ts"
import { protocol as raftLog } from "../../../../bench/elections/protocols/raft-log.ts"
import { protocol as redisLock } from "../../../../bench/elections/protocols/redis-lock.ts"
import { raft } from "../../../../bench/elections/raft.ts"
import { overSend, overTcp, overUdp } from "../../../../bench/elections/transports.ts"
import { News } from "../../../../sim/chaos/election/news.ts"
import { runElection } from "../../../../sim/chaos/election/run.ts"
import { electionSchedules } from "../../../../sim/chaos/election/schedules.ts"
import { setupOf } from "../../../../sim/chaos/election/spec.ts"
import { checkElectionSchedule } from "../../../../sim/chaos/election/steps.ts"
import { assertElection, type ElectionSpec, type ElectionStep } from "../../../../sim/chaos/index.ts"
import { fixedLeader, play } from "./support.ts"

const transports = { send: overSend, UDP: overUdp, TCP: overTcp }

const withoutShrinking = {
  ...fc,
  check: ((property, parameters) => fc.check(property, { ...parameters, endOnFailure: true })) as typeof fc.check,
}

describe("the default faults", () => {
  it.each([
    ["does not save its vote", "backed both"],
    ["answers before it has saved", "backed both"],
    ["counts a pre-vote as a vote", "both won"],
    ["counts a vote of an earlier term", "sent its message before"],
  ] as const)("find a Raft with pre-vote that %s, and shrink the run", async (bug, clue) => {
    const election = (planted?: typeof bug) => ({ ...raft(overSend, planted), checks: ["term"] as const })

    const { message, schedule } = await assertElection(fc, election(bug), { seed: 1, numRuns: 300 }).catch((e) => e)

    expect(message).toMatch(/^term: /)
    expect(message).toContain(clue)
    expect(schedule.steps.length).toBeLessThan(20)
    await expect(assertElection(fc, election(bug), { schedule })).rejects.toThrow(message.split("\n")[0])
    await assertElection(fc, election(), { schedule })
  })

  it.each(["UDP", "TCP"] as const)("find an unsaved vote over %s", async (over) => {
    const election = { ...raft(transports[over], "does not save its vote"), checks: ["term"] as const }
    await expect(assertElection(withoutShrinking, election, { seed: 1, numRuns: 300 })).rejects.toThrow(/^term: /)
  })

  it.each(["send", "UDP", "TCP"] as const)("do not harm a correct Raft over %s", async (over) => {
    const { summary } = await assertElection(fc, raft(transports[over]), { seed: 1, numRuns: 15 })
    expect(summary).toMatch(/^Passed .* elections\.$/)
  })

  it("find a lock whose token is drawn before it is taken", async () => {
    const election = redisLock.election("draws its token before it has the lock")
    await expect(assertElection(withoutShrinking, election, { seed: 1, numRuns: 300 })).rejects.toThrow(/^fencing: /)
  })
})

describe("leaders that are deposed in a row", () => {
  it.each(raftLog.bugs)("show a Raft that %s", async (bug) => {
    const search = assertElection(withoutShrinking, raftLog.election(bug), { seed: 1, numRuns: 300 })
    await expect(search).rejects.toThrow(/^a committed entry is never lost/)
  })

  it("do not harm a correct Raft with a log", async () => {
    const { summary } = await assertElection(fc, raftLog.election(), { seed: 1, numRuns: 30 })
    expect(summary).toMatch(/^Passed /)
  })

  it("each stay away until the next is deposed, however many there are", async () => {
    const step = { at_ms: 0, do: "isolate", host: "elected", after_ms: 600, for_ms: 60_000, untilNext: true } as const
    const steps = [{ ...step, host: "leader" }, ...Array.from({ length: 7 }, () => step)]
    const schedule = { seed: 1, size: 3, latency_ms: 2, drift: 0, origin: "leader", steps } as const
    const { log, skipped } = await runElection(raftLog.election(), schedule)
    expect([skipped, log.filter((line) => /the isolate of n. ends/.test(line)).length]).toEqual([0, 7])
  })
})

describe("a planted bug that the search seldom or never finds", () => {
  const schedule = { size: 3, latency_ms: 1, drift: 0 }

  it("gives a term two leaders, if a voter forgets its vote when it steps down", async () => {
    const steps: Array<ElectionStep> = [
      { at_ms: 0, do: "duel", host: "n1", other: "n2", for_ms: 315 },
      { at_ms: 314, do: "cut", host: "n1", other: "n2", for_ms: 400 },
      { at_ms: 318, do: "hide", host: "n2", for_ms: 230 },
      { at_ms: 318, do: "hide", host: "elected", for_ms: 220 },
    ]
    const options = { schedule: { ...schedule, seed: 4, steps } }
    const planted = raft(overSend, "forgets its vote when it steps down")
    await expect(assertElection(fc, planted, options)).rejects.toThrow("n3 backed both n1 and n2")
    await assertElection(fc, raft(overSend), options)
  })

  it("gives an epoch two leaders, if a candidate asks in a newer one", async () => {
    const steps: Array<ElectionStep> = [
      { at_ms: 0, do: "cut", host: "n1", other: "n2", for_ms: 800 },
      { at_ms: 0, do: "cut", host: "n5", other: "n3", for_ms: 800 },
      { at_ms: 0, do: "cut", host: "n5", other: "n4", for_ms: 800 },
      { at_ms: 0, do: "hide", host: "elected", for_ms: 400 },
    ]
    const options = { schedule: { ...schedule, seed: 30, size: 5, steps } }
    const planted = epochs.election("asks in the newest epoch, and wins in its own")
    await expect(assertElection(fc, planted, options)).rejects.toThrow("n1 and n3 both won term 1")
    await assertElection(fc, epochs.election(), options)
  })

  it("gives a lock two holders, if it is renewed in two commands", async () => {
    const steps: Array<ElectionStep> = [
      { at_ms: 10, do: "freeze", host: "leader", for_ms: 1350 },
      { at_ms: 1361, do: "isolate", host: "n3", for_ms: 1300 },
    ]
    const options = { schedule: { ...schedule, seed: 0, origin: "leader", steps } } as const
    const planted = { ...redisLock.election("renews in two commands"), checks: ["overlap"] as const }
    await expect(assertElection(fc, planted, options)).rejects.toThrow("n2 and n3 lead at the same time")
    await assertElection(fc, redisLock.election(), options)
  })
})

describe("a step that only storms draw", () => {
  it("is reported as not tested, with the reason, if no listed fault can begin a storm", async () => {
    const { summary } = await assertElection(fc, { ...fixedLeader(), faults: ["hide"] }, { seed: 1, numRuns: 2 })
    expect(summary).toContain('Only storms without a store draw "hide"')
  })
})

describe("drawn schedules", () => {
  const draw = (spec: Partial<ElectionSpec>) =>
    fc.sample(electionSchedules(fc, { ...fixedLeader(), ...spec }), { seed: 1, numRuns: 200 })

  it.each<Partial<ElectionSpec>>([
    {},
    { sizes: [1, 2, 15] },
    { timeout_ms: 10.5 },
    { store: "redis" },
    { transport: "stream" },
  ])("can be given back as regression tests, with %j", (spec) => {
    for (const schedule of draw(spec)) {
      expect(() => checkElectionSchedule(JSON.parse(JSON.stringify(schedule)), setupOf(spec))).not.toThrow()
    }
  })

  it.each([
    [["crash"], ["bounce", "crash", "flap"]],
    [["freeze"], ["freeze"]],
    [
      ["isolate", "hide"],
      ["hide", "isolate"],
    ],
    [
      ["crash", "freeze"],
      ["bounce", "crash", "duel", "flap", "freeze"],
    ],
  ] as const)("have only steps that the faults %j allow", (faults, expected) => {
    const names = draw({ faults }).flatMap(({ steps }) => steps.map((step) => step.do))
    expect([...new Set(names)].sort()).toEqual(expected)
  })
})

describe("a step", () => {
  /** n2 sends n1 a rising number every 10 ms. n1 enters a new term at 100 ms. */
  async function arrivals(transport: "datagram" | "stream", ...steps: Array<ElectionStep>) {
    const got: Array<[number: unknown, at_ms: number]> = []
    const start: ElectionSpec["start"] = ({ id, send, onMessage }) => {
      let sent = 0
      let term = 0
      if (id === "n2") setInterval(() => sent < 5 && send("n1", ++sent), 10)
      onMessage((_, number) => got.push([number, performance.now()]))
      setTimeout(() => term++, 100)
      return () => ({ leads: id === "n1", term })
    }
    const schedule = { seed: 1, size: 2, latency_ms: 1, drift: 0, steps }
    await assertElection(fc, { ...fixedLeader(), transport, start }, { schedule })
    return got.map((pair) => pair.join(" at ")).join(", ")
  }

  it.each(["datagram", "stream"] as const)("hide holds what is on its way by %s, in order", async (transport) => {
    const hide = { do: "hide", host: "n2", at_ms: 20, for_ms: 25 } as const
    expect(await arrivals(transport, hide)).toBe("1 at 11, 2 at 45, 3 at 45, 4 at 45, 5 at 51")
  })

  it("hide lets no data of a stream reach the next boot of its receiver", async () => {
    const hide = { do: "hide", host: "n2", at_ms: 0, for_ms: 60 } as const
    const restart = { do: "crash", host: "n1", at_ms: 45, for_ms: 0 } as const
    expect(await arrivals("stream", hide, restart)).toBe("5 at 15")
  })

  it.each([
    [500, "4 at 102, 5 at 102"],
    [30, "4 at 65, 5 at 65"],
  ])("postpone holds a link until its receiver is in a new term, or for %i ms", async (for_ms, late) => {
    const postpone = { do: "postpone", host: "n1", other: "n2", at_ms: 35, for_ms } as const
    expect(await arrivals("datagram", postpone)).toBe(`1 at 11, 2 at 21, 3 at 31, ${late}`)
  })

  it("duel lets the timers of two nodes run out together, and restarts the others and a leader", async () => {
    const events: Array<string> = []
    const election = fixedLeader(({ id }) => {
      events.push(`${id} boots at ${Date.now() % 1_000}`)
      setTimeout(() => events.push(`${id} times out at ${Date.now() % 1_000}`), 50 + 40 * Math.random())
    })
    const steps = [{ do: "duel", host: "n1", other: "n2", at_ms: 10, for_ms: 100 }] as const
    await assertElection(fc, election, { schedule: { seed: 1, size: 3, latency_ms: 1, drift: 0, steps } })
    expect(events.slice(3, -1).sort()).toEqual([
      "n1 boots at 10",
      "n1 times out at 110",
      "n2 times out at 110",
      "n3 boots at 110",
    ])
  })

  it("flap restarts a node after each new kind of answer, and not after routine ones", async () => {
    let boots = 0
    const election = fixedLeader(({ id, send, onMessage }) => {
      if (id === "n2") boots++
      if (id === "n2") return onMessage((_from, message, reply) => reply(message))
      setInterval(() => send("n2", { beat: performance.now() }), 20)
      return setTimeout(() => send("n2", "vote"), 210)
    })
    await play(election, { do: "flap", host: "n2", at_ms: 0, for_ms: 400 })
    expect(boots).toBe(3)
  })
})

it.each([
  ["another term", '{"term":1}', '{"term":22}', false],
  ["another ID", '{"id":"a1-f"}', '{"id":"9b-c"}', false],
  ["a refusal", '{"ok":true}', '{"ok":false}', true],
  ["a zero", "[1]", "[0]", true],
  ["binary data of another length", "TCP :80 (12 bytes)", "TCP :80 (30 bytes)", true],
])("%s after %s: %s is news: %s", (_, first, second, isNews) => {
  const news = new News(100)
  news.note("n1", "n2", first, 0)
  expect(news.note("n1", "n2", second, 100)).toBe(isNews)
  expect(news.note("n1", "n2", second, 201)).toBe(true)
})

it("a storm is shrunk to the one step that its failure needs, although an earlier round gave that step its time", async () => {
  const start: ElectionSpec["start"] = ({ id, disk }) => {
    setTimeout(async () => {
      if (disk.get("booted")) throw new Error("second boot")
      await disk.set("booted", true)
    }, 1_000)
    return () => ({ leads: id === "n1" })
  }
  const search = assertElection(fc, { timeout_ms: 60_000, checks: ["recovery"], start }, { seed: 1 })
  const { message, schedule } = await search.catch((error) => error)
  expect(schedule.steps).toMatchObject([{ do: "duel", at_ms: 75_000 }])
  expect(message).toMatch(/did not catch Error: second boot.*shrunk to 1 step/s)
})
