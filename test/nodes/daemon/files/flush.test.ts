import { setImmediate } from "node:timers/promises"
import { expect, it } from "vitest"
import { flushFile } from "../../../../nodes/daemon/files/flush.ts"
import { until } from "../../../support/eventually.ts"

it("flushes that hang leave one of Node's four threads free, and a failed one makes room for the next", async () => {
  const running: Array<(error: Error) => void> = []
  const sync = () => new Promise<void>((_, reject) => running.push(reject))
  const results = Promise.allSettled(Array.from({ length: 6 }, () => flushFile({ fd: 0 }, sync)))

  for (let round = 0; round < 2; round++) {
    await until(() => running.length >= 3)
    await setImmediate()
    expect(running).toHaveLength(3)
    for (const fail of running.splice(0)) fail(new Error("EIO"))
  }
  expect((await results).map(({ status }) => status)).toEqual(Array(6).fill("rejected"))
})
