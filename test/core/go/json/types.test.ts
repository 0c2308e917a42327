import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import { expect, test } from "vitest"
import { schemaOf } from "../../../../core/go/json/schema.ts"
import {
  always,
  bool,
  int,
  listOf,
  own,
  printed,
  readAs,
  since,
  struct,
  text,
  texts,
  word,
} from "../../../../core/go/json/types.ts"

const Pot = struct("kitchen.Pot", {
  Name: always(text),
  Lid: printed(bool),
  Size: int,
  Colour: word("kitchen.Colour", ["red", "blue"]),
  Labels: texts,
  Contents: listOf(struct("kitchen.Food", { Name: always(text) })),
  Handle: since("1.40", text),
  Owner: own(text),
})

const read = (value: unknown, level = "1.51") => Result.getOrThrow(readAs(Pot, value, level))

test("a body has what Go would print again: what is always there, and nothing that is empty", () => {
  expect(read({}).value).toEqual({ Name: "", Lid: false })
  expect(read({ Size: 0, Colour: "", Labels: {}, Contents: [] }).value).toEqual({ Name: "", Lid: false })
})

test("members come in the order of the table, whatever the order and the case that they were sent in", () => {
  const { value } = read({ handle: "h", SIZE: 2, Contents: [{ name: "soup" }], name: "p" })
  expect(JSON.stringify(value)).toBe('{"Name":"p","Lid":false,"Size":2,"Contents":[{"Name":"soup"}],"Handle":"h"}')
})

test("a client cannot set members that are newer than its API level, or that only the cluster writes", () => {
  expect(read({ Name: "p", Handle: "h" }, "1.39").value).toEqual({ Name: "p", Lid: false })
  expect(read({ Name: "p", Owner: "me" })).toEqual({ value: { Name: "p", Lid: false }, unknown: ["Pot.Owner"] })
})

test("the stored schema has the cluster's own members, requires only those of every object, and drops unknown ones", () => {
  const decode = Schema.decodeUnknownSync(schemaOf(Pot))
  expect(decode({ Name: "p", Owner: "me", Contents: [], More: 1 })).toEqual({ Name: "p", Owner: "me", Contents: [] })
  expect(() => decode({ Lid: true })).toThrow(/Name/)
  expect(() => decode({ Name: "p", Colour: "green" })).toThrow(/Colour/)
  expect(() => decode({ Name: "p", Contents: [{ Name: 1 }] })).toThrow(/Contents.*0.*Name/s)
})
