import { readFileSync } from "node:fs"
import * as Result from "effect/Result"
import { expect, it } from "vitest"
import { ClusterStore } from "../../../core/store/store.ts"
import { complete } from "../../../core/work.ts"
import { listHistory } from "../../../nodes/manager/history/list.ts"
import { why } from "../../../nodes/manager/history/why.ts"
import { showVolume } from "../../../scheduler/volumes/view.ts"

it("a snapshot of format 2 opens whole, with its causes, revisions and history", () => {
  const stored = readFileSync("test/releases/0.4.0/snapshot.txt")
  // A snapshot starts with the index of its last entry.
  const store = ClusterStore.decode(Buffer.concat([Buffer.alloc(8), stored]))
  const objects = (bytes: Uint8Array) => JSON.parse(Buffer.from(bytes).toString()).changes
  expect(objects(store.encode().subarray(8))).toMatchObject(objects(stored))
  const { Events, Revisions } = Result.getOrThrow(listHistory(store, { service: "s_web" }))
  expect(Revisions).toEqual([1])
  expect(Events.map(({ Kind }) => Kind)).toEqual(["deploy", "deploy", "service", "task", "task"])
  expect(Result.getOrThrow(complete(why({ reader: store, now: 0 }, "s_web.1"))).Statements[0]?.Cause).toEqual({
    Type: "node-drained",
    Node: "worker2",
  })
})

it("a snapshot of format 3 opens whole, with a home, a kept copy and a move under way", () => {
  const stored = readFileSync("test/releases/0.4.0/snapshot-3.txt")
  const store = ClusterStore.decode(Buffer.concat([Buffer.alloc(8), stored]))
  const objects = (bytes: Uint8Array) => JSON.parse(Buffer.from(bytes).toString()).changes
  expect(objects(store.encode().subarray(8))).toMatchObject(objects(stored))
  expect([...store.all("volumes")].map((record) => showVolume(store, record))).toMatchObject([
    {
      Name: "data",
      Policy: "follow",
      Home: "worker2",
      Copies: [{ Node: "worker1", Kind: "kept" }],
      Move: { State: "finishing", To: "worker1" },
    },
  ])
})

it("a restored snapshot of format 3 keeps its home unconfirmed", () => {
  const stored = readFileSync("test/releases/0.4.0/snapshot-3-restored.txt")
  const store = ClusterStore.decode(Buffer.concat([Buffer.alloc(8), stored]))
  expect([...store.all("volumes")].map((record) => showVolume(store, record))).toMatchObject([
    { Name: "data", Home: "worker2", Copies: [{ Kind: "diverged" }], Status: expect.stringContaining("volume use") },
  ])
})
