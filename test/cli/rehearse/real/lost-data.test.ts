import fc from "fast-check"
import { describe, expect, it } from "vitest"
import type { RunResult } from "../../../../cli/rehearse/real/check-runs.ts"
import { Memory, worstOf } from "../../../../cli/rehearse/real/memory.ts"
import type { Mode } from "../../../../cli/rehearse/real/mode.ts"
import { unsavedFolders } from "../../../../cli/rehearse/real/unsaved.ts"
import type { WrittenFile } from "../../../../client/container-nodes/written-files.ts"

describe("the files that a restart loses", () => {
  const sqlite = "SQLite format 3\0"
  const file = (path: string, head = "text", size_bytes = 10): WrittenFile => ({ path, head, size_bytes, isNew: true })
  const created = (path: string): WrittenFile => ({ ...file(path), entries: 1 })
  const ofImage = (path: string, entries: number): WrittenFile => ({ ...file(path), entries, isNew: false })

  it("begin with a database, which is known by its content and not by its name", () => {
    const folders = ["/srv", "/srv/data", "/srv/uploads", "/srv/uploads/2027"].map(created)
    const files = [
      file("/srv/uploads/2027/a.sqlite", "JFIF", 900),
      file("/srv/data/x", sqlite),
      file("/srv/data/x-wal"),
    ]
    expect(unsavedFolders([...folders, ...files])).toEqual([
      { folder: "/srv/data", database: "SQLite", example: "/srv/data/x", files: 2, size_bytes: 20, isShared: false },
      { folder: "/srv/uploads", example: "/srv/uploads/2027/a.sqlite", files: 1, size_bytes: 900, isShared: false },
    ])
  })

  it("have one folder for all of Postgres", () => {
    const files = ["/pg/PG_VERSION", "/pg/base/1/PG_VERSION"].map((path) => file(path, "17\n"))
    expect(unsavedFolders([ofImage("/pg", 2), created("/pg/base"), created("/pg/base/1"), ...files])).toMatchObject([
      { folder: "/pg", database: "PostgreSQL", files: 2, isShared: false },
    ])
  })

  it("are marked if a volume would hide the image's code", () => {
    expect(unsavedFolders([ofImage("/app", 9), file("/app/db", sqlite)])).toMatchObject([{ isShared: true }])
  })

  it.each([
    file("/tmp/upload"),
    file("/run/nginx.pid"),
    file("/var/log/nginx/access"),
    file("/app/server.log.1"),
    file("/root/.cache/index", sqlite),
    file("/app/__pycache__/a.pyc"),
    file("/app/ready", "", 0),
    { ...file("/etc/nginx/conf.d/default.conf"), isNew: false },
  ])("leave out $path", (written) => expect(unsavedFolders([written])).toEqual([]))

  it.each([file("/tmp/app.db", sqlite), file("/kafka/0000.log"), file("/app/catalog/a"), file("/etc/ssh/key")])(
    "include $path",
    (written) => expect(unsavedFolders([written])).toHaveLength(1),
  )
})

describe("a check that writes and verifies data", () => {
  const result = (passes: boolean): RunResult => ({ verdict: passes ? "passed" : "failed", output: ["no row"] })

  it("writes once, reports a loss after three failures, and then writes again", async () => {
    const modes: Array<Mode> = []
    let hasRow = false
    const memory = new Memory("check", async (mode) => {
      if (mode) modes.push(mode)
      hasRow ||= mode === "write"
      return result(mode !== "verify" || hasRow)
    })
    await memory.recall()
    expect((await memory.recall()).state).toBe("kept")
    expect(modes.splice(0)).toEqual(["write", "verify", "verify"])

    hasRow = false
    expect(await memory.recall()).toEqual({
      state: "lost",
      reason: "check fails with DRYDOCK_REHEARSAL=verify: no row",
    })
    expect(modes).toEqual(["verify", "verify", "verify", "write", "verify"])
    expect((await memory.recall()).state).toBe("kept")
  })

  it.each(["write", "verify"])("blames no scenario if it can never %s", async (broken) => {
    const memory = new Memory("check", async (mode) => result(mode !== broken))
    expect([(await memory.recall()).state, (await memory.recall()).state]).toEqual(["broken", "unknown"])
  })

  it("reports no loss if it ignores the variable, whichever of several replicas are broken", () =>
    fc.assert(
      fc.asyncProperty(fc.array(fc.boolean(), { minLength: 1, maxLength: 8 }), async (replicas) => {
        let turn = -2
        const memory = new Memory("check", async () => result(turn++ < 0 || replicas[turn % replicas.length] === true))
        await memory.recall()
        expect((await memory.recall()).state).not.toBe("lost")
      }),
    ))
})

it("names every check that has lost its data, and each once", () => {
  const lost = (reason: string) => ({ state: "lost", reason, output: [`${reason}!`] }) as const
  const first = worstOf([undefined, { state: "unknown", reason: "down" }, lost("no login"), lost("no page")])
  expect(first).toEqual({ state: "lost", reason: "no login; no page", output: ["no login!", "no page!"] })
  expect(worstOf([first, lost("no page")])).toEqual(first)
  expect(worstOf([{ state: "kept", reason: "" }])).toBeUndefined()
})
