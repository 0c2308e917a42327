import { mkdtempSync, readFileSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import * as Effect from "effect/Effect"
import * as TestClock from "effect/testing/TestClock"
import { expect, it, onTestFinished, vi } from "vitest"
import { apiError } from "../../../../core/errors.ts"
import { reportUnexpectedTo } from "../../../../core/unexpected.ts"
import { keepDescription } from "../../../../nodes/daemon/description/kept-description.ts"
import { reportProblems } from "../../../../nodes/daemon/health/on-problem.ts"
import type { Log } from "../../../../nodes/daemon/logging/log.ts"
import { about, named } from "../../../../nodes/diagnosis/facts.ts"
import type { ClusterStatus } from "../../../../nodes/protocol/status.ts"

it("alerts go on after a diagnosis that throws, and after a command that cannot be started", async () => {
  const [unexpected, warn] = [vi.fn(), vi.fn()]
  const before = reportUnexpectedTo(unexpected)
  onTestFinished(() => void reportUnexpectedTo(before))
  const problem = { ...about("task", named("service", "web")), Cause: "web crashes", Advice: "" }
  const known: Partial<ClusterStatus> = { services: [], problems: [problem] }
  let looks = 0
  const status = Effect.suspend(() => (looks++ === 0 ? Effect.die("a bug") : Effect.succeed(known as ClusterStatus)))
  const log = { warn } as Partial<Log> as Log

  await Effect.forkChild(reportProblems({ command: "\0", nodeName: "a", status, isLeader: () => true, log })).pipe(
    Effect.andThen(TestClock.adjust("2 minutes")),
    Effect.provide(TestClock.layer()),
    Effect.runPromise,
  )
  expect(unexpected).toHaveBeenCalledWith("cannot look for problems", "a bug")
  expect(warn.mock.calls.length).toBeGreaterThan(1)
})

it("a daemon whose engine is down still says that it sends alerts", async () => {
  const labels = { "drydock.on-problem": "true" }
  const describe = Effect.fail(apiError(503, "the engine is down"))
  const kept = keepDescription({ describe, nodeName: "a", allowed: [], labels, changed: () => {} })
  expect((await Effect.runPromise(Effect.scoped(kept)))().Engine.Labels).toMatchObject(labels)
})

it("only DRYDOCK_DETAILS has the line of a log", async () => {
  const folder = mkdtempSync(join(tmpdir(), "alert-"))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const heading = about("task", named("service", "web"))
  const problem = { ...heading, Cause: "web crashes", Evidence: ["code 3"], Advice: "repair it", CrashedTask: "t" }
  const status = Effect.succeed({ services: [], problems: [problem] } as Partial<ClusterStatus> as ClusterStatus)
  const quote = () => Effect.succeed({ Lines: [], Line: "no $(database)" })
  const command = `cd '${folder}'; echo "$DRYDOCK_DETAILS" >details; { echo "$DRYDOCK_MESSAGE"; cat; } >rest`

  await new Promise((info) => {
    const log = { info } as Partial<Log> as Log
    const reporter = reportProblems({ command, nodeName: "a", status, quote, isLeader: () => true, log })
    const fiber = Effect.forkChild(reporter).pipe(
      Effect.andThen(TestClock.adjust("40 seconds")),
      Effect.andThen(Effect.never),
      Effect.provide(TestClock.layer()),
      Effect.runFork,
    )
    onTestFinished(() => fiber.interruptUnsafe())
  })
  expect(readFileSync(join(folder, "details"), "utf8")).toBe("in its log: no $(database)\ncode 3\nfix: repair it\n")
  expect(readFileSync(join(folder, "rest"), "utf8")).toMatch(/^Problem: web crashes(?![\s\S]*database)/)
})
