import assert from "node:assert/strict"
import { readFileSync } from "node:fs"
import fc from "fast-check"
import { expect, it } from "vitest"
import { parse } from "yaml"
import { readSettings } from "../../../rehearsal/file/read.ts"
import { Cluster } from "../../../sim/index.ts"
import { asRehearsal, asTest, type Played, sayingsOf } from "../../../web/simulation/as-test.ts"

const deployed = { texts: [readFileSync("examples/voting-app.yml", "utf8")], env: {} }
const outcome = { down: ["worker1"], nodes: [], tasks: [] }
const services = [{ name: "shop_vote", done: 3, desired: 3 }]
const played = {
  seed: "a",
  managers: 3,
  workers: 3,
  acts: [
    { at: 0, line: "docker stack deploy -c examples/voting-app.yml shop", deployed },
    { at: 9_000, line: "docker node ls" },
    { at: 20_000, line: "drydock machine crash worker1" },
    { at: 30_000, line: "docker service scale --detach shop_vote=3" },
  ],
  end: { now: 60_000, services },
} as unknown as Played

it("a session in the page is exported as a test that passes", () => {
  const text = asTest(played, outcome)
  expect(text).toContain('cluster.crash("worker1")')
  expect(text).not.toContain("node ls")
  const body = text.replace(/^import .*$/gm, "")
  const test = (_title: string, run: () => void) => run()
  new Function("assert", "test", "Cluster", body)(assert, test, Cluster)
})

it("a deploy with an option that a call would lose has no call", () => {
  const callOf = (flags: string) => {
    const acts = [{ at: 0, line: `docker stack deploy ${flags} -c stack.yml shop`, deployed }]
    return [...sayingsOf({ ...played, acts } as unknown as Played)][0]?.call?.[0]
  }
  expect(["-d --prune", "--compat spec", "--compat=spec"].map(callOf)).toEqual(["deploy", undefined, undefined])
})

it("a session in the page is exported as a file for drydock rehearse", () => {
  const text = asRehearsal(played)
  expect(readSettings(`stack: stack.yml\n${text}`, "rehearsal.yml")).toMatchObject({ _tag: "Success" })
  expect(text).toContain("- crash: worker1")
  expect(text).toContain("- expect: { vote: 3/3 }")
})

it("an untrusted run cannot inject code into the exported test or steps into the rehearsal file", () => {
  const marks = ["\n", "\r", "\u2028", "\u2029", "*/", "`", "${", '"', "'", "\\", "\n  - exec: ", " #", ": ", "}", "]"]
  const hostile = fc
    .array(fc.constantFrom(...marks, "globalThis.reached = true", "a"), { maxLength: 8 })
    .map((one) => one.join(""))
  const line = fc.tuple(
    fc.constantFrom("", "drydock machine crash ", "docker service scale ", "docker stack deploy -c "),
    hostile,
    hostile,
  )
  const given = fc.record({
    seed: hostile,
    managers: fc.constantFrom(3, "3 }); globalThis.reached = true; ({ a: 1"),
    name: hostile,
    lines: fc.array(
      line.map((words) => words.join("")),
      { maxLength: 4 },
    ),
  })
  fc.assert(
    fc.property(given, ({ seed, managers, name, lines }) => {
      const acts = lines.map((line, i) => ({ at: i, line, deployed: { texts: [name], env: { [seed]: name } } }))
      const end = { now: 60_000, services: [{ name, done: 1, desired: 1 }] }
      const run = { seed, managers, workers: 3, acts, end } as unknown as Played
      const body = asTest(run, { down: [name], nodes: [name], tasks: [name] }).replace(/^import .*$/gm, "")
      const nothing: unknown = new Proxy(() => nothing, {
        get: () => nothing,
        construct: () => ({}) as never,
        apply: () => nothing,
      })
      const world = { hosts: [], bestStore: () => ({ all: () => [] }) }
      const quiet = () => new Proxy({}, { get: (_, key) => (key === "world" ? world : () => []) })
      new Function("assert", "test", "Cluster", body)(
        nothing,
        (_: string, act: () => void) => act(),
        function Quiet() {
          return quiet()
        },
      )
      expect(globalThis).not.toHaveProperty("reached")
      const plan: unknown = parse(asRehearsal(run))
      expect(Object.keys(plan as object)).toEqual(["cluster", "tests"])
      const steps = (plan as { tests: Record<string, ReadonlyArray<object>> }).tests["the run of the page"]
      const known = ["wait", "crash", "scale", "expect"]
      expect(steps?.flatMap((step) => Object.keys(step)).filter((key) => !known.includes(key))).toEqual([])
    }),
    { numRuns: 300 },
  )
})
