import fc from "fast-check"
import { describe, expect, it } from "vitest"
import { absent, type Call, judge, type Request } from "../../testbed/chaos/history/judge.ts"

const read: Request = { type: "read" }
const remove: Request = { type: "delete" }
const create = (value: string): Request => ({ type: "create", value })
const swap = (expected: string, value: string): Request => ({ type: "compare-and-set", expected, value, version: 0 })

/** One call after the other, a second apart. The result "?" is an unknown outcome. */
const inTurn = (...steps: ReadonlyArray<readonly [Request, string]>): Array<Call> =>
  steps.map(([request, result], at) => ({
    client: `client ${at + 1}`,
    request,
    result,
    call: at * 1_000,
    end: result === "?" ? undefined : at * 1_000 + 1,
  }))

describe("the history of a shared object", () => {
  it.each([
    ["a stale read", inTurn([create("a"), "ok"], [swap("a", "b"), "ok"], [read, "a"])],
    ["a lost write", inTurn([create("a"), "ok"], [read, absent])],
    ["two winners of one version", inTurn([create("a"), "ok"], [swap("a", "b"), "ok"], [swap("a", "c"), "ok"])],
    ["a refused write that took effect", inTurn([create("a"), "ok"], [swap("a", "b"), "conflict"], [read, "b"])],
    ["an unknown write that ran twice", inTurn([create("a"), "?"], [remove, "ok"], [read, "a"])],
    ["a value from the future", inTurn([read, "a"], [create("a"), "?"])],
    ["an unexpected error", inTurn([create("a"), "400 invalid name"])],
  ])("fails with %s", (_, calls) => {
    expect(judge(calls)).toContain("<- impossible")
  })

  it("lets a write of unknown outcome take effect late, or never", () => {
    expect(judge(inTurn([create("a"), "?"], [read, absent], [read, "a"]))).toBeUndefined()
    expect(judge(inTurn([create("a"), "ok"], [remove, "?"], [read, "?"], [read, "a"]))).toBeUndefined()
  })

  it("does not pass if the search gives up", () => {
    expect(judge(inTurn([create("a"), "ok"], [read, "a"]), 1)).toContain("undecided")
  })

  it("shows only the calls that conflict, however many came before", () => {
    const swaps = Array.from({ length: 100 }, (_, at) => [swap(`v${at}`, `v${at + 1}`), "ok"] as const)
    const lines = judge(inTurn([create("v0"), "ok"], ...swaps, [read, "v7"]))?.split("\n")
    expect(lines).toHaveLength(6)
    expect(lines?.[1]).toContain("compare-and-set(v6, v7) -> ok")
    expect(lines?.[5]).toContain("at 101.000 s: read() -> v7   <- impossible")
  })

  it("still passes if its calls overlap and lose their answers", () => {
    const calls = inTurn(
      [create("a"), "ok"],
      [create("b"), "conflict"],
      [swap("a", "c"), "ok"],
      [swap("a", "d"), "conflict"],
      [read, "c"],
      [remove, "ok"],
      [swap("c", "e"), absent],
      [create("f"), "ok"],
      [read, "f"],
    )
    const widened = ({ call, ...rest }: Call) =>
      fc
        .record({ call: fc.integer({ min: 0, max: call }), end: fc.option(fc.integer({ min: call + 1, max: 9_000 })) })
        .map((span) => ({ ...rest, call: span.call, end: span.end ?? undefined }))
    fc.assert(fc.property(fc.tuple(...calls.map(widened)), (history) => judge(history) === undefined))
  })
})
