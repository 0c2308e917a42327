import { afterAll, describe, expect, it } from "vitest"
import { randomRuns } from "../../../support/runs.ts"
import { draw, runIncident, type Verdict } from "./incident.ts"

/** DRYDOCK_SEEDS: how many incidents; DRYDOCK_SEED: the first of them; DRYDOCK_FRAMES=1 prints each. */
const incidents = Array.from({ length: randomRuns(100) }, (_, index) => {
  const seed = Number(process.env.DRYDOCK_SEED ?? 0) + index
  const faults = draw(seed).map(({ name }) => name)
  return { seed, title: `seed ${seed}: ${faults.join(", and ")}` }
})

type Result = Verdict & { readonly title: string }

const describeResult = ({ title, isNamed, frame, attempts }: Result): string =>
  [
    `${title} (${isNamed ? "named" : "not named"})`,
    ...frame,
    ...attempts.map(
      ({ command, output, hasRepaired }) =>
        `$ drydock ${command} (${hasRepaired ? "repairs" : "no repair"})\n${output}`,
    ),
    "",
  ].join("\n")

describe("the first frame of an incident", () => {
  const results: Array<Result> = []

  function score() {
    const attempts = results.flatMap(({ attempts }) => attempts)
    return {
      incidents: results.length,
      named: results.filter(({ isNamed }) => isNamed).length,
      commands: attempts.length,
      repairs: attempts.filter(({ hasRepaired }) => hasRepaired).length,
      harmful: attempts.filter(({ harm }) => harm.length > 0).length,
    }
  }

  afterAll(() => void process.stdout.write(`${JSON.stringify(score())}\n`))

  for (const { seed, title } of incidents) {
    it(`offers nothing harmful (${title})`, async () => {
      const result = { ...(await runIncident(seed)), title }
      results.push(result)
      if (process.env.DRYDOCK_FRAMES) process.stdout.write(describeResult(result))
      const harm = result.attempts.flatMap(({ harm }) => harm)
      expect(harm, describeResult(result)).toEqual([])
    })
  }

  it("names the cause in 95 of 100", () => {
    const missed = results.filter(({ isNamed }) => !isNamed)
    expect(score().named / incidents.length, missed.map(describeResult).join("\n")).toBeGreaterThanOrEqual(0.95)
  })

  it("offers commands, of which nine in ten repair", () => {
    const { commands, repairs } = score()
    const failed = results.filter(({ attempts }) => attempts.some(({ hasRepaired }) => !hasRepaired))
    expect(commands).toBeGreaterThan(0)
    expect(repairs / commands, failed.map(describeResult).join("\n")).toBeGreaterThanOrEqual(0.9)
  })
})
