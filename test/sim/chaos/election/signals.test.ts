import net from "node:net"
import fc from "fast-check"
import { describe, expect, it } from "vitest"
import { runElection } from "../../../../sim/chaos/election/run.ts"
import { electionSchedules } from "../../../../sim/chaos/election/schedules.ts"
import type { ElectionNode, ElectionSpec, ElectionStep } from "../../../../sim/chaos/index.ts"

/** n1 always leads, and also runs `main`. */
const fixedLeader = (main: (node: ElectionNode) => unknown): ElectionSpec => ({
  timeout_ms: 100,
  store: "redis",
  checks: ["recovery"],
  maxEvents: 200,
  start(node) {
    if (node.id === "n1") main(node)
    return () => ({ leads: node.id === "n1" })
  },
})

const play = (main: (node: ElectionNode) => unknown, ...steps: Array<ElectionStep>) =>
  runElection(fixedLeader(main), { seed: 1, size: 2, latency_ms: 1, drift: 0, steps })

const ignore = (): void => {}
const connect = () => net.connect(6379, "store.invalid")

describe("a node that is stopped", () => {
  const stop: ElectionStep = { do: "stop", host: "leader", at_ms: 10, grace_ms: 200, for_ms: 30 }
  const onSigterm = (act: (node: ElectionNode) => unknown) => (node: ElectionNode) =>
    process.once("SIGTERM", () => act(node))

  async function downtimes(main: (node: ElectionNode) => unknown, ...steps: Array<ElectionStep>) {
    const { phases, failure } = await play(main, ...steps)
    expect(failure).toBeUndefined()
    return [...phases.values()].flatMap((own) =>
      own.flatMap(({ state, at_ms }, i) => (state === "down" ? [[at_ms, own[i + 1]?.at_ms]] : [])),
    )
  }

  it.each<[string, (node: ElectionNode) => unknown, number]>([
    ["at once without a listener", () => setInterval(ignore, 50), 10],
    ["when its listener exits", onSigterm(() => [connect(), setTimeout(() => process.exit(), 40)]), 50],
    ["when its listener sends the signal again", onSigterm(() => [connect(), process.kill(process.pid)]), 10],
    ["after its last timer", onSigterm(() => Promise.resolve().then(() => setTimeout(ignore, 40))), 50],
    ["after its last write", onSigterm(({ disk }) => disk.set("key", 1)), 11],
    ["after a timer that follows setImmediate", onSigterm(() => setImmediate(() => setTimeout(ignore, 40))), 50],
    ["despite what it has unreferenced", onSigterm(() => [setInterval(ignore, 50).unref(), connect().unref()]), 10],
    ["by force if a timer goes on", onSigterm(() => setInterval(ignore, 50)), 210],
    ["by force if a socket stays open", onSigterm(connect), 210],
  ])("ends %s, and starts again", async (_, main, end_ms) => {
    expect(await downtimes(main, stop)).toEqual([[end_ms, end_ms + 30]])
  })

  const setExitCode = () => Reflect.set(process, "exitCode", 3)

  it.each<[string, (shutDown: () => void) => unknown]>([
    ["process.emit", () => process.emit("SIGTERM")],
    ["process.kill", () => process.kill(process.pid)],
    ["the signal's number", () => process.kill(process.pid, 15)],
    ["process.exitCode", (shutDown) => [setExitCode(), shutDown()]],
    ["process.exitCode in a promise", (shutDown) => Promise.resolve().then(setExitCode).then(shutDown)],
  ])("by itself, with %s, is restarted and leaves the test's exit code alone", async (_, begin) => {
    const { exitCode } = process
    function main({ disk }: ElectionNode): void {
      if (disk.get("has run")) return
      void disk.set("has run", true)
      const work = setInterval(ignore, 50)
      const shutDown = () => setTimeout(() => clearInterval(work), 5)
      process.on("SIGTERM", shutDown)
      setTimeout(() => begin(shutDown), 20)
    }
    expect(await downtimes(main)).toEqual([[25, 125]])
    expect(process.exitCode).toBe(exitCode)
  })

  it("is killed without seeing the signal if it stays frozen", async () => {
    const freeze: ElectionStep = { do: "freeze", host: "n1", at_ms: 5, for_ms: 220 }
    expect(
      await downtimes(
        onSigterm(() => process.exit()),
        freeze,
        { ...stop, host: "n1" },
      ),
    ).toEqual([[210, 240]])
  })

  it("is not killed again if it crashes during its grace period", async () => {
    expect(await downtimes(onSigterm(connect), stop, { do: "crash", host: "n1", at_ms: 20, for_ms: 0 })).toEqual([
      [20, 50],
    ])
  })

  it("is back before a rolling restart stops the next", async () => {
    expect(await downtimes(onSigterm(connect), { do: "roll", at_ms: 10, grace_ms: 200, for_ms: 30 })).toEqual([
      [210, 240],
      [270, 300],
    ])
  })
})

it("a search draws stops only if faults lists them, and slow links only with faults of links", () => {
  const drawn = (more: Partial<ElectionSpec>): string =>
    fc
      .sample(electionSchedules(fc, { ...fixedLeader(ignore), ...more }), { seed: 1, numRuns: 200 })
      .map(({ steps }) => steps.map((step) => `${step.do} ${step.host}`).join(", "))
      .join("\n")
  expect(drawn({})).not.toMatch(/stop|roll/)
  expect(drawn({})).toMatch(/slow/)
  expect(drawn({ faults: ["default", "stop"] })).toMatch(/^isolate leader, stop leader$/m)
  expect(drawn({ faults: ["stop"] })).toMatch(/roll/)
  expect(drawn({ faults: ["stop"] })).not.toMatch(/slow|isolate|store/)
})

describe("a node's listeners for errors", () => {
  const fail = (): never => {
    throw new Error("boom")
  }

  it.each<[string, () => unknown, string]>([
    ["a timer", () => setTimeout(fail, 5), "uncaughtException"],
    ["a tick", () => process.nextTick(fail), "uncaughtException"],
    ["a microtask", () => queueMicrotask(fail), "uncaughtException"],
    ["a promise", async () => fail(), "unhandledRejection"],
  ])("get an error in %s with its origin", async (_, main, origin) => {
    const seen: Array<string> = []
    const { failure } = await play(() => [
      process.on("uncaughtException", (...args) => seen.push(args.join(" "))),
      main(),
    ])
    expect([failure, seen]).toEqual([undefined, [`Error: boom ${origin}`]])
  })

  it("get a rejection as such if one listens for that", async () => {
    const seen: Array<unknown> = []
    const { failure } = await play(() => {
      process.on("uncaughtException", fail).on("unhandledRejection", (reason) => seen.push(reason))
      void Promise.reject(7)
    })
    expect([failure, seen]).toEqual([undefined, [7]])
  })

  it.each<[string, () => unknown, string]>([
    ["listen only for rejections", () => process.on("unhandledRejection", ignore), "error"],
    ["were removed", () => process.on("uncaughtException", ignore).removeAllListeners("uncaughtException"), "error"],
    ["throw", () => process.on("uncaughtException", fail), "error"],
    ["reject forever", () => process.on("uncaughtException", async () => fail()), "event limit"],
  ])("do not save the run if they %s", async (_, listen, kind) => {
    expect((await play(() => [listen(), setTimeout(fail, 5)])).failure?.kind).toBe(kind)
  })

  it("cannot swallow what is not simulated", async () => {
    function main(): void {
      process.on("uncaughtException", ignore).on("unhandledRejection", ignore)
      connect().on("data", fail).write("XADD stream * a b\r\n")
    }
    await expect(play(main)).rejects.toThrow("not simulated: XADD")
  })

  it("cannot be a capture callback, which would also get the errors of the test", async () => {
    await expect(play(() => process.setUncaughtExceptionCaptureCallback(ignore))).rejects.toThrow(
      "not simulated: process.setUncaughtExceptionCaptureCallback",
    )
    expect(process.hasUncaughtExceptionCaptureCallback()).toBe(false)
  })
})
