import { afterEach, expect, it, vi } from "vitest"
import { Transaction } from "../../../../core/store/transaction.ts"
import type { ReleasePlan } from "../../../../sim/chaos/cluster/release-suite.ts"
import { dependencySuite } from "../../../../testbed/suites/dependencies/run.ts"

const planted = vi.hoisted(() => ({ bug: "" }))

vi.mock(import("../../../../scheduler/dependencies/run-once.ts"), async (load) => {
  const module = await load()
  return {
    ...module,
    keepsRun: (...args) => planted.bug !== "every deploy runs the migration" && module.keepsRun(...args),
    hasJobFailed: (...args) =>
      (planted.bug === "every deploy runs the migration" &&
        [...args[0].find("tasks", "service", args[1].ID)].some(({ Status }) => Status.State === "complete")) ||
      module.hasJobFailed(...args),
    earlierRunner: (...args) =>
      planted.bug === "an earlier migration is not waited for" ? undefined : module.earlierRunner(...args),
  }
})

vi.mock(import("../../../../scheduler/dependencies/holds.ts"), async (load) => {
  const module = await load()
  return {
    ...module,
    holdReason: (service) => {
      if (planted.bug === "a first start does not wait") return undefined
      return planted.bug === "a hold stops replacements" && service.Hold ? "held" : module.holdReason(service)
    },
  }
})

vi.mock(import("../../../../scheduler/tasks.ts"), async (load) => {
  const module = await load()
  return {
    ...module,
    newTask: (context, service, ...rest) => {
      const { Hold: _, ...unheld } = service
      return module.newTask(context, planted.bug === "a replacement has the held spec" ? unheld : service, ...rest)
    },
  }
})

vi.mock(import("../../../../scheduler/dependencies/waiter.ts"), async (load) => {
  const { DependencyWaiter } = await load()
  class Forgetful extends DependencyWaiter {
    override *turn(turn: Parameters<InstanceType<typeof DependencyWaiter>["turn"]>[0]) {
      if (turn.first && planted.bug === "a new leader forgets the holds")
        for (const { Hold, UpdateStatus, ...service } of [...turn.tx.all("services")])
          if (Hold) turn.tx.update("services", service)
      yield* super.turn(turn)
    }
  }
  return { DependencyWaiter: Forgetful }
})

afterEach(() => {
  planted.bug = ""
  vi.restoreAllMocks()
})

/** Steps that show a bug in one short run. */
const plan = (...steps: ReadonlyArray<readonly [kind: string, run_ms: number, n?: number]>): ReleasePlan => ({
  seed: 1,
  steps: steps.map(([kind, run_ms, n = 0]) => ({ act: { kind, n, m: 0 }, run_ms })),
})

const released = ["deploy", 40_000] as const
const failed = ["deploy a failing migration", 15_000] as const

it.each([
  ["a first start does not wait", "conditions hold", plan(["deploy", 10_000])],
  ["a new leader forgets the holds", "conditions hold", plan(released, failed, ["crash the leader", 20_000])],
  ["a replacement has the held spec", "conditions hold", plan(released, failed, ["scale", 10_000, 2])],
  ["a hold stops replacements", "failed tasks are replaced", plan(released, failed, ["scale", 10_000, 2])],
  ["every deploy runs the migration", "one migration for each release", plan(released, ["deploy again", 10_000])],
  [
    "an earlier migration is not waited for",
    "one migration at a time",
    plan(released, ["deploy", 1_500], ["deploy", 10_000]),
  ],
])("chaos finds that %s", (bug, checker, steps) => {
  planted.bug = bug
  expect(dependencySuite.play(steps).failure?.kind).toBe(checker)
})

it("chaos finds that the first steps of a refused release are kept", () => {
  const steps = plan(released, ["deploy an invalid file", 10_000])
  expect(dependencySuite.play(steps).failure).toBeUndefined()
  vi.spyOn(Transaction.prototype, "rollback").mockReturnValue()
  expect(dependencySuite.play(steps).failure?.kind).toBe("a refused release never runs")
})
