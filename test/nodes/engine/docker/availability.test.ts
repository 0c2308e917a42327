import * as Effect from "effect/Effect"
import * as TestClock from "effect/testing/TestClock"
import { describe, expect, it } from "vitest"
import { Availability } from "../../../../nodes/engine/docker/availability.ts"

/** The events of two minutes with an engine that takes so long for each ping. */
function eventsWith(ping_ms: number, { answersOthers = false } = {}): Promise<ReadonlyArray<string>> {
  const events: Array<string> = []
  const docker = {
    answers: 0,
    callOnce: <A>() => Effect.as(Effect.sleep(ping_ms), "OK" as A),
  }
  const run = Effect.gen(function* () {
    yield* Effect.forkChild(new Availability(({ type }) => events.push(type)).watch(docker))
    for (let second = 0; second < 120; second++) {
      if (answersOthers) docker.answers++
      yield* TestClock.adjust("1 second")
    }
    return events
  })
  return Effect.runPromise(Effect.provide(run, TestClock.layer()))
}

describe("an engine", () => {
  it("that takes many seconds for each answer is not down", async () => {
    expect(await eventsWith(12_000)).toEqual([])
  })

  it("that leaves a ping waiting while it answers other requests is not down", async () => {
    expect(await eventsWith(110_000, { answersOthers: true })).toEqual([])
  })

  it("that answers nothing is down until its late answer arrives", async () => {
    expect(await eventsWith(110_000)).toEqual(["away", "back"])
  })
})
