import * as Effect from "effect/Effect"
import * as TestClock from "effect/testing/TestClock"
import { expect, it, onTestFinished, vi } from "vitest"
import { apiError } from "../../../core/errors.ts"
import { reportUnexpectedTo } from "../../../core/unexpected.ts"
import { keepDescription } from "../../../nodes/daemon/kept-description.ts"
import type { Log } from "../../../nodes/daemon/log.ts"
import { reportProblems } from "../../../nodes/daemon/on-problem.ts"
import { about, named } from "../../../nodes/diagnosis/facts.ts"
import type { ClusterStatus } from "../../../nodes/protocol/status.ts"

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
