// docs/reference/problems.md, "Paused updates".

import { describe, expect, it } from "vitest"
import { StackWorld } from "../manager/stacks/stack-world.ts"
import { app, problemsOf } from "./diagnosed.ts"

/** Releases a new image, whose first task exits once. */
function stumble(replicas: number): StackWorld {
  const deploy = { replicas, update_config: { failure_action: "pause", delay: "10s" } }
  const world = new StackWorld().deployStack({ app: app(deploy) }).after(60)
  world.behaviours.set("app:2", { exit: { after: 1_000, code: 1 } })
  world.deployStack({ app: app(deploy, "app:2") }).after(3)
  world.behaviours.delete("app:2")
  return world
}

describe("an update that one crash has paused", () => {
  it("is a problem that names the change, until its task has run for the monitor period", () => {
    const world = stumble(1)
    expect(problemsOf(world)).toMatchObject([
      {
        Cause: expect.stringContaining("the update of shop_app is paused"),
        Evidence: expect.arrayContaining(["revision 2 has changed Image"]),
      },
    ])
    expect(problemsOf(world.after(60))).toEqual([])
  })

  it("stays a problem if it has left outdated tasks", () => {
    expect(problemsOf(stumble(3).after(600))).toMatchObject([
      { Level: "failure", Cause: expect.stringContaining("the update of shop_app is paused") },
    ])
  })
})
