import { afterEach, expect, it, vi } from "vitest"
import * as facts from "../../../../core/model/data/folders.ts"
import * as homes from "../../../../scheduler/folders/homes.ts"
import * as rules from "../../../../scheduler/folders/rules.ts"
import { folderKinds, runFolderSteps } from "../../../../testbed/suites/volumes/folders.ts"
import { drawVolumePlan } from "../../../../testbed/suites/volumes/plan.ts"
import { findSeed } from "../../../support/likely-seeds.ts"

vi.mock("../../../../core/model/data/folders.ts", { spy: true })
vi.mock("../../../../scheduler/folders/homes.ts", { spy: true })
vi.mock("../../../../scheduler/folders/rules.ts", { spy: true })
afterEach(() => void vi.resetAllMocks())

function failureOf(seed: number): string {
  const plan = drawVolumePlan(seed)
  const steps = plan.steps.filter(({ act }) => folderKinds.includes(act.kind))
  return (steps.length > 0 && runFolderSteps({ ...plan, steps }, {}).failure?.what) || ""
}

const isFoundAs = (what: RegExp) => expect(findSeed(100, (seed) => what.test(failureOf(seed)))).toBeDefined()

it("a database that takes a copy for shared storage is found", () => {
  vi.mocked(facts.compareFolders).mockReturnValue("shared")
  isFoundAs(/has [1-9]\d* of \d+ rows/)
})

it("a database that does not wait for its disk is found", () => {
  vi.mocked(rules.obstacleOn).mockImplementation((reader, task, _, nodeId) =>
    rules.folderHomeOf(reader, task)?.Node === nodeId ? undefined : "copy",
  )
  vi.mocked(rules.neededFolders).mockReturnValue([])
  isFoundAs(/has 0 of \d+ rows/)
})

it("a database that waits after a reset is found", () => {
  vi.mocked(homes.noteStop).mockReturnValue(undefined)
  isFoundAs(/does not start/)
})
