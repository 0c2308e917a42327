import { afterEach, expect, it, vi } from "vitest"
import { complete, each } from "../../../../core/work.ts"
import { ControlPlane } from "../../../../scheduler/control-plane.ts"
import { drawPlan } from "../../../../sim/chaos/cluster/plan.ts"
import { runPlan } from "../../../../sim/chaos/cluster/run.ts"

afterEach(() => vi.restoreAllMocks())

const firstWithLoad = drawPlan(25)

it("a new leader that scans the cluster in one step is found", () => {
  const { turn } = ControlPlane.prototype
  const begun = new WeakSet<ControlPlane>()
  vi.spyOn(ControlPlane.prototype, "turn").mockImplementation(function (this: ControlPlane, now, tx) {
    const work = turn.call(this, now, tx)
    if (begun.has(this)) return work
    begun.add(this)
    return each([work], complete)
  })
  expect(runPlan(firstWithLoad).failure?.kind).toBe("short steps")
})

it("without that bug the seed passes", () => {
  expect(runPlan(firstWithLoad).failure).toBeUndefined()
})
