// Every kind of mount in every operation. The answers are those of docs/reference/volumes.md, projects.md and maintenance.md.

import { readFileSync } from "node:fs"
import { afterAll, describe, expect, it } from "vitest"
import { usesOf } from "../../../core/model/mounts.ts"
import { type Kind, kinds, rowOf } from "./kinds.ts"
import { type Answer, type Operation, operations } from "./operations.ts"
import { Site } from "./site.ts"

/** One answer holds whether the mount is empty or has data. */
type Cell<O extends Operation> = Answer<O> | { readonly empty: Answer<O>; readonly data: Answer<O> }

const table: { readonly [K in Kind]: { readonly [O in Operation]: Cell<O> } } = {
  "a named volume": {
    deploy: "asks",
    remount: "asks",
    upAfterDown: "only at its home",
    backup: "names the home",
    stackDeploy: "warns",
    update: "stops first",
    overlap: "starts first",
    rollback: "asks",
    undo: "stops",
    prune: "returns to it",
    drain: "takes it along",
    rebalance: "stays",
    lostNode: "waits",
    repair: "withheld",
  },
  "a stack's volume without a label": {
    deploy: "asks",
    remount: "asks",
    upAfterDown: "only at its home",
    backup: "names the home",
    stackDeploy: "warns",
    update: "stops first",
    overlap: "stops first",
    rollback: "asks",
    undo: "stops",
    prune: "returns to it",
    drain: "takes it along",
    rebalance: "stays",
    lostNode: "waits",
    repair: "withheld",
  },
  "a volume that stays": {
    deploy: "asks",
    remount: "asks",
    upAfterDown: "only at its home",
    backup: "names the home",
    stackDeploy: "warns",
    update: "stops first",
    overlap: "starts first",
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
    remount: "asks",
    upAfterDown: "runs",
    backup: "unguarded",
    stackDeploy: "goes on",
    update: "stops first",
    overlap: "starts first",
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
    remount: "asks",
    upAfterDown: "only at its home",
    backup: "names the home",
    stackDeploy: "goes on",
    update: "stops first",
    overlap: "starts first",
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
    remount: "asks",
    upAfterDown: "only at its home",
    backup: "names the home",
    stackDeploy: "warns",
    update: "stops first",
    overlap: "starts first",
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
    remount: "asks",
    upAfterDown: "runs",
    backup: "unguarded",
    stackDeploy: "goes on",
    update: "stops first",
    overlap: "starts first",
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
    remount: "goes on",
    upAfterDown: "refused",
    backup: "names the home",
    stackDeploy: "warns",
    update: "stops first",
    overlap: "starts first",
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
    remount: "goes on",
    upAfterDown: "runs",
    backup: "unguarded",
    stackDeploy: "warns",
    update: "stops first",
    overlap: "stops first",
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
    remount: "goes on",
    upAfterDown: "refused",
    backup: "names the home",
    stackDeploy: "goes on",
    update: "stops first",
    overlap: "starts first",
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
    remount: "goes on",
    upAfterDown: "runs",
    backup: "unguarded",
    stackDeploy: "goes on",
    update: "starts first",
    overlap: "starts first",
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
    remount: { empty: "goes on", data: "asks" },
    upAfterDown: { empty: "runs", data: "refused" },
    backup: { empty: "unguarded", data: "names the home" },
    stackDeploy: { empty: "goes on", data: "warns" },
    update: { empty: "starts first", data: "stops first" },
    overlap: "starts first",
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
    remount: "asks",
    upAfterDown: "only at its home",
    backup: "names the folder",
    stackDeploy: "goes on",
    update: "stops first",
    overlap: "starts first",
    rollback: "asks",
    undo: "stops",
    prune: "returns to it",
    drain: "waits",
    rebalance: "stays",
    lostNode: "waits",
    repair: "withheld",
  },
  "a read-only host folder": {
    deploy: "goes on",
    remount: "goes on",
    upAfterDown: "runs",
    backup: "unguarded",
    stackDeploy: "goes on",
    update: "starts first",
    overlap: "starts first",
    rollback: "goes on",
    undo: "goes on",
    prune: "returns to it",
    drain: "moves",
    rebalance: "stays",
    lostNode: "fails over",
    repair: "offered",
  },
  "a host folder with a hostname constraint": {
    deploy: "goes on",
    remount: "asks",
    upAfterDown: "runs",
    backup: "unguarded",
    stackDeploy: "goes on",
    update: "stops first",
    overlap: "starts first",
    rollback: "asks",
    undo: "stops",
    prune: "returns to it",
    drain: "waits",
    rebalance: "stays",
    lostNode: "waits",
    repair: "withheld",
  },
  "a host folder in the long syntax": {
    deploy: "goes on",
    remount: "asks",
    upAfterDown: "runs",
    backup: "unguarded",
    stackDeploy: "goes on",
    update: "stops first",
    overlap: "starts first",
    rollback: "asks",
    undo: "stops",
    prune: "returns to it",
    drain: "waits",
    rebalance: "stays",
    lostNode: "waits",
    repair: "withheld",
  },
  "a database's folder in the long syntax": {
    deploy: "goes on",
    remount: "asks",
    upAfterDown: "runs",
    backup: "unguarded",
    stackDeploy: "goes on",
    update: "stops first",
    overlap: "refused",
    rollback: "asks",
    undo: "stops",
    prune: "returns to it",
    drain: "waits",
    rebalance: "stays",
    lostNode: "waits",
    repair: "withheld",
  },
  "a volume with o: bind": {
    deploy: "goes on",
    remount: "asks",
    upAfterDown: "runs",
    backup: "unguarded",
    stackDeploy: "goes on",
    update: "stops first",
    overlap: "starts first",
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
    remount: "asks",
    upAfterDown: "runs",
    backup: "unguarded",
    stackDeploy: "goes on",
    update: "stops first",
    overlap: "stops first",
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
    remount: "goes on",
    upAfterDown: "runs",
    backup: "unguarded",
    stackDeploy: "goes on",
    update: "starts first",
    overlap: "starts first",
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
    remount: "goes on",
    upAfterDown: "runs",
    backup: "unguarded",
    stackDeploy: "goes on",
    update: "starts first",
    overlap: "starts first",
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
    remount: "goes on",
    upAfterDown: "runs",
    backup: "unguarded",
    stackDeploy: "goes on",
    update: "starts first",
    overlap: "starts first",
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

/** These change nothing, so the rows of a kind share one site for them. */
const readOnly: ReadonlyArray<Operation> = ["deploy", "remount", "backup", "stackDeploy", "rebalance"]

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

  const sharedSites = new Map<boolean, Site>()
  afterAll(() => sharedSites.clear())

  function read(operation: Operation, hasData: boolean): string {
    const site = sharedSites.get(hasData) ?? new Site(kinds[kind], hasData).opened()
    const { index } = site.store
    sharedSites.set(hasData, site)
    const answer = operations[operation](site)
    expect(site.store.index, `${operation} has changed a site that other rows use`).toBe(index)
    return answer
  }

  it.each(cells)("in $operation, $content: $answer", ({ operation, content, answer }) => {
    const hasData = content !== "empty"
    const given = readOnly.includes(operation)
      ? read(operation, hasData)
      : operations[operation](new Site(kinds[kind], hasData))
    expect(given).toBe(answer)
  })
})

it.each(Object.entries(rowOf))("the model's kind %s is tried as %s", (kind, row) => {
  const { Services } = new Site(kinds[row], false).wanted()
  expect(Services.flatMap(usesOf).map((use) => use.kind)).toContain(kind)
})

it("is the table of docs/reference/volumes.md (vitest --update writes it)", async () => {
  const words: Readonly<Record<string, string>> = { "names it": "leaves it, and warns", moves: "moves the task" }
  const rows = Object.entries(table).map(([kind, { update, drain, lostNode, deploy }]) => {
    const answers = [update, drain, lostNode, deploy].map((cell) => (typeof cell === "string" ? cell : cell.data))
    return `| ${[kind, ...answers.map((answer) => words[answer] ?? answer)].join(" | ")} |\n`
  })
  const place = /^(\| Mount \|.*\n.*\n)(\|.*\n)*/m
  const page = readFileSync("docs/reference/volumes.md", "utf8")
  expect(page).toMatch(place)
  await expect(page.replace(place, `$1${rows.join("")}`)).toMatchFileSnapshot("../../../docs/reference/volumes.md")
})
