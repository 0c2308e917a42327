import * as Result from "effect/Result"
import { describe, expect, it } from "vitest"
import type { Answer } from "../../../../core/errors.ts"
import { limits } from "../../../../core/limits.ts"
import { Cluster } from "../../../../sim/index.ts"

/** A config of the largest size, as base64. */
const Data = "A".repeat(Math.floor((limits.configBytes - 1) / 3) * 4)

describe("requests that together are larger than an entry of the log", () => {
  it("all succeed when they come at once, and so does a small one among them", () => {
    const cluster = new Cluster({ seed: 7, managers: 1, workers: 0 })
    const host = cluster.world.host("manager1")
    const answers: Array<Answer<unknown>> = []
    const answered = (answer: Answer<unknown>) => answers.push(answer)
    for (let i = 0; i < 60; i++)
      host?.request({ op: "config.create", spec: { Name: `c${i}`, Labels: {}, Data } }, answered)
    const spec = { Name: "small", TaskTemplate: { ContainerSpec: { Image: "nginx" } } }
    host?.request({ op: "service.create", spec }, answered)
    cluster.run(limits.requestTimeout_ms)
    expect(answers.filter(Result.isFailure)).toEqual([])
    expect(answers).toHaveLength(61)
  })
})
