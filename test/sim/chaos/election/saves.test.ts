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

  it("lets a check open the database of a node that is down", async () => {
    const folders = new Map<string, string>()
    const whileDown = new Set()
    const check = always<ElectionRun>("it reads", ({ nodes }) => {
      const folder = folders.get("n1")
      if (folder === undefined || nodes[0]?.state !== "down") return true
      const db = open(folder)
      whileDown.add(rowsOf(db))
      db.close()
      return true
    })
    const main = ({ id, folder }: ElectionNode) => {
      folders.set(id, folder)
      open(folder).exec("insert into votes values ('kept'); begin; insert into votes values ('lost')")
    }
    await play({ ...fixedLeader(main), checks: ["recovery", check] }, crash)
    expect([...whileDown]).toEqual(["kept"])
  })

  it("lets no code of the dead process write", async () => {
    const found: Array<unknown> = []
    const main = ({ id, folder }: ElectionNode) => {
      const db = open(folder)
      if (id !== "n1" || found.push(rowsOf(db)) > 1) return
      try {
        process.exit(1)
      } finally {
        db.exec("insert into votes values ('late')")
      }
    }
    await play(fixedLeader(main))
    expect(found).toEqual([null, null])
  })

  it("lets the next process leave WAL mode", async () => {
    const modes: Array<unknown> = []
    const main = ({ folder }: ElectionNode) => {
      const db = new Database(join(folder, "votes.db"), { timeout: 0 })
      const mode = modes.length < 2 ? "wal" : "delete"
      modes.push(db.prepare(`pragma journal_mode = ${mode}`).get().journal_mode)
      db.exec("create table if not exists votes (name)")
    }
    await play(fixedLeader(main), crash)
    expect(modes).toEqual(["wal", "wal", "delete"])
  })

  it.for(["normal", "exclusive"])(
    "only rolls back a connection that a module keeps for its node, with the locking mode %s",
    async (mode) => {
      const connect = (folder: string) => {
        const db = new Database(join(folder, "kept.db"))
        onTestFinished(() => void db.close())
        db.exec(`pragma locking_mode = ${mode}; pragma synchronous = off; pragma journal_mode = wal`)
        db.exec("create table votes (name)")
        return { db, insert: db.prepare("insert into votes values (?)") }
      }
      const kept: Record<string, ReturnType<typeof connect>> = {}
      const found: Array<unknown> = []
      const spec = fixedLeader(({ id, folder }) => {
        open(folder)
        kept[id] ??= connect(folder)
        const { db, insert } = kept[id]
        if (id === "n1") found.push(rowsOf(db))
        insert.run("kept")
        db.exec("begin")
        insert.run("lost")
      })
      const result = await play(spec, crash, { ...crash, at_ms: 300 })
      expect(found).toEqual([null, "kept", "kept,kept"])
      expect(warningsOf(result)).toEqual([expect.stringMatching(`its own earlier process opened .*${here}`)])
      expect((await assertElection(fc, spec, { seed: 1, numRuns: 15 })).runs).toBe(15)
    },
  )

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

it("a search closes the databases of its earlier runs as it goes, and the rest at its end", async () => {
  const opened: Array<ReturnType<typeof open>> = []
  const countOpen = () => opened.filter((db) => db.isOpen ?? db.open).length
  let most = 0
  const spec = fixedLeader(({ folder }) => {
    opened.push(open(folder))
    most = Math.max(most, countOpen())
  })
  await assertElection(fc, spec, { seed: 1, numRuns: 25 })
  expect(most).toBeLessThan(opened.length / 2)
  expect(countOpen()).toBe(0)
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
