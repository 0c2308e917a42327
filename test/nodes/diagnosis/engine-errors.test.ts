import { describe, expect, test } from "vitest"
import { knownErrorOf } from "../../../nodes/diagnosis/engine-errors.ts"

const unresolved = 'failed to resolve reference "127.0.0.1:5000/app:1"'
const unexpected = `unknown: ${unresolved}: unexpected status from HEAD request to http://127.0.0.1:5000/v2/app/manifests/1`

// As Docker 29.7.2 words them.
describe("a failed pull into containerd's image store", () => {
  test.each([
    ["a wrong password", `${unexpected}: 401 Unauthorized`, "If it is private, log in"],
    ["a missing permission", "error from registry: denied", "If it is private, log in"],
    ["a rate limit", `${unexpected}: 429 Too Many Requests`, "wait until its rate limit ends"],
  ])("gets the advice for %s", (_, error, advice) => {
    expect(knownErrorOf(error)?.advice("worker1")).toContain(advice)
  })

  test("is not blamed on the login if the tag is missing", () => {
    expect(knownErrorOf(`${unresolved}: 127.0.0.1:5000/app:1: not found`)).toBeUndefined()
  })
})
