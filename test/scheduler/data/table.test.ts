// Every kind of mount in every operation. The answers are those of docs/volumes.md, projects.md and maintenance.md.

import { describe, expect, it } from "vitest"
import { usesOf } from "../../../core/model/mounts.ts"
import { type Kind, kinds, rowOf } from "./kinds.ts"
import { type Answer, type Operation, operations } from "./operations.ts"
import { Site } from "./site.ts"

/** One answer holds whether the mount is empty or has data. */
type Cell<O extends Operation> = Answer<O> | { readonly empty: Answer<O>; readonly data: Answer<O> }

const table: { readonly [K in Kind]: { readonly [O in Operation]: Cell<O> } } = {
  "a named volume": {
    deploy: "asks",
    stackDeploy: "warns",
    update: "stops first",
    rollback: "asks",
    undo: "stops",
    prune: "returns to it",
    drain: "takes it along",
    rebalance: "stays",
    lostNode: "waits",
    repair: "withheld",
  },
  "a stack's volume without a label": {
    deploy: "goes on",
    stackDeploy: "goes on",
    update: "stops first",
    rollback: "asks",
    undo: "stops",
    prune: "returns to it",
    drain: "refuses",
    rebalance: "stays",
    lostNode: "fails over",
    repair: "withheld",
  },
  "a volume that stays": {
    deploy: "asks",
    stackDeploy: "warns",
    update: "stops first",
    rollback: "asks",
    undo: "stops",
    prune: "returns to it",
    drain: "waits",
    rebalance: "stays",
    lostNode: "waits",
    repair: "withheld",
  },
  "a per-node volume": {
    deploy: "goes on",
    stackDeploy: "goes on",
    update: "stops first",
    rollback: "asks",
    undo: "stops",
    prune: "returns to it",
    drain: "names it",
    rebalance: "stays",
    lostNode: "fails over",
    repair: "withheld",
  },
  "a shared volume": {
    deploy: "goes on",
    stackDeploy: "goes on",
    update: "stops first",
    rollback: "asks",
    undo: "stops",
    prune: "returns to it",
    drain: "takes it along",
    rebalance: "stays",
    lostNode: "waits",
    repair: "withheld",
  },
  "a subpath": {
    deploy: "asks",
    stackDeploy: "warns",
    update: "stops first",
    rollback: "asks",
    undo: "stops",
    prune: "returns to it",
    drain: "takes it along",
    rebalance: "stays",
    lostNode: "waits",
    repair: "withheld",
  },
  "a network driver's volume": {
    deploy: "goes on",
    stackDeploy: "goes on",
    update: "stops first",
    rollback: "asks",
    undo: "stops",
    prune: "starts anywhere",
    drain: "moves",
    rebalance: "moves",
    lostNode: "fails over",
    repair: "withheld",
  },
  "an anonymous volume": {
    deploy: { empty: "goes on", data: "asks" },
    stackDeploy: "warns",
    update: "stops first",
    rollback: "asks",
    undo: "stops",
    prune: "returns to it",
    drain: "takes it along",
    rebalance: "stays",
    lostNode: "waits",
    repair: "withheld",
  },
  // As in Docker, it ends with its task. So a deploy asks even if it is empty: a late write would be lost.
  "a stack's anonymous volume": {
    deploy: "asks",
    stackDeploy: "warns",
    update: "stops first",
    rollback: "asks",
    undo: "stops",
    prune: "starts anywhere",
    drain: "moves",
    rebalance: "stays",
    lostNode: "fails over",
    repair: "withheld",
  },
  "an image's VOLUME": {
    deploy: { empty: "goes on", data: "asks" },
    stackDeploy: "goes on",
    update: "stops first",
    rollback: "asks",
    undo: "stops",
    prune: "returns to it",
    drain: "takes it along",
    rebalance: "stays",
    lostNode: "waits",
    repair: "withheld",
  },
  "shipped files": {
    deploy: "goes on",
    stackDeploy: "goes on",
    update: "starts first",
    rollback: "goes on",
    undo: "goes on",
    prune: "starts anywhere",
    drain: "moves",
    rebalance: "moves",
    lostNode: "fails over",
    repair: "offered",
  },
  "writable shipped files": {
    deploy: { empty: "goes on", data: "asks" },
    stackDeploy: { empty: "goes on", data: "warns" },
    update: { empty: "starts first", data: "stops first" },
    // Nodes report a write only after a while, and nobody has written the edit that a rollback makes.
    rollback: "asks",
    undo: { empty: "goes on", data: "stops" },
    prune: { empty: "starts anywhere", data: "returns to it" },
    drain: { empty: "moves", data: "takes it along" },
    rebalance: { empty: "moves", data: "stays" },
    lostNode: { empty: "fails over", data: "waits" },
    repair: "withheld",
  },
  "a host folder": {
    deploy: "goes on",
    stackDeploy: "goes on",
    update: "stops first",
    rollback: "asks",
    undo: "stops",
    prune: "returns to it",
    drain: "waits",
    rebalance: "stays",
    lostNode: "waits",
    repair: "withheld",
  },
  "a stack's host folder": {
    deploy: "goes on",
    stackDeploy: "goes on",
    update: "stops first",
    rollback: "asks",
    undo: "stops",
    prune: "starts anywhere",
    drain: "names it",
    rebalance: "stays",
    lostNode: "fails over",
    repair: "withheld",
  },
  "a system path": {
    deploy: "goes on",
    stackDeploy: "goes on",
    update: "starts first",
    rollback: "goes on",
    undo: "goes on",
    prune: "starts anywhere",
    drain: "moves",
    rebalance: "moves",
    lostNode: "fails over",
    repair: "offered",
  },
  "a socket": {
    deploy: "goes on",
    stackDeploy: "goes on",
    update: "starts first",
    rollback: "goes on",
    undo: "goes on",
    prune: "starts anywhere",
    drain: "moves",
    rebalance: "moves",
    lostNode: "fails over",
    repair: "offered",
  },
  "a tmpfs": {
    deploy: "goes on",
    stackDeploy: "goes on",
    update: "starts first",
    rollback: "goes on",
    undo: "goes on",
    prune: "starts anywhere",
    drain: "moves",
    rebalance: "moves",
    lostNode: "fails over",
    repair: "offered",
  },
}

const keysOf = <K extends string>(record: Readonly<Record<K, unknown>>) => Object.keys(record) as Array<K>

describe.each(keysOf(table))("%s", (kind) => {
  const cells = keysOf(operations).flatMap((operation) => {
    const cell = table[kind][operation]
    const { empty, data } = typeof cell === "string" ? { empty: cell, data: cell } : cell
    // Only these learn what a mount holds. For any other, both runs would be the same run.
    const seesContent = operation === "deploy" || "shipped" in kinds[kind]
    if (!seesContent && empty === data) return [{ operation, content: "empty or with data", answer: data }]
    return [
      { operation, content: "empty", answer: empty },
      { operation, content: "with data", answer: data },
    ]
  })

  it.each(cells)("in $operation, $content: $answer", ({ operation, content, answer }) => {
    expect(operations[operation](new Site(kinds[kind], content !== "empty"))).toBe(answer)
  })
})

it.each(Object.entries(rowOf))("the model's kind %s is tried as %s", (kind, row) => {
  const { Services } = new Site(kinds[row], false).wanted()
  expect(Services.flatMap(usesOf).map((use) => use.kind)).toContain(kind)
})
