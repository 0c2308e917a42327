import { expect, it } from "vitest"
import { NewerDataError } from "../../../core/format.ts"
import { decodeChangeSet } from "../../../core/store/change.ts"
import { drydockVersion } from "../../../core/version.ts"

const stored = (value: object) => new TextEncoder().encode(JSON.stringify(value))
const meta = { Version: { Index: 3 }, CreatedAt: "", UpdatedAt: "" }

it("reads the names that 0.1.0 used for answers to requests and for join IDs", () => {
  const changes = [
    { op: "put", table: "answers", object: { ID: "r1", Body: { Wish: "kept" }, ...meta } },
    { op: "delete", table: "answers", id: "r0" },
    { op: "put", table: "nodes", object: { ID: "n1", Wish: "attempt", Spec: { Labels: { Wish: "kept" } }, ...meta } },
  ]
  expect(decodeChangeSet(stored({ format: 1, changes }))).toEqual([
    { op: "put", table: "requests", object: { ID: "r1", Body: { Wish: "kept" }, ...meta } },
    { op: "delete", table: "requests", id: "r0" },
    { op: "put", table: "nodes", object: { ID: "n1", JoinID: "attempt", Spec: { Labels: { Wish: "kept" } }, ...meta } },
  ])
})

it("names both releases when a later one has written the state", () => {
  const read = () => decodeChangeSet(stored({ format: 99, release: "9.1.0", changes: [] }))
  expect(read).toThrow(NewerDataError)
  expect(read).toThrow(`written by Drydock 9.1.0. This is Drydock ${drydockVersion}`)
})

it.each([
  { format: 1, changes: [{ op: "put", table: "nosuch", object: {} }] },
  { format: 1, changes: [{ op: "put", table: "nodes" }] },
  { changes: [] },
  5,
])("refuses data that is not a change: %j", (value) => {
  expect(() => decodeChangeSet(stored(Object(value)))).toThrow("not a change")
})
