import * as Result from "effect/Result"
import { expect, it, vi } from "vitest"
import { limits } from "../../../core/limits.ts"
import { LoneManager } from "./lone-manager.ts"

it("a full swarm refuses further nodes, but not one that asks again", () => {
  const numbers: Record<string, number> = limits
  vi.spyOn(numbers, "nodes", "get").mockReturnValue(3)
  const lone = new LoneManager()
  const join = (joinId: string) => lone.ask({ op: "node.admit", secret: "worker", availability: "active", joinId })
  expect(["first", "second", "second"].map((id) => Result.isSuccess(join(id)))).toEqual([true, true, true])
  expect(join("third")).toMatchObject({ failure: { message: expect.stringContaining("at most 3 nodes") } })
})
