import fs from "node:fs"
import fsp from "node:fs/promises"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { Readable } from "node:stream"
import { text } from "node:stream/consumers"
import { pipeline } from "node:stream/promises"
import { pathToFileURL } from "node:url"
import { promisify } from "node:util"
import fc from "fast-check"
import { transform } from "sucrase"
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest"
import { assertElection, type ElectionNode, type ElectionSpec } from "../../../../sim/chaos/index.ts"
import { fixedLeader, play } from "./support.ts"

beforeEach(() => void vi.spyOn(console, "warn").mockImplementation(() => {}))
afterEach(() => vi.restoreAllMocks())

const onFirst = (main: (node: ElectionNode) => unknown) => fixedLeader((node) => node.id === "n1" && main(node))

function realFolder(): string {
  const folder = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), "drydock-test-")))
  onTestFinished(() => fs.rmSync(folder, { recursive: true }))
  return folder
}

/** All arguments that a callback gets. */
const call = (name: string, ...args: Array<unknown>) =>
  new Promise<Array<unknown>>((resolve) => Object(fs)[name](...args, (...results: Array<unknown>) => resolve(results)))

const codeOf = (error: unknown): unknown => Object(error).code

const scripts: Record<string, (at: (name: string) => string) => Promise<unknown>> = {
  async "whole files with promises"(at) {
    const made = await fsp.mkdir(at("a/b"), { recursive: true })
    await fsp.writeFile(at("a/b/one"), "1")
    await fsp.appendFile(pathToFileURL(at("a/b/one")), Buffer.from("2"))
    await fsp.rename(at("a/b/one"), at("a/two"))
    await fsp.copyFile(at("a/two"), at("three"))
    await fsp.writeFile(at("four"), Readable.from(["x", "y"]))
    await fsp.rm(at("a/b"), { recursive: true })
    const contents = [await fsp.readFile(at("three"), "utf8"), await fsp.readFile(at("four"))]
    return [made === at("a"), contents, await fsp.readdir(at("a")), (await fsp.stat(at("three"))).size]
  },
  async errors(at) {
    await fsp.writeFile(at("taken"), "")
    const failures = [
      () => fsp.readFile(at("missing")),
      () => fsp.open(at("taken"), "wx"),
      () => fsp.mkdir(at("taken")),
      () => fsp.access(at("missing")),
      () => promisify(fs.unlink)(at("missing")),
      () => fsp.writeFile(at("stopped"), "", { signal: AbortSignal.abort() }),
    ]
    const codes = []
    for (const fail of failures) codes.push(await fail().catch(codeOf))
    return codes
  },
  async "descriptors with callbacks"(at) {
    const [, fd] = await call("open", at("log"), "w+")
    return [
      await call("write", fd, "hello"),
      await call("write", fd, Buffer.from("big world"), 3, 6, 5),
      await call("writev", fd, [Buffer.from("H"), Buffer.from("E")], 0),
      await call("fsync", fd),
      await call("read", fd, Buffer.alloc(4), 0, 4, 1),
      await call("read", fd, { buffer: Buffer.alloc(3), position: 6 }),
      await call("ftruncate", fd, 7),
      await call("close", fd),
      await call("readFile", at("log"), "utf8"),
      await call("exists", at("log")),
    ]
  },
  async "promisified calls"(at) {
    const fd = await promisify(fs.open)(at("log"), "w+")
    const written = await promisify(fs.write)(fd, "hello")
    const read = await promisify(fs.read)(fd, Buffer.alloc(2), 0, 2, 0)
    await promisify(fs.close)(fd)
    return [written, read, await promisify(fs.exists)(at("log"))]
  },
  async handles(at) {
    const file = await fsp.open(at("log"), "a+")
    const results = [await file.write("one\n"), await file.appendFile("two\n"), await file.sync()]
    const { bytesRead, buffer } = await file.read(Buffer.alloc(3), 0, 3, 4)
    const { size } = await file.stat()
    await file.close()
    await file.close()
    const lines = []
    for await (const line of (await fsp.open(at("log"))).readLines()) lines.push(line)
    return [results, bytesRead, buffer, size, file.fd, await file.write("late").catch(codeOf), lines]
  },
  async streams(at) {
    await pipeline(Readable.from(["a", "b".repeat(100_000)]), fs.createWriteStream(at("log")))
    const file = await fsp.open(at("log"), "a")
    await pipeline(Readable.from(["c"]), file.createWriteStream())
    return [await text(fs.createReadStream(at("log"))), file.fd]
  },
}

describe("the folder of a node", () => {
  it.each(Object.entries(scripts))("behaves as a real one with %s", async (_, script) => {
    const real = realFolder()
    const expected = await script((name) => join(real, name))
    let found: unknown
    const { summary } = await play(onFirst(async ({ folder }) => (found = await script((name) => join(folder, name)))))
    expect(found).toEqual(expected)
    expect(summary).not.toContain("Warning")
  })

  it("is its own, is empty in each run, survives its restarts, and is removed afterwards", async () => {
    const found: Array<string> = []
    const folders = new Set<string>()
    const spec = fixedLeader(({ id, folder }) => {
      folders.add(folder)
      found.push(`${id}: ${fs.readdirSync(folder)}`)
      fs.writeFileSync(join(folder, id), "")
    })
    for (const _ of [1, 2]) await play(spec, { do: "crash", host: "n1", at_ms: 50, for_ms: 0 })
    expect(found).toEqual(["n1: ", "n2: ", "n1: n1", "n1: ", "n2: ", "n1: n1"])
    expect([...folders].filter((folder) => fs.existsSync(join(folder, "../../..")))).toEqual([])
  })

  it("is saved to after a crash that has left a write in a module's queue for its path", async () => {
    const queues = new Map<string, Promise<unknown>>()
    let saves = 0
    const spec = onFirst(({ folder }) =>
      setTimeout(() => {
        const path = join(fs.realpathSync(folder), "vote")
        const saved = Promise.resolve(queues.get(path)).then(async () => {
          for (let step = 0; step < 20; step++) await fsp.writeFile(path, "")
          saves++
        })
        queues.set(path, saved)
      }, 45),
    )
    await play(spec, { do: "crash", host: "n1", at_ms: 50, for_ms: 0 })
    expect(saves).toBe(1)
  })

  it("stays its own under the path of its first process, after fifty restarts", async () => {
    let first: string | undefined
    let found = ""
    const spec = onFirst(async ({ folder }) => {
      first ??= folder
      await fsp.appendFile(join(first, "boots"), "x")
      found = await fsp.readFile(join(folder, "boots"), "utf8")
    })
    const crashes = Array.from({ length: 50 }, (_, i) => ({ host: "n1", at_ms: 20 * (i + 1), for_ms: 0 }))
    const { summary } = await play(spec, ...crashes.map((step) => ({ do: "crash" as const, ...step })))
    expect(found).toBe("x".repeat(51))
    expect(summary).not.toContain("Warning")
  })

  it("loses an asynchronous write that a crash comes before, and keeps a synchronous one", async () => {
    const found: Array<unknown> = []
    const spec = onFirst(({ folder }) => {
      found.push(fs.readdirSync(folder))
      setTimeout(() => {
        fs.writeFileSync(join(folder, "now"), "")
        fs.writeFile(join(folder, "later"), "", () => found.push("called back"))
      }, 50)
    })
    await play(spec, { do: "crash", host: "n1", at_ms: 50, for_ms: 0 })
    expect(found).toEqual([[], ["now"], "called back"])
  })

  it("is slowed by the step disk", async () => {
    const took: Array<number> = []
    const spec = fixedLeader(({ folder }) =>
      setTimeout(async () => {
        for (const _ of [1, 2, 3]) await fsp.writeFile(join(folder, "vote"), "")
        took.push(performance.now() - 10)
      }, 10),
    )
    await play(spec, { do: "disk", host: "n1", at_ms: 0, for_ms: 400 })
    expect(took[0]).toBeLessThanOrEqual(15)
    expect(took[1]).toBeGreaterThan(30)
  })

  it("has its descriptors closed by a crash, and at the end", async () => {
    const opened: Array<number> = []
    const isOpen = (fd: number): boolean => fs.existsSync(`/dev/fd/${fd}`)
    const wasOpen: Array<boolean> = []
    const spec = onFirst(async ({ folder }) => {
      wasOpen.push(...opened.splice(0).map(isOpen))
      opened.push(fs.openSync(join(folder, "a"), "w"), (await fsp.open(join(folder, "b"), "w")).fd)
    })
    await play(spec, { do: "crash", host: "n1", at_ms: 50, for_ms: 0 })
    expect([...wasOpen, ...opened.map(isOpen)]).toEqual([false, false, false, false])
  })
})

describe("files elsewhere", () => {
  it.each<[string, (path: string) => unknown]>([
    ["writeFileSync", (path) => fs.writeFileSync(path, "")],
    ["a callback", (path) => fs.appendFile(path, "", () => {})],
    ["a handle", async (path) => (await fsp.open(path, "w")).close()],
    ["a stream", (path) => fs.createWriteStream(path).end()],
  ])("are real, and a write with %s gets one warning", async (_, write) => {
    const path = join(realFolder(), "vote")
    const { summary } = await play(fixedLeader(() => write(path)))
    expect(summary.split("\n").slice(1)).toEqual([
      expect.stringMatching(/^Warning: n1 wrote to .*vote, outside its folder.*node\.folder\.$/),
    ])
    expect(fs.existsSync(path)).toBe(true)
  })

  it("get their warning in the error of a run that they have made unrepeatable", async () => {
    const path = join(realFolder(), "vote")
    const spec = onFirst(() => [fsp.writeFile(path, "1"), fsp.writeFile(path, "2")])
    await expect(play(spec)).rejects.toThrow(/can end in any order.*Warning: n1 wrote to .*node\.folder\.$/s)
  })

  it("are read without a warning", async () => {
    const { summary } = await play(fixedLeader(({ folder }) => [folder, fsp.readFile("package.json")]))
    expect(summary).not.toContain("Warning")
  })
})

const savers: Record<string, (path: string, json: string) => Promise<unknown>> = {
  promises: (path, json) => fsp.writeFile(path, json),
  callbacks: (path, json) => call("writeFile", path, json),
}

/** The example's majority vote with its ballot in a file, and with one piece of its source replaced. */
function voteInFile(saver: string, right = "", wrong = ""): ElectionSpec {
  const source = fs.readFileSync("examples/testing/vote.js", "utf8")
  expect(source).toContain(right)
  const { code } = transform(source.replace(right, wrong), { transforms: ["imports"] })
  const { vote } = new Function("exports", `${code}; return exports`)({})
  function start(node: ElectionNode) {
    const path = join(node.folder, "ballot.json")
    const get = () => (fs.existsSync(path) ? JSON.parse(fs.readFileSync(path, "utf8")) : undefined)
    return vote({
      ...node,
      disk: { get, set: (_: string, value: unknown) => savers[saver]?.(path, JSON.stringify(value)) },
    })
  }
  return { timeout_ms: 300, checks: ["term", "recovery", "failover"], start }
}

describe.each(Object.keys(savers))("a vote that is saved to a file with %s", (saver) => {
  it("passes if it is correct", async () => {
    await expect(assertElection(fc, voteInFile(saver), { seed: 1, numRuns: 30 })).resolves.toMatchObject({ runs: 30 })
  })

  it.each([
    ["replies before the save", "await disk.set", "disk.set"],
    ["saves only the term", '"ballot", ballot', '"ballot", { term }'],
  ])("fails if it %s", async (_, right, wrong) => {
    await expect(assertElection(fc, voteInFile(saver, right, wrong), { seed: 1, numRuns: 1_000 })).rejects.toThrow(
      /^term: /,
    )
  })
})
