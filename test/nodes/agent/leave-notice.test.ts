import { expect, it } from "vitest"
import { LeaveNotice } from "../../../nodes/agent/leave-notice.ts"

const managers = ["a", "b", "c"].map((nodeId) => ({ nodeId, addr: `${nodeId}:2377` }))

it.each([
  ["the manager that was told", "a", "c"],
  ["another manager", "b", "b"],
])("a node that leaves gets a redirect from %s (%s), and next tells %s", (_, from, next) => {
  const notice = new LeaveNotice(0, managers, undefined)
  expect(notice.wake(0)).toBe("a")
  notice.receive(from, { type: "redirect", leader: "c" } as never)
  expect(notice.wake(notice.nextWake() ?? 0)).toBe(next)
})
