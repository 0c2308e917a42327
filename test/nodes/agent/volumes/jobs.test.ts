// What a node does for each order about a volume, and what it reports.

import { describe, expect, it } from "vitest"
import { startJob } from "../../../../nodes/agent/volumes/jobs.ts"

const key = { name: "data", id: "order" }
const peer = { nodeId: "node2", addr: "10.0.0.2" }
const failed = { type: "failed", error: "disk full" }
const inspected = { type: "inspected", found: "plain", containers: [] }
const progress = { Bytes: 10, DoneBytes: 4, Size: 10 }

/** The job has run once, at the instant 0. */
function started(order: object, { active = new Set<string>(), pullError = undefined as string | undefined } = {}) {
  const commands: Array<Record<string, unknown>> = []
  const job = startJob(
    { ...key, ...order } as never,
    {
      nodeId: "node1",
      command: (command) => commands.push({ ...command }),
      engine: (_, done) => done(pullError),
      isActive: (id) => active.has(id),
      resume: () => {},
      serviceOf: () => undefined,
      folderCount: () => 0,
    },
    0,
  )
  const run = (now: number): void => {
    job.dueAt = undefined
    job.run(now)
  }
  const gets = (now: number, event: object): void => job.handle(now, { ...key, ...event } as never)
  run(0)
  return { job, commands, run, gets, ops: () => commands.map(({ op }) => op) }
}

describe("an order", () => {
  const look = { type: "look", repeats: false }
  const receive = { type: "receive", from: peer, reuse: false, images: [{ image: "db:1" }] }
  const merge = { type: "merge", into: "other" }
  const diskFull = { state: "failed", error: "disk full" }

  // The event comes at 1 s. The last column is when the job runs again.
  it.each<readonly [object, string | undefined, object, object | undefined, number | undefined]>([
    [{ type: "watch" }, undefined, { type: "removed" }, { state: "removed" }, undefined],
    [
      { type: "watch", isUnused: true },
      undefined,
      { type: "removed" },
      { state: "removed", wasUnused: true },
      undefined,
    ],
    [{ type: "watch" }, undefined, failed, undefined, undefined],
    [{ type: "hold" }, undefined, { type: "removed" }, undefined, undefined],
    [
      look,
      "inspect",
      { ...inspected, isEmpty: true, engine: "e" },
      { state: "plain", isEmpty: true, engine: "e" },
      undefined,
    ],
    [look, "inspect", { ...inspected, mark: "none" }, { state: "plain", mark: "none" }, undefined],
    [{ ...look, repeats: true }, "inspect", { ...inspected, found: "absent" }, { state: "absent" }, 6_000],
    [look, "inspect", failed, undefined, 2_000],
    [receive, "receive", { type: "receiving" }, { state: "receiving" }, undefined],
    [receive, "receive", { type: "sealed", digest: "d" }, { state: "finished", digest: "d" }, undefined],
    [receive, "receive", { ...failed, isPermanent: true }, { ...diskFull, isPermanent: true }, undefined],
    [
      { type: "install" },
      "install",
      { type: "installed", isSetAside: true },
      { state: "installed", isSetAside: true },
      undefined,
    ],
    [{ type: "install" }, "install", failed, diskFull, 6_000],
    [{ type: "discard" }, "discard", { type: "removed" }, { state: "removed", wasUnused: true }, undefined],
    [{ type: "discard" }, "discard", failed, undefined, 61_000],
    [merge, "merge", { type: "merged", note: "a conflict" }, { state: "installed", error: "a conflict" }, undefined],
    [merge, "merge", failed, diskFull, 6_000],
  ])("%j gives the command %s, and after %j reports %j", (order, op, event, result, dueAt) => {
    const { job, ops, gets } = started(order)
    gets(1_000, event)
    expect([ops(), job.result, job.dueAt]).toEqual([op ? [op] : [], result, dueAt])
  })

  it.each([
    ["No such image: db:1", "No such image: db:1: access denied"],
    ["disk full", "disk full"],
  ])("to receive names a failed pull only if the image is missing: %s", (error, reported) => {
    const { job, gets } = started(receive, { pullError: "access denied" })
    gets(1, { type: "failed", error })
    expect(job.result?.error).toBe(reported)
  })
})

describe("the source of a move", () => {
  const mark = { id: "a", generation: 2, revision: 5 }
  const send = { type: "send", to: peer, services: ["db"], mark }
  const last = { ...send, last: { tasks: ["t1"], verify: true } }
  const inUse = { ...inspected, containers: [{ name: "db.1", service: "db" }] }

  it("reports the progress of a pass", () => {
    const { job, gets } = started(send)
    gets(1, inUse)
    gets(2, { type: "progress", progress })
    expect(job.result).toEqual({ state: "copying", progress: { Pass: 1, ...progress } })
  })

  it.each([
    ["as soon as a pass is not a third shorter", [900, 600], 2],
    ["later while passes get shorter", [900, 599, 599], 3],
    ["after five passes at most", [1_600, 800, 400, 200, 100], 5],
  ])("has converged %s", (_, durations, Pass) => {
    const { job, run, gets } = started(send)
    let now = 0
    for (const duration of durations) {
      expect(job.result?.state).not.toBe("converged")
      if (now > 0) run(job.dueAt ?? Number.NaN)
      gets(now, inUse)
      now += duration
      gets(now, { type: "passed", progress })
    }
    expect(job.result).toMatchObject({ state: "converged", progress: { Pass, LastPass_ms: durations.at(-1) } })
    expect(job.dueAt).toBe(now + 30_000)
  })

  it("has converged after one pass if no container has the volume, and starts the last pass when it is ordered", () => {
    const { job, gets } = started(send)
    gets(0, inspected)
    gets(900, { type: "passed", progress })
    expect(job.result?.state).toBe("converged")
    job.renew({ ...key, ...last } as never, 1_000)
    expect(job.dueAt).toBe(1_000)
  })

  it("makes the last pass only after its tasks have ended, and then ignores further events", () => {
    const active = new Set(["t1"])
    const { job, commands, run, gets } = started(last, { active })
    expect([commands, job.dueAt]).toEqual([[], 200])

    active.clear()
    run(200)
    gets(201, inspected)
    expect(commands.at(-1)).toMatchObject({ op: "pass", isLast: true, verify: true, mark })
    gets(300, { type: "passed", progress, digest: "d" })
    gets(400, failed)
    expect(job.result).toEqual({ state: "finished", digest: "d" })
  })

  it.each([
    [send, { name: "backup" }],
    [last, { name: "backup", service: "db" }],
  ])("waits 30 s for a container that is in the way, and then fails", (order, container) => {
    const { job, run, gets } = started(order)
    for (const now of [1_000, 30_999]) {
      gets(now, { ...inspected, containers: [container] })
      expect([job.result, job.dueAt]).toEqual([undefined, now + 200])
      run(now)
    }
    gets(31_000, { ...inspected, containers: [container] })
    expect(job.result).toEqual({ state: "failed", error: "volume data is in use by the container backup" })
  })

  it.each([
    [{ found: "absent" }, "does not exist", undefined],
    [{ found: "not-local" }, "has a driver or options", undefined],
    [{ mark: { ...mark, id: "b" } }, "was replaced by another of that name", true],
    [{ mark: { ...mark, revision: 4 } }, "was replaced by an older copy", true],
  ])("sends nothing if it finds %j", (found, error, isPermanent) => {
    const { job, ops, gets } = started(send)
    gets(1, { ...inspected, ...found })
    expect([ops(), job.result]).toEqual([["inspect"], { state: "failed", error: `volume data ${error}`, isPermanent }])
  })
})
