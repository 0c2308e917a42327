import * as Result from "effect/Result"
import { beforeAll, describe, expect, it } from "vitest"
import { limits } from "../../../core/limits.ts"
import type { ControlRequest } from "../../../nodes/manager/controlapi/request.ts"
import type { ManagerInput } from "../../../nodes/manager/io.ts"
import { LoneManager } from "./lone-manager.ts"

class MeteredManager extends LoneManager {
  longestStep = 0

  override step(input: ManagerInput | { readonly type: "wake" }): void {
    super.step(input)
    this.longestStep = Math.max(this.longestStep, this.manager.lastStepWork)
  }

  /** Executes the request and all that follows from it at once. Returns the work of the longest step. */
  measure(request: ControlRequest): number {
    this.longestStep = 0
    const number = this.send(request)
    while ((this.manager.nextWake() ?? Number.POSITIVE_INFINITY) <= this.now) this.wake()
    expect(Result.isSuccess(this.answerTo(number))).toBe(true)
    return this.longestStep
  }
}

const create = (Name: string) =>
  ({
    op: "service.create",
    spec: { Name, TaskTemplate: { ContainerSpec: { Image: "busybox:1" } }, Mode: { Replicated: { Replicas: 200 } } },
  }) as const

// Looking at each task once is more than this.
const work_max = 4 * limits.workPerPortion

describe("with 10,000 tasks, no step of a manager is long", () => {
  const lone = new MeteredManager()
  beforeAll(() => {
    for (let i = 0; i < 50; i++) lone.measure(create(`s${i}`))
  })

  it.each<ControlRequest>([
    { op: "task.list", filters: {} },
    { op: "explain", name: "s1" },
    { op: "capacity", service: "s1" },
    { op: "rebalance", moves: 1, dryRun: true },
    { op: "plan", requests: [create("planned")] },
  ])("for the request $op", (request) => {
    expect(lone.measure(request)).toBeLessThan(work_max)
  })
})
