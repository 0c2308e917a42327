import fc from "fast-check"
import { expect, it, onTestFinished, vi } from "vitest"
import type { Engine } from "../../client/engine-client.ts"
import { ConnectionError, ResponseError } from "../../client/errors.ts"
import { limitAfter, outlastingElections, poll, withQuickReads } from "../../client/poll.ts"

function newClock() {
  let time = 0
  return {
    now: () => time,
    sleep: async (span_ms: number) => {
      time += span_ms
    },
  }
}

it("goes on through any number of outages, unless one lasts for a minute", async () => {
  const outages = fc.array(fc.integer({ min: 1, max: 70 }), { maxLength: 5 })
  const property = fc.asyncProperty(outages, async (lengths) => {
    const answers = lengths.flatMap((length) => [...Array(length).fill("lost"), undefined])
    let reports = 0
    const look = async () => {
      const answer = answers.length > 0 ? answers.shift() : "done"
      if (answer === "lost") throw new ConnectionError("no manager")
      return answer
    }
    const end = await poll(newClock(), look, { every_ms: 1_000, onLost: () => reports++ }).catch(
      ({ message }) => message,
    )

    const fatal = lengths.findIndex((length) => length > 60)
    expect(end).toBe(fatal < 0 ? "done" : "no manager")
    expect(reports).toBe(fatal < 0 ? lengths.length : fatal + 1)
  })
  await fc.assert(property, { seed: 1 })
})

it("ends at its limit: with nothing if a manager answers, and otherwise with the error", async () => {
  const clock = newClock()
  expect(await poll(clock, async () => undefined, { limit: limitAfter(clock, 1_000) })).toBeUndefined()
  const lost = () => Promise.reject(new ConnectionError("no manager"))
  await expect(poll(clock, lost, { limit: limitAfter(clock, 1_000) })).rejects.toThrow("no manager")
  expect(clock.now()).toBe(2_000)
})

it.each([404, 409, 501])("does not ask again after the status %i", async (status) => {
  const clock = newClock()
  await expect(poll(clock, () => Promise.reject(new ResponseError(status, "no")))).rejects.toThrow("no")
  expect(clock.now()).toBe(0)
})

it("counts a manager that never answers a read as lost", async () => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const engine = { get: () => new Promise(() => {}) } as unknown as Engine
  const read = withQuickReads({ ...newClock(), engine, err: () => {} }).engine.get("/tasks")
  vi.runAllTimers()
  await expect(read).rejects.toBeInstanceOf(ConnectionError)
})

it("reports an outage once and leaves no wait behind, if one step of a command calls another", async () => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const back = Date.now() + 30_000
  const get = async () => (Date.now() < back ? Promise.reject(new ConnectionError("no manager")) : "answer")
  const sleep = (span_ms: number) => new Promise<void>((done) => setTimeout(done, span_ms))
  const caller = { now: Date.now, sleep, engine: { get } as unknown as Engine, err: vi.fn() }
  const read = outlastingElections(outlastingElections(caller)).engine.get("/tasks")
  await vi.advanceTimersByTimeAsync(31_000)
  expect(await read).toBe("answer")
  expect(caller.err).toHaveBeenCalledOnce()
  expect(vi.getTimerCount()).toBe(0)
})
