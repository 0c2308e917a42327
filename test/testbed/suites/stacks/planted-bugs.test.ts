import { afterEach, expect, it, vi } from "vitest"
import * as policy from "../../../../core/store/policy.ts"
import { slotKey } from "../../../../core/store/tables.ts"
import * as whereabouts from "../../../../scheduler/data/whereabouts.ts"
import { claimsOfTask } from "../../../../scheduler/volumes/claims.ts"
import * as ownCopies from "../../../../scheduler/volumes/own-copies.ts"
import { stackSuite } from "../../../../testbed/suites/stacks/run.ts"
import { findSeed } from "../../../support/likely-seeds.ts"

vi.mock("../../../../core/store/policy.ts", { spy: true })
vi.mock("../../../../scheduler/data/whereabouts.ts", { spy: true })
vi.mock("../../../../scheduler/volumes/own-copies.ts", { spy: true })
afterEach(() => void vi.resetAllMocks())

const { requiredVolumes } = await vi.importActual<typeof whereabouts>("../../../../scheduler/data/whereabouts.ts")

function expectFound(checker: string, seeds: number): void {
  const finds = (seed: number) =>
    stackSuite.play(stackSuite.draw(seed)).failure?.what.startsWith(`${checker}:`) === true
  expect(findSeed(seeds, finds)).toBeDefined()
}

it.each(["rows", "one server"])("managers and nodes that guard only projects are found by the check %s", (checker) => {
  vi.mocked(policy.policyOf).mockReturnValue({ ...policy.policies.drydock, guardsStackData: false })
  vi.mocked(policy.isGuarded).mockReturnValue(false)
  expectFound(checker, 5)
})

it("a scheduler that reserves no capacity beside the data is found", () => {
  vi.mocked(policy.policyOf).mockReturnValue({ ...policy.policies.drydock, reservesCapacity: false })
  expectFound("capacity", 100)
})

it("a scheduler that silently holds back the replacements of a service without data is found", () => {
  vi.mocked(ownCopies.startsOnItsCopy).mockImplementation(
    (tx, task) =>
      tx.get("services", task.ServiceID)?.Spec.Name !== "shop_workers" ||
      tx.find("tasks", "slot", slotKey(task)).length === 1,
  )
  expectFound("no needless wait", 20)
})

it("a reader that starts away from its volume's home is found", () => {
  vi.mocked(whereabouts.requiredVolumes).mockImplementation((reader, task) =>
    claimsOfTask(reader, task).some(({ isWritable }) => isWritable) ? requiredVolumes(reader, task) : [],
  )
  expectFound("old copy", 100)
})
