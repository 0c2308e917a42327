import { describe, expect, it } from "vitest"
import { causeOf, type Testimony } from "../../../../cli/rehearse/real/cause.ts"
import { hasExited } from "../../../../cli/rehearse/real/evidence.ts"
import { Progress } from "../../../../cli/rehearse/real/progress.ts"
import { withoutKilled } from "../../../../cli/rehearse/real/recovery.ts"
import { restartUntilWell } from "../../../../cli/rehearse/real/repair.ts"
import { findStuck, neededBy } from "../../../../cli/rehearse/real/stuck.ts"
import { shapeOf } from "../../../../nodes/diagnosis/line-shapes.ts"
import type { Problem } from "../../../../nodes/protocol/problem.ts"

describe("the cause of a failed scenario", () => {
  const clues = { stack: "shop", problems: [], testimonies: [], script: "check fails: 500" }
  const logging = (service: string, Line: string): Testimony => {
    const quote = { Lines: [Line], Line, IsError: true } as const
    return { service, isSurvivor: true, whole: { ...quote, IsNew: true }, recent: quote }
  }

  it("is the deepest service whose errors go on", () => {
    const testimonies = [
      { ...logging("db", "starting up"), recent: undefined },
      logging("app", "closed"),
      logging("proxy", "502"),
    ]
    expect(causeOf({ ...clues, testimonies })).toEqual({ cause: "app logs: closed", blamed: "app" })
  })

  it("is not an error that was also logged while the project worked without a stuck service", () => {
    const testimonies = [logging("api", "ERROR no tick for 95 s")]
    const usualErrors = new Set([shapeOf("ERROR no tick for 7 s")])
    expect(causeOf({ ...clues, testimonies, usualErrors })).toEqual({ cause: "check fails: 500" })
    expect(causeOf({ ...clues, testimonies: [...testimonies, logging("web", "502")], usualErrors }).blamed).toBe("web")
  })

  it("is a service that crashes, whatever the others log", () => {
    const crash: Problem = {
      ID: "1",
      Kind: "task",
      Level: "failure",
      Subject: { Kind: "service", ID: "1", Name: "shop_app" },
      Cause: "shop_app exits",
      LastLine: "pid exists",
      Evidence: [],
      Services: [],
      Advice: "",
    }
    expect(causeOf({ ...clues, problems: [crash], testimonies: [logging("proxy", "502")] })).toEqual({
      cause: "shop_app exits; in its log: pid exists",
      blamed: "app",
    })
  })

  it("is a server that has exited with 0, and not the proxy that misses it", () => {
    expect(causeOf({ ...clues, exited: "api", testimonies: [logging("proxy", "502")] }).blamed).toBe("api")
  })

  it("is the check's output if no log says more", () => expect(causeOf(clues)).toEqual({ cause: "check fails: 500" }))
})

it("a task that the rehearsal has killed counts as no crash once its service runs again", () => {
  const task = (ID: string, State: "failed" | "running") => ({
    ID,
    ServiceID: "app",
    Status: { State, Timestamp: "", Message: "", PortStatus: {} },
  })
  const [killed, crashed, next] = [task("1", "failed"), task("2", "failed"), task("3", "running")]
  expect(withoutKilled([killed, crashed, next], new Set("1"))).toEqual([crashed, next])
  expect(withoutKilled([killed], new Set("1"))).toEqual([killed])
})

it("the progress of a real rehearsal counts scenarios, reports a long wait, and prints a cause once", () => {
  let [now, output] = [0, ""]
  const progress = new Progress({
    now: () => now,
    err: (text) => {
      output += text
    },
  })
  progress.begin("db is restarted", 4, 13)
  progress.waitFor("the restart", "db")
  for (; now < 15_000; now += 1_000) progress.tick()
  progress.sayCause("10:01 closed")
  progress.sayCause("10:02 closed")
  progress.endWait()
  expect(output).toBe("Scenario 4 of 13: db is restarted\n  10 s: waiting for the restart (db)\n  10:01 closed\n")
  expect(progress.waits_ms).toEqual({ "the restart": 15_000 })
})

it.each([
  { blamed: "api", cure: "api", restarted: "api", named: "api" },
  { blamed: undefined, cure: "api", restarted: "db api", named: "db and api" },
  { blamed: "proxy", cure: "db", restarted: "proxy db", named: "proxy and db" },
  { blamed: undefined, cure: "none", restarted: "db api proxy db migrate api proxy", named: undefined },
])("a repair that needs $cure restarts $restarted, and no more", async ({ blamed, cure, restarted, named }) => {
  const keys: Array<string> = []
  const project = {
    order: ["db", "migrate", "api", "proxy"],
    running: ["api", "db", "proxy"],
    jobs: ["migrate"],
    restarts: async (key: string) => keys.push(key) > 0,
    recovers: async () => keys.at(-1) === cure,
    checksPass: async () => keys.at(-1) === cure,
    dependenciesOf: () => [],
  }
  expect([await restartUntilWell(project, blamed), keys.join(" ")]).toEqual([named, restarted])
})

it.each([
  { blamed: "beat", cure: "beat", restarted: "beat" },
  { blamed: "beat", cure: "api", restarted: "beat api" },
  { blamed: undefined, cure: "api", restarted: "beat api" },
  { blamed: "beat", cure: "none", restarted: "beat api proxy" },
])("beside a service that does not start, checks that need $cure get $restarted", async (row) => {
  const keys: Array<string> = []
  const order = ["beat", "worker", "api", "proxy"]
  const project = {
    order,
    running: order,
    jobs: [],
    restarts: async (key: string) => keys.push(key) > 0 && key !== "beat",
    recovers: async () => false,
    checksPass: async () => keys.includes(row.cure),
    dependenciesOf: (key: string) => (key === "worker" ? ["beat"] : []),
  }
  expect([await restartUntilWell(project, row.blamed), keys.join(" ")]).toEqual([undefined, row.restarted])
})

it.each([
  ["a server that exits with 0", [[1, 6, "complete"]], true],
  [
    "a server whose replacement exits with 0",
    [
      [1, 6, "shutdown"],
      [6, 7, "complete"],
    ],
    true,
  ],
  [
    "a server that runs again",
    [
      [1, 6, "complete"],
      [6, 7, "running"],
    ],
    false,
  ],
  [
    "a script that runs again",
    [
      [1, 2, "complete"],
      [6, 7, "complete"],
    ],
    false,
  ],
] as const)("a scenario knows whether it has ended %s", (_, lives, expected) => {
  const at = (time: number) => new Date(time).toISOString()
  const tasks = lives.map(([from, to, State]) => ({
    ServiceID: "a",
    CreatedAt: at(from),
    Status: { State, Timestamp: at(to) },
  }))
  expect(hasExited({ ID: "a", Spec: { Labels: {} } } as never, tasks as never, 5)).toBe(expected)
})

describe("what no restart repairs", () => {
  const checks = ["web-check", "mail-check"]

  it.each<[string, Array<string>, Array<string>, Array<string> | undefined]>([
    ["a service that no check needs", ["beat"], [], ["beat"]],
    ["a service with its check", ["mail", "mail-check"], [], ["mail", "mail-check"]],
    ["a check whose services run", ["mail-check"], [], ["mail-check"]],
    ["not what was only starting", ["beat"], ["web", "web-check"], ["beat"]],
    ["nothing if no check passes", ["db", ...checks], [], undefined],
  ])("is set aside: %s", async (_, broken, starting, expected) => {
    let unwell = [...broken, ...starting]
    const found = await findStuck({
      checks,
      look: async () => ({
        services: unwell.filter((name) => !checks.includes(name)),
        checks: unwell.filter((name) => checks.includes(name)),
      }),
      async worksWithout(names) {
        unwell = broken
        return broken.every((name) => names.includes(name))
      },
    })
    expect(found).toEqual(expected)
  })

  it.each<[string, object, Array<string>, boolean]>([
    ["its restart", { service: "beat", waitsForTasks: true }, ["beat"], true],
    ["another restart", { service: "web", waitsForTasks: true }, ["web"], false],
    ["the restart of a service that depends on it", { service: "worker", waitsForTasks: true }, ["worker"], true],
    ["the drain of its node", { node: "manager1", waitsForTasks: true }, ["beat", "web"], true],
    ["the kill of its node", { node: "manager1" }, ["beat", "web"], false],
    ["a kill of a service that depends on it", { node: "manager2" }, ["worker"], true],
    ["a release", { waitsForTasks: true }, ["web"], true],
  ])("is or is not needed by %s", (_, scenario, affected, isNeeded) => {
    const stage = { stuck: new Set(["beat"]), dependenciesOf: (key: string) => (key === "worker" ? ["beat"] : []) }
    expect(neededBy({ title: "", steps: [], ...scenario }, affected, stage)).toEqual(isNeeded ? ["beat"] : [])
  })
})
