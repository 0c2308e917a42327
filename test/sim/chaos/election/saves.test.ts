import { randomFillSync } from "node:crypto"
import fs from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import fc from "fast-check"
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest"
import { always, assertElection, type ElectionNode, type ElectionRun } from "../../../../sim/chaos/index.ts"
import { fixedLeader, play } from "./support.ts"

const Database =
  Object(process.getBuiltinModule("node:sqlite")).DatabaseSync ?? (await import("better-sqlite3")).default

beforeEach(() => void vi.spyOn(console, "warn").mockImplementation(() => {}))
afterEach(() => void vi.restoreAllMocks())

const crash = { at_ms: 100, do: "crash", host: "n1", for_ms: 50 } as const
const warningsOf = ({ summary }: { summary: string }) => summary.split("\n").slice(1)
const here = String.raw`saves\.test\.ts:\d+:\d+\)`

function open(folder: string) {
  const db = new Database(join(folder, "votes.db"), { timeout: 0 })
  db.exec("pragma locking_mode = exclusive; pragma synchronous = off; create table if not exists votes (name)")
  return db
}

const rowsOf = (db: ReturnType<typeof open>) => db.prepare("select group_concat(name) as names from votes").get().names

describe("a crash", () => {
  it.for(["delete", "wal"])(
    "keeps commits, and ends locks, reads and transactions, with the journal mode %s",
    async (mode) => {
      const found: Array<unknown> = []
      const opened: Array<unknown> = []
      const main = ({ id, folder }: ElectionNode) => {
        const db = open(folder)
        opened.push(db)
        if (id === "n1") found.push(rowsOf(db))
        db.exec(
          `pragma journal_mode = ${mode}; insert into votes values ('kept'); begin; insert into votes values ('lost')`,
        )
        db.prepare("select * from votes").iterate().next()
      }
      expect(warningsOf(await play(fixedLeader(main), crash))).toEqual([])
      expect(found).toEqual([null, "kept"])
      for (const db of opened) expect(() => rowsOf(db)).toThrow("not open")
    },
  )

  it("lets the test's checks read the commits of a node that is down", async () => {
    const databases = new Map()
    const whileDown = new Set()
    const check = always<ElectionRun>("it reads", ({ nodes }) => {
      const rows = databases.has("n1") && rowsOf(databases.get("n1"))
      if (nodes[0]?.state === "down") whileDown.add(rows)
      return true
    })
    const main = ({ id, folder }: ElectionNode) => {
      databases.set(id, open(folder))
      databases.get(id).exec("insert into votes values ('kept'); begin; insert into votes values ('lost')")
    }
    await play({ ...fixedLeader(main), checks: ["recovery", check] }, crash)
    expect([...whileDown]).toEqual(["kept"])
    expect(() => rowsOf(databases.get("n1"))).toThrow("not open")
  })

  it.for(["the test has opened", "nodes share"])("leaves a connection alone that %s, and warns", async (whose) => {
    const elsewhere = fs.mkdtempSync(join(tmpdir(), "drydock-saves-"))
    onTestFinished(() => fs.rmSync(elsewhere, { recursive: true }))
    let db = whose === "nodes share" ? undefined : open(elsewhere)
    const main = (node: ElectionNode) => {
      db ??= open(node.folder)
      rowsOf(db)
    }
    expect(warningsOf(await play(fixedLeader(main), crash))).toEqual([
      expect.stringMatching(`votes.db.*${here}.*node.folder`),
    ])
    expect(rowsOf(db)).toBeNull()
    db.close()
  })
})

it("a database outside the folder gets a warning, and one in memory does not", async () => {
  const elsewhere = fs.mkdtempSync(join(tmpdir(), "drydock-saves-"))
  onTestFinished(() => fs.rmSync(elsewhere, { recursive: true }))
  const outside = await play(fixedLeader(() => open(elsewhere).close()))
  expect(warningsOf(outside)).toEqual([expect.stringMatching(`votes.db, outside its folder .*${here}`)])
  expect(warningsOf(await play(fixedLeader(() => new Database(":memory:").exec("select 1"))))).toEqual([])
})

const files = fs.promises

async function writeAt(path: string, ...positions: Array<number>) {
  const file = await files.open(path, "w")
  await Promise.all(positions.map((at) => file.write("a", at)))
}

it.for<[string, boolean, (path: string) => unknown]>([
  ["two writes at once", true, (path) => [files.writeFile(path, "a"), fs.writeFile(path, "b", () => {})]],
  ["a synchronous write beside another", true, (path) => [files.writeFile(path, "a"), fs.writeFileSync(path, "b")]],
  ["two writes at one position", true, (path) => writeAt(path, 0, 0)],
  ["writes at different positions", false, (path) => writeAt(path, 0, 1)],
  ["writes in turn", false, (path) => files.writeFile(path, "a").then(() => files.writeFile(path, "b"))],
  ["writes to two files", false, (path) => [files.writeFile(path, "a"), files.writeFile(`${path}2`, "b")]],
])("whether %s overlap is %s", async ([, overlaps, write]) => {
  const result = await play(fixedLeader(({ folder }) => write(join(folder, "state"))))
  expect(warningsOf(result)).toEqual(overlaps ? [expect.stringMatching(`overlapping writes to state .*${here}`)] : [])
})

it("a slow disk counts as a fault only if it delays a save", async () => {
  const search = (save: (path: string, text: string) => unknown) => {
    const spec = fixedLeader(({ folder }) => setInterval(() => save(join(folder, `${Math.random()}`), ""), 200))
    return assertElection(fc, { ...spec, faults: ["disk"], sizes: [3] }, { seed: 1, numRuns: 5 })
  }
  expect((await search((...args) => fs.writeFileSync(...args))).summary).toMatch(
    new RegExp(`with 0 faults.*Not tested.*"disk".*${here}.*"freeze"`),
  )
  expect((await search((...args) => files.writeFile(...args))).summary).toMatch(
    /with [1-9]\d* faults and 5 elections\.$/,
  )
})

it.for(["recovery", "term"] as const)(
  "with the check %s, a report begins with a start that has not returned",
  async (check) => {
    const spec = { timeout_ms: 100, checks: [check], start: () => new Promise<never>(() => {}) }
    await expect(play(spec)).rejects.toThrow(/^no node's start\(\) has returned/)
    await expect(play({ ...spec, start: () => Promise.reject(new Error("no")) })).rejects.toThrow(
      /^error: n1 did not catch/,
    )
  },
)

it("random bytes that the seed does not decide are reported with their line", async () => {
  await expect(play(fixedLeader(() => randomFillSync(Buffer.alloc(1))))).rejects.toThrow(
    new RegExp(`random bytes.*${here}`),
  )
})
