import { spawnSync } from "node:child_process"
import { existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join, resolve } from "node:path"
import { beforeAll, describe, expect, it, onTestFinished } from "vitest"
import { mustBeBuilt } from "../../../support/processes.ts"

beforeAll(mustBeBuilt)

const node24 = "/opt/node24/bin/node"
const jest = "/opt/drydock-testbed/jest/bin/jest"
const once =
  '{ schedule: { seed: 1, size: 2, latency_ms: 1, drift: 0, steps: [{ at_ms: 500, do: "crash", host: "n1", for_ms: 50 }] } }'

function run(node: string, { head = "", start = "", options = once, tail = "" }) {
  const input = `
    import { assertElection } from "drydock/chaos"
    import fc from "fast-check"
    import { createRequire } from "node:module"
    const require = createRequire(process.cwd() + "/")
    ${head}
    async function start({ id, folder }) {
      ${start}
      return () => ({ leads: id === "n1" })
    }
    console.log((await assertElection(fc, { timeout_ms: 100, checks: ["recovery"], start }, ${options})).summary)
    ${tail}`
  const { status, stdout, stderr } = spawnSync(node, ["--input-type=module"], { input, encoding: "utf8" })
  expect(status, stderr).toBe(0)
  return { stdout, stderr }
}

const locking = (Database: string) => `
  const db = (globalThis[process.pid] = new (${Database})(folder + "/db", { timeout: 0 }))
  db.exec("begin exclusive")`

const passed = 'Passed "recovery" in 1 run, with 1 fault and 2 elections.\n'

it("a crash closes a database of better-sqlite3 that is loaded in start", () => {
  expect(run(process.execPath, { start: locking('require("better-sqlite3")') }).stdout).toBe(passed)
})

it("another addon is named once, with the line that calls it", () => {
  const start = 'require("lightningcss").transformStyleAttribute({ code: Buffer.from("color: red") })'
  expect(run(process.execPath, { start }).stdout).toMatch(
    /^Passed.*\nWarning: n1 called a native addon.* \(at .*lightningcss.*:\d+\).*\n$/,
  )
})

it("a long search prints the seed that repeats it", () => {
  // The function is taken before the search refuses it.
  const head = "let isSlow = true; const { wait } = Atomics"
  const start = "if (isSlow) wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1_100); isSlow = false"
  const first = run(process.execPath, { head, start, options: "{ numRuns: 10 }" })
  const [seed] = /seed: \d+/.exec(first.stderr) ?? []
  expect(run(process.execPath, { head, start, options: `{ numRuns: 10, ${seed} }` })).toEqual({
    stdout: first.stdout,
    stderr: "",
  })
})

describe.skipIf(!existsSync(node24) && !process.env.CI)("with Node 24, if it is in /opt/node24", () => {
  it.for([
    ['import { DatabaseSync } from "node:sqlite"', "DatabaseSync"],
    ['const { DatabaseSync } = require("node:sqlite")', "DatabaseSync"],
    ["", 'require("node:sqlite").DatabaseSync'],
    ["", 'process.getBuiltinModule("node:sqlite").DatabaseSync'],
    ["", "(await import('node:sqlite')).DatabaseSync"],
  ] as const)("a crash closes a database after %j of %s", ([head, Database]) => {
    expect(run(node24, { head, start: locking(Database) }).stdout).toBe(passed)
  })

  it("a test may close its nodes' databases itself, at the next boot and at its end", () => {
    const head = 'import { DatabaseSync } from "node:sqlite"; const opened = {}'
    const start = `opened[id]?.close(); ${locking("DatabaseSync")}; opened[id] = db`
    const tail = "for (const db of Object.values(opened)) db.close()"
    expect(run(node24, { head, start, tail }).stdout).toBe(passed)
  })

  it("a crash ends an unfinished read of a tag store", () => {
    const start = `${locking('require("node:sqlite").DatabaseSync')}
      db.exec("create table if not exists votes (name); insert into votes values (1), (2); commit")
      db.rows = db.createTagStore().iterate\`select * from votes\`
      db.rows.next()`
    expect(run(node24, { start }).stdout).toBe(passed)
  })

  it.skipIf(!existsSync(jest))(
    "under jest, a node that loads a module is not blamed for jest's native resolver",
    () => {
      const cwd = mkdtempSync(join(tmpdir(), "drydock-jest-"))
      onTestFinished(() => rmSync(cwd, { recursive: true }))
      mkdirSync(join(cwd, "node_modules"))
      symlinkSync(resolve("."), join(cwd, "node_modules/drydock"))
      symlinkSync(resolve("node_modules/fast-check"), join(cwd, "node_modules/fast-check"))
      const test = `test("elects", async () => {
      function start({ id, folder }) {
        ${locking('require("./storage.js").DatabaseSync')}
        return () => ({ leads: id === "n1" })
      }
      const election = { timeout_ms: 100, checks: ["recovery"], start }
      const { summary } = await require("drydock/chaos").assertElection(require("fast-check"), election, ${once})
      process.stdout.write(summary)
    }, 600_000)`
      writeFileSync(join(cwd, "election.test.js"), test)
      writeFileSync(join(cwd, "storage.js"), 'module.exports = require("node:sqlite")')
      writeFileSync(
        join(cwd, "package.json"),
        JSON.stringify({ jest: { setupFiles: ["drydock/sim/async"], transform: {} } }),
      )

      const { stdout, stderr } = spawnSync(node24, ["--experimental-vm-modules", jest], { cwd, encoding: "utf8" })
      expect(stdout, stderr).toBe(passed.trimEnd())
    },
  )

  it("an election without SQLite loads none", () => {
    const tail =
      "console.log([...process.moduleLoadList, ...Object.keys(require.cache)].filter((name) => /sqlite/.test(name)))"
    expect(run(node24, { tail }).stdout).toBe(`${passed}[]\n`)
  })

  it("the global WebSocket needs no allowance, and its shared timer has a remedy of its own", () => {
    const start = `
      new WebSocketServer({ port: 7000 }).on("connection", (socket) => socket.on("error", () => {}))
      const greet = ({ target }) => (target.send("hello"), target.close())
      setTimeout(() => (new WebSocket("ws://n2:7000").onopen = greet), id === "n1" ? 100 : 2_000)`
    const { stdout } = run(node24, {
      head: 'import { WebSocketServer } from "ws"',
      start,
      options: once.replace("at_ms: 500", "at_ms: 3_000"),
    })
    expect(stdout).toMatch(/^Passed.*\nWarning: n\d used Node's global WebSocket.*from "ws".*\n$/)
  })
})
