import * as Result from "effect/Result"
import { describe, expect, it } from "vitest"
import { nodeOptions, nodeSetup } from "../../../cli/sim/node-setup.ts"

const given = (...texts: ReadonlyArray<string>) =>
  texts.map((text) => {
    const parsed = nodeOptions.set(text, [])
    if (Result.isFailure(parsed) || parsed.success[0] === undefined)
      throw new Error(Result.isSuccess(parsed) ? "nothing" : parsed.failure)
    return parsed.success[0]
  })

describe("--node", () => {
  it("sets the resources and labels of one machine or of all of a role, and later options win", () => {
    const options = given(
      "workers,memory=64G",
      "worker2,cpus=1.5,memory=1G,label=disk=ssd,label=zone=a",
      "managers,cpus=2",
    )
    expect(nodeSetup(options, 1, 2)).toEqual(
      Result.succeed({
        sizes: {
          manager1: { NanoCPUs: 2e9 },
          worker1: { MemoryBytes: 64 * 1024 ** 3 },
          worker2: { NanoCPUs: 1.5e9, MemoryBytes: 1024 ** 3 },
        },
        labels: { worker2: { disk: "ssd", zone: "a" } },
      }),
    )
  })

  it.each([
    ["", "it must start with"],
    ["cpus=2", "it must start with"],
    ["worker1,gpu=2", "invalid field 'gpu'"],
    ["worker1,cpus=0", "must be greater than 0"],
    ["worker1,cpus=x", "x"],
    ["worker1,memory=-1", "-1"],
    ["worker1,label==x", "empty name"],
  ])("refuses %j", (text, why) => {
    const parsed = nodeOptions.set(text, [])
    expect(Result.isSuccess(parsed) ? "" : parsed.failure).toContain(why)
  })

  it("refuses an unknown machine, and labels without a swarm", () => {
    expect(nodeSetup(given("worker9,cpus=1"), 1, 1)).toMatchObject({
      failure: expect.stringContaining("manager1, worker1"),
    })
    expect(nodeSetup(given("node1,label=a=b"), 0, 1)).toMatchObject({
      failure: expect.stringContaining("labels require a swarm"),
    })
    expect(nodeSetup(given("node1,cpus=1"), 0, 1)).toMatchObject({ _tag: "Success" })
  })
})
