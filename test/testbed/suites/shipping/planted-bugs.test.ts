import { afterEach, expect, it, vi } from "vitest"
import { each } from "../../../../core/work.ts"
import { OpenPulls } from "../../../../nodes/agent/open-pulls.ts"
import { ChunkStore } from "../../../../nodes/shipping/chunk-store.ts"
import { Replica } from "../../../../nodes/shipping/replica.ts"
import { ImageReaper } from "../../../../scheduler/image-reaper.ts"
import { PrefetchCanceller } from "../../../../scheduler/prefetch-canceller.ts"
import { shippingSuite } from "../../../../testbed/suites/shipping/run.ts"

const planted = vi.hoisted(() => ({ skipsMajority: false }))

vi.mock(import("../../../../nodes/manager/controlapi/images.ts"), async (load) => {
  const module = await load()
  return {
    ...module,
    unheldImageError: (...args) => (planted.skipsMajority ? undefined : module.unheldImageError(...args)),
  }
})

afterEach(() => {
  planted.skipsMajority = false
  vi.restoreAllMocks()
})

/** The check that fails in a run of these steps. */
const failedCheck = (...steps: ReadonlyArray<readonly [kind: string, n?: number]>): string | undefined =>
  shippingSuite.play({ seed: 1, steps: steps.map(([kind, n = 0]) => ({ act: { kind, n, m: 0 }, run_ms: 5_000 })) })
    .failure?.kind

it("chaos finds that a release does not wait for a majority", () => {
  planted.skipsMajority = true
  expect(failedCheck(["deploy"])).toBe("releases have their layers")
})

it("chaos finds that a manager reports an image that it lacks", () => {
  vi.spyOn(Replica.prototype, "holds").mockReturnValue(true)
  expect(failedCheck(["deploy"])).toBe("releases have their layers")
})

it("chaos finds that clean-up takes an image that a release names", () => {
  vi.spyOn(ImageReaper.prototype, "turn").mockImplementation(function* ({ tx }) {
    yield* each([...tx.all("images")].slice(0, -1), ({ ID }) => tx.delete("images", ID))
  })
  expect(failedCheck(["deploy"], ["deploy", 1])).toBe("releases have their layers")
})

it("chaos finds that a manager rebuilds a layer from the wrong chunk", () => {
  expect(failedCheck(["deploy"], ["deploy a patch", 1])).toBeUndefined()
  const { find } = Replica.prototype
  let first: string | undefined
  vi.spyOn(Replica.prototype, "find").mockImplementation(function (this: Replica, image, chunk) {
    first ??= chunk
    return find.call(this, image, first)
  })
  expect(failedCheck(["deploy"], ["deploy a patch", 1])).toBe("releases have their layers")
})

it("chaos finds that chunks are never deleted", () => {
  vi.spyOn(ChunkStore.prototype, "remove").mockImplementation(function* () {})
  expect(failedCheck(["deploy"])).toBe("unused layers are deleted")
})

it("chaos finds that an agent never stops a pull", () => {
  vi.spyOn(OpenPulls.prototype, "takeUnwanted").mockReturnValue([])
  expect(failedCheck(["deploy a pulled image"])).toBe("unwanted pulls end")
})

it("chaos finds that the pull of an update outlasts that update", () => {
  vi.spyOn(PrefetchCanceller.prototype, "turn").mockImplementation(function* () {})
  expect(failedCheck(["deploy a pulled image"])).toBe("unwanted pulls end")
})
