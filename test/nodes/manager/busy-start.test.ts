import * as Result from "effect/Result"
import { describe, expect, it } from "vitest"
import { limits } from "../../../core/limits.ts"
import { LoneManager } from "./lone-manager.ts"

/** Longer than requests wait for a leader. */
const busy_ms = 1.5 * limits.leaderlessTimeout_ms

const spec = { Name: "settings", Labels: {}, Data: "YQ==" }

/** A manager that has just started again, with a config. */
function restarted(): LoneManager {
  const lone = new LoneManager()
  expect(Result.isSuccess(lone.ask({ op: "config.create", spec }))).toBe(true)
  lone.restart()
  return lone
}

const removal = { op: "config.remove", name: "settings" } as const

describe("a manager that was busy with its store since it started", () => {
  it("serves its first request, the removal of a config", () => {
    const lone = restarted()
    lone.now += busy_ms
    expect(lone.ask(removal)).toEqual(Result.succeed(null))
  })

  it("starts with a longer election timeout, unlike one that started at once", () => {
    const timeoutAfter = (ms: number): number => {
      const lone = restarted()
      lone.now += ms
      lone.ask(removal)
      return lone.manager.electionTimeout_ms
    }
    expect([0, 4_000, busy_ms].map(timeoutAfter)).toEqual([600, 1_200, 2_400])
  })

  it("removes a config, too, when it was busy with its log, and is not elected yet", () => {
    const lone = restarted()
    let number = 0
    lone.onSave = () => {
      lone.onSave = () => {}
      lone.now += busy_ms
      number = lone.send(removal)
    }
    lone.wake()
    expect(lone.answerTo(number)).toEqual(Result.succeed(null))
  })
})
