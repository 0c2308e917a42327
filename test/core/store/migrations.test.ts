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

const read = (table: string, object: object) =>
  decodeChangeSet(stored({ format: 4, changes: [{ op: "put", table, object }] }))[0]

const stopped = { State: "unknown", Message: "the daemon was shut down; its containers keep running" }
const Release = { Number: 1, Created: ["a"], Updated: ["b"], Removed: ["c"] }
const Trial = { Unproven: ["a", "b"] }
const failed = { ...Release, Failed: true, Outcome: { State: "failed", Reason: "the reason was not recorded" } }
const Waiting = { Due: 1, Since: 0, For: ["db"] }

it.each([
  ["a stopped node", "nodes", { Status: stopped }, { Status: { ...stopped, IsStopped: true } }],
  ["a release", "releases", { Release }, { Release, Trial }],
  ["a failed release", "releases", { Release: { ...Release, Failed: true } }, { Release: failed, Trial }],
  [
    "a good release that an older leader has failed",
    "releases",
    { Release: { ...Release, Failed: true, Outcome: { State: "good" } }, Trial },
    { Release: failed, Trial },
  ],
  ["a job whose waiting run has started", "services", { Runs: { Next: 3, Waiting } }, { Runs: { Next: 3 } }],
  ["a job that has queued a later run", "services", { Runs: { Queued: 2, Waiting } }, { Runs: { Queued: 2 } }],
])("brings up to date what early releases stored of %s, and only once", (_, table, old, object) => {
  expect(read(table, old)).toEqual({ op: "put", table, object })
  expect(read(table, object)).toEqual({ op: "put", table, object })
})

it.each([
  ["nodes", { Status: { State: "unknown", Message: "heartbeat failure" } }],
  ["nodes", { Status: { ...stopped, State: "down" } }],
  ["releases", { Release: { ...Release, Outcome: { State: "deploying" } }, Trial: { Unproven: [] } }],
  ["releases", { Release: { ...Release, Failed: true, Outcome: { State: "failed later", Reason: "a: exit" } }, Trial }],
  ["services", { Spec: { Name: "web" } }],
  ["services", { Runs: { Queued: 1 } }],
  ["services", { Runs: { Queued: 1, Waiting } }],
])("reads a row of today's %s as it was written: %j", (table, object) => {
  expect(read(table, object)).toEqual({ op: "put", table, object })
})

it("names both releases when a later one has written the state", () => {
  const decode = () => decodeChangeSet(stored({ format: 99, release: "9.1.0", changes: [] }))
  expect(decode).toThrow(NewerDataError)
  expect(decode).toThrow(`written by Drydock 9.1.0. This is Drydock ${drydockVersion}`)
})

it.each([
  { format: 1, changes: [{ op: "put", table: "nosuch", object: {} }] },
  { format: 1, changes: [{ op: "put", table: "nodes" }] },
  { changes: [] },
  5,
])("refuses data that is not a change: %j", (value) => {
  expect(() => decodeChangeSet(stored(Object(value)))).toThrow("not a change")
})
