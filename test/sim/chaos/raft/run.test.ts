import * as Result from "effect/Result"
import { afterEach, describe, expect, it, vi } from "vitest"
import { parseArguments } from "../../../../sim/chaos/arguments.ts"
import { drawPlan } from "../../../../sim/chaos/raft/plan.ts"
import { Registers } from "../../../../sim/chaos/raft/registers.ts"
import { play, traceOf } from "../../../../sim/chaos/raft/run.ts"
import { publicSuites, type SeedPlayer } from "../../../../sim/chaos/runner.ts"
import { selectParts, shrink } from "../../../../sim/chaos/shrink.ts"
import type { Failure } from "../../../../sim/chaos/suite.ts"

afterEach(() => {
  vi.restoreAllMocks()
})

describe("a run", () => {
  it("is identical for the same seed, message for message, and differs for another seed", () => {
    expect(traceOf(drawPlan(7))).toBe(traceOf(drawPlan(7)))
    expect(traceOf(drawPlan(7))).not.toBe(traceOf(drawPlan(8)))
  })

  it("does not depend on what ran before it in the process", () => {
    const alone = traceOf(drawPlan(11))
    for (const seed of [1, 2, 3]) play(drawPlan(seed))
    expect(traceOf(drawPlan(11))).toBe(alone)
  })

  it("is not changed by being logged", () => {
    const silent = play(drawPlan(5))
    const lines: string[] = []
    const aloud = play(drawPlan(5), { log: (_, line) => lines.push(line) })
    expect(aloud.operations).toEqual(silent.operations)
    expect(lines.length).toBeGreaterThan(50)
  })

  it("has groups of every size from one to seven among a few seeds", () => {
    const sizes = new Set(Array.from({ length: 200 }, (_, seed) => drawPlan(seed).size))
    expect([...sizes].sort()).toEqual([1, 2, 3, 4, 5, 6, 7])
  })
})

describe("a failure", () => {
  const plan = drawPlan(3)

  it("is shrunk to the steps and clients that cause it", () => {
    const needed = [2, 5].map((i) => plan.steps[i])
    const client = plan.clients[1]
    const failure: Failure = { kind: "planted", at_ms: 0, what: "" }
    const shrunk = shrink(plan, failure, (candidate) => {
      const all = needed.every((step) => step && candidate.steps.includes(step)) && client
      return all && candidate.clients.includes(client) ? failure : undefined
    })
    expect(shrunk.kept).toEqual({ steps: [2, 5], clients: [1] })
    expect(shrunk.plan).toEqual(selectParts(plan, { steps: [2, 5], clients: [1] }))
  })

  it("is not shrunk into another kind of failure", () => {
    const failure: Failure = { kind: "planted", at_ms: 0, what: "" }
    const shrunk = shrink(plan, failure, ({ steps }) =>
      steps.length === plan.steps.length ? failure : { ...failure, kind: "another" },
    )
    expect(shrunk.kept.steps).toHaveLength(plan.steps.length)
  })

  it("is reported with its seed, the shrunk schedule, a log, and a command that shows the same again", async () => {
    vi.spyOn(Registers.prototype, "get").mockReturnValue(0)
    const first = await print(["--seed", "1"])
    expect(first.ok).toBe(false)
    expect(first.text).toMatch(/^seed 1 fails: linearizability, at \d+ ms/)
    expect(first.text).toMatch(/shrunk in \d+ runs to \d+ of \d+ steps/)
    expect(first.text).toMatch(/\d+ {2}asks for: client/)
    const replay = /replay this: {6}npm run chaos -- (.*)$/m.exec(first.text)?.[1]
    const again = await print((replay ?? "").split(" ").map((word) => (word === '""' ? "" : word)))
    const verdict = (text: string) => text.split("\n").findLast((line) => line.startsWith("linearizability"))
    expect(verdict(again.text)).toBe(verdict(first.text))
  })
})

describe("the command line", () => {
  it("runs 300 seeds from 1 on, or the one seed it is given", () => {
    expect(parseArguments([])).toMatchObject({ success: { seed: 1, seeds: 300 } })
    expect(parseArguments(["--seed", "42"])).toMatchObject({ success: { seed: 42, seeds: 1 } })
    expect(parseArguments(["--seed=42", "--seeds=7"])).toMatchObject({ success: { seed: 42, seeds: 7 } })
  })

  it("refuses unknown options and invalid values", () => {
    expect(parseArguments(["--sneeds", "4"])).toEqual(Result.fail("unknown option: --sneeds"))
    expect(parseArguments(["--seeds"])).toEqual(Result.fail("--seeds needs a value"))
    expect(parseArguments(["--seeds", "0"])).toEqual(Result.fail("--seeds must be a whole number, at least 1"))
    expect(parseArguments(["--minutes", "soon"])).toEqual(Result.fail("--minutes must be more than 0"))
    expect(parseArguments(["--steps", "1,x"])).toEqual(
      Result.fail("--steps and --clients take numbers with commas between"),
    )
  })

  it("runs from a new seed with --minutes, and limits the seeds only with --seeds", () => {
    const parsed = (...words: string[]) => Result.getOrThrow(parseArguments(["--minutes", "1", ...words]))
    expect(parsed("--seed", "5")).toMatchObject({ seed: 5, seeds: Number.POSITIVE_INFINITY, isNewSeed: false })
    expect(parsed("--seeds", "7")).toMatchObject({ seeds: 7, isNewSeed: true })
    expect(new Set([parsed().seed, parsed().seed, parsed().seed]).size).toBeGreaterThan(1)
  })

  it("goes on until the time is up, and prints its first seed, and its progress every half minute", async () => {
    let now_ms = 0
    const [lines, reports]: [string[], string[]] = [[], []]
    const { figures } = publicSuites.raft.playSeed(1)
    async function next() {
      now_ms += 20_000
      return { failure: undefined, figures }
    }
    const options = { seed: 9, isNewSeed: true, seeds: Number.POSITIVE_INFINITY, minutes: 2, log: false }
    const io = { print: lines.push.bind(lines), report: reports.push.bind(reports), now_ms: () => now_ms }
    expect(await publicSuites.raft.run(options, io, { next, close: async () => {} })).toBe(true)
    expect(lines).toEqual(["first seed: 9", expect.stringMatching(/^no violation\. .* runs 6,/)])
    expect(reports).toEqual([
      "drydock: seed 11, no failure in 2 seeds so far (40 s)",
      "drydock: seed 13, no failure in 4 seeds so far (80 s)",
    ])
  })

  it("reports a failure that was played ahead as it does its own, and stops the player first", async () => {
    vi.spyOn(Registers.prototype, "get").mockReturnValue(0)
    const close = vi.fn(async () => {})
    let seed = 1
    const next = async () => structuredClone(publicSuites.raft.playSeed(seed++))
    expect(await print(["--seeds", "9"], { next, close })).toEqual(await print(["--seeds", "9"]))
    expect(close).toHaveBeenCalled()
  })
})

async function print(words: ReadonlyArray<string>, player?: SeedPlayer) {
  const lines: string[] = []
  const io = { print: lines.push.bind(lines), report: () => {}, now_ms: () => 0 }
  const ok = await publicSuites.raft.run(Result.getOrThrow(parseArguments(words)), io, player)
  return { ok, text: lines.join("\n") }
}
