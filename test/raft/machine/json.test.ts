import { expect, it } from "vitest"
import { copyJson, freezeState } from "../../../raft/machine/json.ts"

const circle: Record<string, unknown> = {}
circle.self = circle

it.each([
  [{ a: [1, undefined] }, "x.a[1] is undefined"],
  [{ a: Number.NaN }, "x.a is NaN"],
  [{ a: () => {} }, "x.a is a function"],
  [[new Set()], "x[0] is a Set"],
  [circle, "x.self contains itself"],
])("neither a state nor an argument may be %o", (value, message) => {
  expect(() => freezeState(value, "x")).toThrow(`${message}, which JSON cannot hold`)
  expect(() => copyJson(value, "x")).toThrow(`${message}, which JSON cannot hold`)
})

it("an undefined property is left out of an argument, and refused in a state", () => {
  expect(copyJson({ a: undefined, b: null }, "x")).toStrictEqual({ b: null })
  expect(() => freezeState({ a: undefined }, "x")).toThrow("x.a is undefined")
})

it("a state is frozen in depth, and may have one object twice", () => {
  const shared = { list: [1] }
  expect(Object.isFrozen(freezeState({ a: shared, b: shared }).b.list)).toBe(true)
  expect(copyJson([[shared], [shared]], "x")).toEqual([[shared], [shared]])
})
