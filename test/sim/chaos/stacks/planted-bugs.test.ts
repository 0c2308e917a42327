import { afterEach, expect, it, vi } from "vitest"
import * as policy from "../../../../core/store/policy.ts"
import { stackSuite } from "../../../../sim/chaos/stacks/run.ts"

vi.mock("../../../../core/store/policy.ts", { spy: true })
afterEach(() => void vi.resetAllMocks())

it("managers and nodes that guard only projects are found to lose rows, and to start second servers", () => {
  vi.mocked(policy.policyOf).mockReturnValue({ ...policy.policies.drydock, guardsStackData: false })
  vi.mocked(policy.isGuarded).mockReturnValue(false)
  const found = [1, 2, 3, 4, 5].map((seed) => stackSuite.play(stackSuite.draw(seed)).failure?.what.split(":")[0])
  expect(new Set(found)).toEqual(new Set(["rows", "one server"]))
})
