import { expect, it } from "vitest"
import { isNearlyFull } from "../../../nodes/daemon/health/low-space.ts"
import { Alerts, alertLook_ms, messageOf } from "../../../nodes/diagnosis/alerts.ts"
import type { Problem } from "../../../nodes/protocol/problem.ts"

const crash = { ID: "crash", Kind: "task", Level: "failure", Subject: { ID: "web" } } as Problem
const quorum = { ID: "quorum", Kind: "quorum", Level: "failure", Subject: { ID: "managers" } } as Problem

type Phase = readonly [seconds: number, role: "leader" | "follower", ...problems: Array<Problem>]

function attempts(phases: ReadonlyArray<Phase>, arrives = true): ReadonlyArray<string> {
  const alerts = new Alerts()
  const sent: Array<string> = []
  let now = 0
  for (const [seconds, role, ...problems] of phases) {
    for (const end = now + seconds * 1_000; now < end; now += alertLook_ms) {
      alerts.see(problems, role === "leader")
      for (const alert of alerts.take(now)) {
        sent.push(`${now / 1_000} ${alert.state} ${alert.problem.ID}`)
        alerts.sent(now, alert, arrives)
      }
    }
  }
  return sent
}

// biome-ignore format: one story in each row
it.each<[string, Array<Phase>, Array<string>]>([
  ["a short problem is not reported", [[30, "leader", crash], [90, "leader"]], []],
  ["a problem is reported once, and so is its end", [[100, "leader", crash], [90, "leader"]], ["30 firing crash", "125 resolved crash"]],
  ["a problem that comes and goes is one", [[20, "leader", crash], [20, "leader"], [20, "leader", crash], [20, "leader"], [20, "leader", crash]], ["50 firing crash"]],
  ["a follower is silent", [[100, "follower", crash], [90, "follower"]], []],
  ["a new leader reports the end of an earlier problem", [[100, "follower", crash], [90, "leader"]], ["125 resolved crash"]],
  ["a warning is repeated when it becomes a failure", [[50, "leader", { ...crash, Level: "warning" }], [50, "leader", crash]], ["30 firing crash", "50 firing crash"]],
  ["a follower reports a lost quorum, and its return", [[100, "follower", quorum, crash], [90, "follower"]], ["30 firing quorum", "125 resolved quorum"]],
  ["a follower reports an election that never ends", [[100, "follower", { ...quorum, Level: "warning" }], [90, "follower"]], ["30 firing quorum", "125 resolved quorum"]],
  ["a problem does not end while its subject fails in another way", [[50, "leader", crash], [100, "leader", { ...crash, ID: "pending" }], [90, "leader"]], ["30 firing crash", "80 firing pending", "170 resolved crash", "175 resolved pending"]],
  ["no problem ends without a quorum", [[50, "leader", crash], [100, "follower", quorum], [10, "leader", crash]], ["30 firing crash", "80 firing quorum"]],
])("%s", (_, phases, expected) => {
  expect(attempts(phases)).toEqual(expected)
})

it("a command that fails is tried for as long as the problem lasts, with a capped backoff", () => {
  const sent = attempts(
    [
      [7_200, "leader", crash],
      [7_200, "leader"],
    ],
    false,
  )
  const times = sent.map((line) => Number.parseInt(line, 10))
  expect(times.slice(0, 9)).toEqual([30, 35, 45, 65, 105, 185, 345, 645, 945])
  expect(sent.slice(-2)).toEqual(["6945 firing crash", "7245 resolved crash"])
})

it.each([
  [1.9, 20, false, true],
  [2.1, 20, false, false],
  [2.1, 20, true, true],
  [50, 4_000, false, false],
])("%d of %d GiB free, where it was low: %s, is nearly full: %s", (free, total, wasLow, isLow) => {
  expect(isNearlyFull(free * 2 ** 30, total * 2 ** 30, wasLow)).toBe(isLow)
})

const lostHost = (...Services: Array<string>): Problem => ({ ...crash, Cause: "host3 is down", Services })

it("a failure is reported again when it has affected a further service for 30 s", () => {
  const phases: Array<Phase> = [
    [60, "leader", lostHost()],
    [20, "leader", lostHost("web")],
    [100, "leader", lostHost("db")],
  ]
  expect(attempts(phases)).toEqual(["30 firing crash", "105 firing crash"])
})

it.each<[Problem, string]>([
  [lostHost(), "Problem: host3 is down (reported by a)"],
  [lostHost("db", "host"), "Problem: host3 is down. Affected: db, host (reported by a)"],
  [{ ...lostHost("web"), Cause: "web keeps failing" }, "Problem: web keeps failing (reported by a)"],
])("an alert's sentence names the services that suffer", (problem, message) => {
  expect(messageOf({ state: "firing", problem }, "a")).toBe(message)
})
