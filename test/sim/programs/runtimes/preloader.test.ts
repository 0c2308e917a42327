import { expect, test } from "vitest"
import { announce, assetCache } from "../../../../sim/programs/runtimes/assets.ts"
import { isPreloading } from "../../../../sim/programs/runtimes/preloader.ts"
import { runSimulated } from "../../docker/small-kernel.ts"

const loaded = () => expect.poll(isPreloading, { interval: 5, timeout: 120_000 }).toBe(false)

test("an interpreter is loaded before its program's first turn, and the run is the same", async () => {
  const run = (within_ms: number) =>
    runSimulated(["node", "-p", "[Math.random(), Date.now()]"], { image: "node", hasAllFiles: true, within_ms })
  const plain = run(10_000)
  assetCache.modules.delete("quickjs")
  run(0)
  expect([assetCache.modules.has("quickjs"), isPreloading()]).toEqual([false, true])
  await loaded()
  expect(assetCache.modules.has("quickjs")).toBe(true)
  expect(run(10_000)).toEqual({ ...plain, exitCode: 0 })
  expect(isPreloading()).toBe(false)
})

test("an interpreter that cannot be loaded holds nothing up", async () => {
  announce({ module: "nosuch", snapshot: "nosuch" })
  await loaded()
  expect(assetCache.wanted.size).toBe(0)
})
