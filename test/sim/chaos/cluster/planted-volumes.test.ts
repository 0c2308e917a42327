import { afterEach, expect, it, vi } from "vitest"
import * as marks from "../../../../core/model/data/volume-mark.ts"
import * as predecessor from "../../../../nodes/agent/predecessor.ts"
import * as succession from "../../../../nodes/agent/succession.ts"
import * as rules from "../../../../nodes/agent/writers/rules.ts"
import { HomeWaiter } from "../../../../scheduler/volumes/home-waiter.ts"
import * as moveSteps from "../../../../scheduler/volumes/move-steps.ts"
import * as otherCopies from "../../../../scheduler/volumes/other-copies.ts"
import * as ownCopies from "../../../../scheduler/volumes/own-copies.ts"
import * as records from "../../../../scheduler/volumes/records.ts"
import { SimulatedEngine } from "../../../../sim/docker/engine/simulated-engine.ts"
import { SimulatedVolumes } from "../../../../sim/docker/engine/volumes/volume-host.ts"
import { drawVolumePlan } from "../../../../testbed/suites/volumes/plan.ts"
import { runVolumePlan } from "../../../../testbed/suites/volumes/run.ts"
import { findSeed } from "../../../support/likely-seeds.ts"
import { runSteps } from "../../../testbed/suites/volumes/chaos-steps.ts"

vi.mock("../../../../scheduler/volumes/move-steps.ts", { spy: true })
vi.mock("../../../../core/model/data/volume-mark.ts", { spy: true })
vi.mock("../../../../nodes/agent/predecessor.ts", { spy: true })
vi.mock("../../../../nodes/agent/writers/rules.ts", { spy: true })
vi.mock("../../../../scheduler/volumes/other-copies.ts", { spy: true })
vi.mock("../../../../scheduler/volumes/own-copies.ts", { spy: true })
vi.mock("../../../../nodes/agent/succession.ts", { spy: true })
afterEach(() => {
  vi.restoreAllMocks()
  vi.resetAllMocks()
})

const isFoundBy = (checker: string) =>
  expect(findSeed(100, (seed) => runVolumePlan(drawVolumePlan(seed)).failure?.kind === checker)).toBeDefined()

const real = await vi.importActual<typeof moveSteps>("../../../../scheduler/volumes/move-steps.ts")

it("a scheduler that does not wait for homes is found", () => {
  vi.spyOn(HomeWaiter.prototype, "turn").mockImplementation(function* () {})
  // The scheduler's own assertion would stop the run before the checker sees the task.
  vi.mocked(ownCopies.startsOnItsCopy).mockReturnValue(true)
  isFoundBy("assigned at home")
})

it("a last pass that leaves out the latest writes is found", () => {
  const { take } = SimulatedVolumes.prototype
  const earlier = new Map<string, Parameters<typeof take>[1]["files"]>()
  vi.spyOn(SimulatedVolumes.prototype, "take").mockImplementation(function (this: SimulatedVolumes, from, parcel) {
    if (!parcel.isLast) earlier.set(parcel.name, parcel.files)
    return take.call(this, from, { ...parcel, files: earlier.get(parcel.name) ?? parcel.files })
  })
  // The digests would differ.
  vi.mocked(moveSteps.failAttempt).mockImplementation((writer, record, move, error) => {
    if (error !== "the copy differs from the source") return real.failAttempt(writer, record, move, error)
    real.commitMove(
      writer.tx,
      { volumes: records.movingTogether(writer.tx, record), users: [], nonOwners: [] },
      move.To ?? "",
    )
  })
  isFoundBy("runs on its data")
})

it("a move that overwrites a diverged copy is found", () => {
  const { putVolume } = SimulatedEngine.prototype
  vi.spyOn(SimulatedEngine.prototype, "putVolume").mockImplementation(function (this: SimulatedEngine, volume, files) {
    if (!volume.Name.includes(".aside-")) putVolume.call(this, volume, files)
  })
  isFoundBy("no write lost")
})

it("a home that takes any volume of the right name for its data is found", () => {
  vi.mocked(marks.judgeCopy).mockReturnValue("current")
  isFoundBy("runs on its data")
})

it("a writer that does not wait for the one that it replaces is found", () => {
  vi.mocked(predecessor.waitsForPredecessor).mockReturnValue(false)
  vi.mocked(succession.unfencedPredecessors).mockReturnValue([])
  isFoundBy("one writer")
})

it("a home that changes without its data is found", () => {
  vi.mocked(moveSteps.commitMove).mockImplementation((tx, group, target) => {
    real.commitMove(tx, group, target)
    for (const { ID } of group.volumes) records.changeVolume(tx, ID, { Move: undefined, NewBy: "user" })
  })
  // The new home refuses to start the task, which then waits for good.
  isFoundBy("eventually")
})

it("a failed move that is never tried again is found", () => {
  vi.mocked(moveSteps.retryDelay).mockImplementation(({ Failures }) => Failures * 1e9)
  isFoundBy("eventually")
})

it("a task that starts beside a standalone writer is found", () => {
  vi.mocked(rules.findObstacle).mockReturnValue(undefined)
  expect(runSteps(["keep writing at home", "restart writer"]).failure?.kind).toBe("one writer")
})

it("a home that takes an older disk for its data is found", async () => {
  const { judgeCopy } = await vi.importActual<typeof marks>("../../../../core/model/data/volume-mark.ts")
  vi.mocked(marks.isBehind).mockReturnValue(false)
  vi.mocked(marks.judgeCopy).mockImplementation((found, expected) =>
    judgeCopy(found, { ...expected, mark: { ...expected.mark, revision: 0 } }),
  )
  expect(runSteps(["snapshot home", "restart writer", "restore snapshot"]).failure?.kind).toBe("runs on its data")
})

it("advice that overlooks the copy of a host that has joined again is found", () => {
  vi.mocked(otherCopies.noteCopy).mockReturnValue(undefined)
  expect(runSteps(["move volume", "rejoin home"]).failure?.what).toContain("the advice passes over the newer copy")
})

it("a task that starts without stopping and fencing the containers before it is found", () => {
  vi.mocked(succession.unfencedPredecessors).mockReturnValue([])
  vi.mocked(succession.hasRunningSuccessor).mockReturnValue(false)
  expect(runSteps(["restart container"]).failure?.what).toContain("runs again beside")
  expect(runSteps(["stop container", "start old containers"]).failure?.what).toContain("runs again beside")
  isFoundBy("one writer")
})
