import { expect, it } from "vitest"
import type { VolumeOperation } from "../../../../testbed/suites/volumes/operations.ts"
import { drawVolumePlan } from "../../../../testbed/suites/volumes/plan.ts"
import { runVolumePlan } from "../../../../testbed/suites/volumes/run.ts"
import { randomRuns } from "../../../support/runs.ts"
import { runSteps } from "./chaos-steps.ts"

it("volumes lose no write under faults and operators' actions", () => {
  const first = Number(process.env.DRYDOCK_SEED ?? 1)
  let installedCopies = 0
  for (let seed = first; seed < first + randomRuns(30); seed++) {
    const { failure, figures } = runVolumePlan(drawVolumePlan(seed))
    if (failure) expect.fail(`${failure.what}; npm run chaos:volumes -- --seed ${seed}`)
    installedCopies += figures.installedCopies
  }
  expect(installedCopies).toBeGreaterThan(0)
})

it.each<[string, ReadonlyArray<VolumeOperation>]>([
  ["a move returns to a changed copy", ["move volume", "write to other copy", "move back"]],
  ["a manager that missed a move takes over", ["isolate follower", "move volume", "force new cluster", "repair host"]],
  ["the volume of a stopped service is pruned", ["scale to 0", "prune home", "look at home", "scale to 1"]],
  ["a service that is slow to stop is renamed", ["rename writer"]],
  ["a service loses its label before a drain", ["remove label", "drain home"]],
  ["a task restarts beside a standalone writer", ["keep writing at home", "restart writer"]],
  [
    "a container is restarted, and old ones are started",
    ["restart container", "stop container", "start old containers"],
  ],
  ["a home gets an older disk", ["snapshot home", "restart writer", "restore snapshot"]],
  ["a home is cloned, and joins again", ["move volume", "clone home", "rejoin home"]],
])("no write is lost or missed when %s", (_, kinds) => {
  const { failure, figures } = runSteps(kinds)
  expect(failure).toBeUndefined()
  expect(figures.protectedWrites).toBeGreaterThan(0)
})

it.each([
  ["a survey is repeated when a node with a copy returns", 456, [2, 3, 34, 44, 45, 62, 63, 64, 65, 66, 67, 68]],
  ["a rollback to an equal spec ends at once", 515, [48, 50, 51, 52]],
  ["an older disk may be reported although it lacks no write", 834, [0, 4, 6, 7, 8, 32, 33, 34, 39, 45, 47]],
  ["the advice for unmarked copies names the one that was used last", 936, [0, 2, 10, 11, 29, 36, 37]],
])("%s", (_, seed, kept) => {
  const plan = drawVolumePlan(seed)
  const steps = plan.steps.filter((_, index) => kept.includes(index))
  expect(runVolumePlan({ ...plan, steps }).failure).toBeUndefined()
})
