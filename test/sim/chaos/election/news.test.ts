import { expect, it } from "vitest"
import { withoutMiddle } from "../../../../sim/chaos/election/news.ts"

it("a long message in a report keeps its type and its last fields", () => {
  const message = JSON.stringify({ type: "vote", trace: "x".repeat(200), term: 7, granted: true })

  expect(withoutMiddle(message, 60)).toMatch(/^\{"type":"vote".{16}\.\.\..{6}"term":7,"granted":true\}$/)
  expect(withoutMiddle(message, message.length)).toBe(message)
})
