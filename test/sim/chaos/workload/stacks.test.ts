import { readFileSync } from "node:fs"
import fc from "fast-check"
import { expect, it, vi } from "vitest"
import * as chaos from "../../../../sim/chaos/index.ts"
import type { Cluster } from "../../../../sim/index.ts"

const url = "http://localhost:8080/"
const workload: chaos.StackWorkload = { add: (value) => ({ url: url + value, method: "PUT" }), list: () => ({ url }) }

/** A stack whose one service has `add` and `list` as the code of its two routes, and a file on a volume. */
function serving({ add = "save(); end(201)", list = "end(200, saved())", before = "", more = {} } = {}) {
  const program = `const fs = require("fs"), memory = []
    const saved = () => fs.existsSync("/data/log") ? fs.readFileSync("/data/log", "utf8").split(" ").slice(1) : []
    ${before}
    require("http").createServer((request, response) => {
      const value = request.url.slice(1), save = () => fs.appendFileSync("/data/log", " " + value)
      const end = (status, body = "") => response.writeHead(status).end(JSON.stringify(body))
      if (request.method === "PUT") { ${add} } else { ${list} }
    }).listen(80)`
  const api = {
    image: "node:22",
    command: ["node", "-e", program],
    ports: ["8080:80"],
    volumes: ["data:/data"],
    ...more,
  }
  return (cluster: Cluster): void => {
    cluster.deploy({ text: JSON.stringify({ services: { api }, volumes: { data: {} } }) }, "shop")
    cluster.converge()
  }
}

const answersFirst = serving({
  add: "memory.push(value); end(201); setTimeout(save, 5)",
  list: "end(200, [...saved(), ...memory])",
})
const oneCrash = chaos.clusterSchedules(fc, { managers: 1, workers: 2, faults: ["crash"], maxFaults: 1 })
const both = [chaos.noLostWrites(), chaos.noStaleReads()]

const scheduleOf = (...steps: ReadonlyArray<chaos.ClusterStep>): chaos.ClusterSchedule => ({
  target: "cluster",
  seed: 1,
  managers: 1,
  workers: 1,
  steps,
})
const crash = { do: "crash", host: "host of shop_api", for_ms: 2_000, wait_ms: 5_000 } as const
const failureOf = (options: chaos.RunOptions, steps: ReadonlyArray<chaos.ClusterStep> = [crash], checks = both) =>
  chaos.runSchedule(scheduleOf(...steps), checks, { workload, ...options }).failure

it("a stack that saves before it answers passes, and the summary counts its calls", () => {
  const { summary, coverage } = chaos.assertProperty(fc, oneCrash, both, {
    setup: serving(),
    workload,
    seed: 1,
    numRuns: 6,
  })

  expect(summary).toMatch(
    /^Passed "no lost writes" and "no stale reads" in 6 runs, with \d+ faults, \d+ acknowledged writes, \d+ refused writes?, \d+ unknown writes? and \d+ reads\. /,
  )
  expect(coverage.acknowledgedWrites).toBeGreaterThan(6)
})

it("the search crashes a host just after an acknowledgement, and its report shows the lost value", () => {
  const search = () => chaos.assertProperty(fc, oneCrash, both, { setup: answersFirst, workload, seed: 1, numRuns: 3 })

  expect(search).toThrow(
    /^no lost writes: the acknowledged value (\d+) is missing after the recovery.*\n {2}(\+\S+) shop_api\.1 on (\w+) acknowledged \1\n {2}\2 \3.* crashed\n.* without \1\n[\s\S]*"host":"host of shop_api"/,
  )
})

it("a cache that is refreshed every few seconds has stale reads, but loses no write", () => {
  const setup = serving({
    before: "let cache = saved(); setInterval(() => cache = saved(), 3000)",
    list: "end(200, cache)",
  })

  expect(failureOf({ setup }, [crash], [chaos.noLostWrites()])).toBeUndefined()
  expect(() => chaos.assertProperty(fc, oneCrash, both, { setup, workload, seed: 1 })).toThrow(/^no stale reads: /)
})

it("the last reads reach every replica", () => {
  const setup = serving({
    add: "memory.push(value); end(201)",
    list: "end(200, memory)",
    more: { volumes: [], deploy: { replicas: 2 } },
  })

  expect(failureOf({ setup }, [{ do: "heal", wait_ms: 1_000 }], [chaos.noLostWrites()])?.kind).toBe("no lost writes")
})

it("the last reads wait for a slow replica, although a fast one has every value", () => {
  const setup = serving({
    before: 'const isFirst = process.env.SLOT === "1"',
    add: "if (isFirst) memory.push(value); end(isFirst ? 201 : 503)",
    list: "setTimeout(() => end(200, memory), isFirst ? 0 : 3000)",
    more: { volumes: [], environment: { SLOT: "{{.Task.Slot}}" }, deploy: { replicas: 2 } },
  })

  expect(failureOf({ setup }, [], [chaos.noLostWrites()])?.what).toMatch(/shop_api\.2 on \w+ listed 0 values/)
})

it("the report has the error of an outcomeOf that always throws", () => {
  const outcomeOf = (): never => {
    throw new Error("no such field")
  }

  expect(failureOf({ setup: serving(), workload: { ...workload, outcomeOf } })?.what).toMatch(
    /^no add was acknowledged.*outcomeOf could not read the response \(no such field\).*HTTP 201/,
  )
})

it("an error may or may not have taken effect, unless outcomeOf calls it a refusal", () => {
  const setup = serving({ add: "if (value % 3) save(); end(value % 3 === 1 ? 201 : 409)" })
  const outcomeOf = ({ status }: { status: number }) => (status === 201 ? "acknowledged" : "refused")

  expect(failureOf({ setup })).toBeUndefined()
  expect(failureOf({ setup, workload: { ...workload, outcomeOf } })?.what).toMatch(
    /^the value \d+ was listed, although it was refused/,
  )
})

it("valuesOf reads another format, and rows of the setup are no surprise", () => {
  const setup = serving({ list: 'end(200, { rows: ["first", 1, ...saved()] })' })

  expect(failureOf({ setup, workload: { ...workload, valuesOf: ({ body }) => JSON.parse(body).rows } })).toBeUndefined()
})

it.each([
  ["never acknowledges", { add: 'end(404, "no such route")' }, /^no add was acknowledged.*HTTP 404 "no such route"$/],
  ["never lists", { list: "end(200, {})" }, /^no list succeeded .* after the setup.*expected an array of values/],
  [
    "stays down after a crash",
    { before: 'if (fs.existsSync("/data/pid")) process.exit(1); fs.writeFileSync("/data/pid", "")' },
    /^no list succeeded within 60000 ms after the recovery/,
  ],
])("a stack that %s does not pass", (_, code, what) => {
  expect(failureOf({ setup: serving(code) })).toMatchObject({ kind: "workload", what: expect.stringMatching(what) })
})

it("a run with a workload repeats exactly, and can be recorded", () => {
  const recordingOf = (): string => {
    const { run } = chaos.runSchedule(scheduleOf(crash), both, { setup: serving(), workload })
    return readFileSync(run.cluster.saveRecording().path, "utf8")
  }
  const first = recordingOf()

  expect(first).toContain("port-connect")
  expect(recordingOf()).toBe(first)
})

it.each<[string, chaos.RunOptions, ReadonlyArray<chaos.Check>, string]>([
  ["no check judges it", {}, [chaos.invariants()], "a workload needs the check noLostWrites() or noStaleReads()"],
  ["there is no setup", { setup: undefined }, both, "a workload needs a setup"],
  ["a check only seems to judge it", {}, [...both, chaos.linearizable()], "for a workload, use noStaleReads()"],
  ["it is missing", { workload: undefined }, both, "noStaleReads() needs the option workload"],
  ["it lacks a function", { workload: { add: workload.add } as never }, both, "the workload needs list"],
  ["it is async", { workload: { ...workload, list: (async () => ({ url })) as never } }, both, "must not be async"],
  ["its URL is wrong", { workload: { ...workload, add: () => ({ url: "/" }) } }, both, "add of the workload is wrong"],
  ["its outcome is none", { workload: { ...workload, outcomeOf: (() => true) as never } }, both, "outcomeOf of the"],
])("a test with a workload is refused if %s", (_, options, checks, message) => {
  expect(() => failureOf({ setup: serving(), ...options }, [], [...checks])).toThrow(message)
})

it("without a workload, the summary of a stack counts no writes, and says whose noLostWrites has judged", () => {
  const { summary } = chaos.assertProperty(fc, oneCrash, [chaos.noLostWrites()], { setup() {}, seed: 1, numRuns: 3 })

  expect(summary).toMatch(/^Passed "no lost writes" in 3 runs, with 3 faults\. Without a workload, .* not your data\./)
})

it("a kept schedule of a stack warns if its workload was left out", () => {
  const warn = vi.spyOn(console, "warn").mockImplementation(() => {})
  // A warning is printed once, so the check has a name that no other test uses.
  chaos.assertSchedule(scheduleOf(), [{ ...chaos.noLostWrites(), name: "no lost orders" }], { setup() {} })
  const warnings = warn.mock.calls.flat()
  warn.mockRestore()

  expect(warnings).toEqual([expect.stringMatching(/Without a workload, "no lost orders" .* not your data/)])
})
