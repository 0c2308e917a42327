import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import { expect, it, onTestFinished, vi } from "vitest"
import { keepUp } from "../../../../nodes/network/driver/upkeep.ts"
import type { HostEvent } from "../../../../nodes/network/host/watch.ts"
import { ModelKernel } from "../host/model-kernel.ts"

/** A host with a network, on virtual time. Nothing watches its kernel yet. */
function keptHost() {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] })
  const seen = { repairs: 0, monitors: 0 }
  let notify: (event: HostEvent) => void = () => expect.unreachable("nothing watches the kernel")
  const host = {
    isUsed: true,
    isDue: false,
    isStarting: false,
    updatedAt: Number.NEGATIVE_INFINITY,
    isAffectedBy: () => true,
    repair: Effect.sync(() => void seen.repairs++),
  }
  const watch = (onEvent: typeof notify) =>
    Effect.suspend(() => {
      seen.monitors++
      notify = onEvent
      return Effect.never
    })
  const fiber = Effect.runFork(Effect.scoped(keepUp(host, Object.assign(new ModelKernel(), { watch }))))
  onTestFinished(async () => {
    vi.useRealTimers()
    await Effect.runPromise(Fiber.interrupt(fiber))
  })

  const pass = async (ms: number, meanwhile = (): void => {}): Promise<void> => {
    for (let passed = 0; passed < ms; passed += 100) {
      meanwhile()
      await new Promise(setImmediate)
      await vi.advanceTimersByTimeAsync(100)
    }
  }
  /** Reports a change just after a repair and its rest, so that no poll is near. */
  const report = async (event: HostEvent): Promise<void> => {
    await pass(4_500)
    seen.repairs = 0
    notify(event)
  }
  return { host, seen, pass, report }
}

it("a change by another program is repaired at once on a quiet host", async () => {
  const { seen, pass, report } = keptHost()
  await report({ type: "changed" })
  await pass(200)
  expect(seen.repairs).toBe(1)
})

it.each([
  ["containers keep starting", () => ({ isStarting: true })],
  ["the driver keeps changing the host", () => ({ updatedAt: performance.now() })],
])("while %s, a repair waits for four seconds at most", async (_, busy) => {
  const { host, seen, pass, report } = keptHost()
  const work = (): void => void Object.assign(host, busy())
  await report({ type: "changed" })
  await pass(3_900, work)
  expect(seen.repairs).toBe(0)
  await pass(300, work)
  expect(seen.repairs).toBe(1)
})

it("a MAC address that is learnt at the wrong host is repaired although containers are starting", async () => {
  const { host, seen, pass, report } = keptHost()
  await report({ type: "learnt", device: "dv-front", mac: "02:42:0a:00:01:09", host: "192.0.2.60" })
  host.isStarting = true
  await pass(200)
  expect(seen.repairs).toBe(1)
})

it("the monitors start with the first repair, once the first containers run", async () => {
  const { host, seen, pass } = keptHost()
  host.isStarting = true
  await pass(5_000)
  expect(seen).toEqual({ repairs: 0, monitors: 0 })
  host.isStarting = false
  await pass(200)
  expect(seen).toEqual({ repairs: 1, monitors: 1 })
})
