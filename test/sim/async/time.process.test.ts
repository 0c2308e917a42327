import { execFile } from "node:child_process"
import { pbkdf2, randomBytes, randomFillSync, randomInt, randomUUID } from "node:crypto"
import { readFile } from "node:fs/promises"
import { scheduler, setTimeout as sleep, setInterval as ticks, setImmediate as turn } from "node:timers/promises"
import { promisify } from "node:util"
import { gunzip, gzip } from "node:zlib"
import { describe, expect, it, onTestFinished, vi } from "vitest"
import { AsyncCluster } from "../../../sim/async/index.ts"
import { real } from "../../../sim/async/zone.ts"
import { smallCluster, web } from "./support.ts"

const file = new URL(import.meta.url)

describe("a tool's time", () => {
  it.each<[string, () => Promise<unknown>]>([
    ["setTimeout", () => new Promise((resolve) => setTimeout(resolve, 3_000))],
    ["a promisified setTimeout", () => promisify(setTimeout)(3_000)],
    ["timers/promises", () => sleep(3_000)],
    ["scheduler.wait", () => scheduler.wait(3_000)],
    ["an interval of timers/promises", () => ticks(3_000)[Symbol.asyncIterator]().next()],
    ["AbortSignal.timeout", () => sleep(9_000, 0, { signal: AbortSignal.timeout(3_000) }).catch(() => {})],
  ])("is virtual for %s, on every clock", async (_, wait) => {
    const cluster = smallCluster()
    const read = () => [
      Date.now(),
      Date.parse(new Date().toISOString()),
      performance.now(),
      Number(process.hrtime.bigint()) / 1e6,
    ]
    const from = cluster.now
    const spans = await cluster.call(async () => {
      const before = read()
      await wait()
      return read().map((now, i) => now - (before[i] ?? 0))
    })
    expect([...spans, cluster.now - from]).toEqual([3_000, 3_000, 3_000, 3_000, 3_000])
  })

  it("repeats an interval until it is cleared, also by its number", async () => {
    const cluster = smallCluster()
    let count = 0
    cluster.launch(() => {
      const id = Number(setInterval(() => count++, 1_000))
      setTimeout(() => clearInterval(id), 3_500)
    })
    await cluster.run("10s")
    expect(count).toBe(3)
  })

  it("stands still for immediates, files, zlib and crypto", async () => {
    const cluster = smallCluster()
    const from = cluster.now
    await cluster.call(async () => {
      await turn()
      const bytes = await promisify(gunzip)(await promisify(gzip)(await readFile(file)))
      await promisify(pbkdf2)(bytes, "salt", 10_000, 32, "sha256")
    })
    expect(cluster.now).toBe(from)
  })

  it("leaves the test's own clock and timers real", async () => {
    const cluster = smallCluster({ start: 1_000_000 })
    await cluster.call(() => sleep(10))
    await sleep(1)
    expect(Date.now()).toBeGreaterThan(1e12)
    expect(new Date().constructor).toBe(Date)
  })

  it("takes its random numbers from the seed", async () => {
    const draw = (seed: number) =>
      smallCluster({ seed }).call(() => [
        Math.random(),
        randomBytes(8).toString("hex"),
        randomInt(1e9),
        randomUUID(),
        crypto.randomUUID(),
        crypto.getRandomValues(new Uint32Array(1))[0],
      ])
    const first = await draw(1)
    expect(await draw(1)).toEqual(first)
    for (const value of await draw(2)) expect(first).not.toContain(value)
  })

  it("is virtual for a script that starts when it is imported", async () => {
    const cluster = smallCluster()
    const { beats } = await cluster.load(() => import("./script.ts"))
    await cluster.run("1m")
    expect(beats).toHaveLength(6)
  })
})

describe("what cannot repeat", () => {
  it.each<[string, string, () => unknown]>([
    [
      "race",
      "can end in any order",
      () =>
        Promise.all([promisify(pbkdf2)("a", "b", 2e5, 32, "sha256"), promisify(pbkdf2)("a", "c", 2e5, 32, "sha256")]),
    ],
    ["clock", "wall clock", () => new Promise((resolve) => real.setTimeout(resolve, 1))],
    ["random", "random bytes", () => randomFillSync(Buffer.alloc(4))],
    ["outside", "child process", () => promisify(execFile)("true")],
    ["outside", "message port", () => new MessageChannel().port1.close()],
  ])("fails the run as %s: %s", async (kind, words, main) => {
    const error = { name: "NotRepeatableError", kind, message: expect.stringContaining(words) }
    await expect(smallCluster().call(main)).rejects.toMatchObject(error)
  })

  it("includes a promise of the test that wakes a tool", async () => {
    const cluster = smallCluster()
    // On a busy host, a single real timer could fire before the tool waits for it.
    const underWay = cluster.now + 1_000
    const foreign = (async () => {
      while (cluster.now < underWay) await sleep(1)
    })()
    cluster.launch(() => setInterval(() => {}, 10))
    cluster.launch(() => foreign.then(() => sleep(5)))
    await expect(cluster.run("24h")).rejects.toThrow("was woken by something outside the simulation")
  })

  it("is listed in doubts if it is allowed", async () => {
    const cluster = smallCluster({ allow: ["random"] })
    await cluster.call(() => randomFillSync(Buffer.alloc(4)))
    expect(cluster.doubts).toEqual([
      "a tool used random bytes that the seed does not decide, as from crypto.randomFill()",
    ])
  })
})

describe("a failure", () => {
  it("starts with the broken invariant, and lists the steps", async () => {
    const cluster = smallCluster()
    cluster.createService(web)
    cluster.always("nothing runs", () => cluster.running().length === 0)
    await expect(cluster.run("1m")).rejects.toThrow(/^"nothing runs" does not hold\n.*seed 1.*steps:.*web/s)
  })

  it.each<[string, () => unknown]>([
    ["its promise", () => sleep(5).then(() => JSON.parse("{"))],
    ["a timer", () => setTimeout(() => JSON.parse("{"), 5)],
  ])("names the error that a tool throws in %s", async (_, main) => {
    const cluster = smallCluster()
    cluster.launch(main)
    await expect(cluster.run("1s")).rejects.toThrow(/^a tool failed: SyntaxError/)
  })

  it("names a tool that never lets time pass", async () => {
    const spin = async () => {
      for (const end = Date.now() + 5; Date.now() < end; ) await turn()
    }
    await expect(smallCluster().call(spin)).rejects.toThrow("loops without letting time pass")
  })

  it("of untilConverged says what converge says", async () => {
    const stuck = { ...web, TaskTemplate: { ...web.TaskTemplate, Placement: { Constraints: ["node.labels.a==b"] } } }
    const awaited = smallCluster()
    const synchronous = smallCluster()
    for (const cluster of [awaited, synchronous]) cluster.createService(stuck)
    const error = await awaited.untilConverged({ within: "5s" }).catch((thrown) => thrown)
    expect(error.message).toMatch(/^web/)
    expect(() => synchronous.converge({ within: "5s" })).toThrow(error.message)
  })
})

describe("misuse", () => {
  it("is refused when an await is missing", async () => {
    const cluster = smallCluster()
    const forgotten = cluster.run("1s")
    const sentence = "cluster.run() has not finished: is an await missing?"
    expect(() => cluster.crash("worker1")).toThrow(sentence)
    expect(() => cluster.converge()).toThrow(sentence)
    expect(() => cluster.launch(() => {})).toThrow(sentence)
    await expect(cluster.until(() => true)).rejects.toThrow(sentence)
    await forgotten
    void cluster.run("1s")
    expect(() => cluster.close()).toThrow(sentence)
    await expect(cluster.run("1s")).rejects.toThrow("the cluster is closed")
  })

  it("is refused when a synchronous method would hold up a tool", () => {
    const cluster = smallCluster()
    cluster.launch(() => setInterval(() => {}, 100))
    cluster.createService(web)
    expect(() => cluster.converge()).toThrow(/kept a tool waiting .* await cluster.untilConverged\(\)/)
  })

  it("is refused with the test runner's fake timers", () => {
    const cluster = smallCluster()
    vi.useFakeTimers()
    onTestFinished(() => void vi.useRealTimers())
    expect(() => cluster.launch(() => {})).toThrow("turn off the test runner's fake timers")
  })

  it.each<[string, (cluster: AsyncCluster) => unknown]>([
    ["run takes milliseconds or a duration", (cluster) => cluster.run("5 minutes")],
    ["launch takes a function, not a promise", (cluster) => cluster.launch(Promise.resolve() as never)],
    ["the condition of until must not be async", (cluster) => cluster.until((async () => true) as never)],
    ["did you mean within?", (cluster) => cluster.call(() => {}, { withn: 1 } as never)],
    ["always takes a name first", (cluster) => cluster.always((() => true) as never, undefined as never)],
    ["takes a regular expression", (cluster) => cluster.loseNextAnswer("POST" as never)],
    ["no machine nobody", (cluster) => cluster.url("nobody")],
    ["a program and a list of strings", (cluster) => cluster.command("true", "ps" as never)],
    ["cannot set DOCKER_CONTEXT", (cluster) => cluster.command("true", [], { env: { DOCKER_CONTEXT: "" } })],
    ["cannot make time pass", (cluster) => cluster.call(() => cluster.run("1s"))],
    ["allow takes a list of", () => new AsyncCluster({ seed: 1, allow: ["all" as never] })],
  ])("is refused with: %s", async (sentence, act) => {
    await expect(async () => act(smallCluster())).rejects.toThrow(sentence)
  })
})
