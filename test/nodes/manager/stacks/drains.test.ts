// A node is drained while a release rolls out on it.

import { describe, expect, it } from "vitest"
import { StackWorld } from "./stack-world.ts"

const orders = ["start-first", "stop-first"] as const

function releasing(kind: "deploy" | "deployStack", order: string, image: string): StackWorld {
  const web = (image: string) => ({
    web: { image, restart: "always", deploy: { update_config: { order, failure_action: "rollback", monitor: "20s" } } },
  })
  const world = new StackWorld(["node1", "node2", "node3"])
  world.behaviours.set("app:slow", { start: 10_000 })
  world.behaviours.set("app:slow-crash", { start: 10_000, exit: { after: 15_000, code: 1 } })
  return world[kind](web("app:1")).after(30)[kind](web(image))
}

function drainNewest(world: StackWorld): StackWorld {
  world.availability(world.tasks(world.named("web").ID).at(-1)?.NodeID ?? "", "drain")
  return world
}

const imageOf = (world: StackWorld) => world.named("web").Spec.TaskTemplate.ContainerSpec?.Image

describe.each(["deploy", "deployStack"] as const)("%s", (kind) => {
  const rows = orders.flatMap((order) => [[order, "starts", 5] as const, [order, "is monitored", 15] as const])

  it.each(rows)("a good release (%s) goes on elsewhere after a drain while its task %s", (order, _, after_s) => {
    const world = drainNewest(releasing(kind, order, "app:slow").after(after_s)).after(90)
    expect(world.releases.map(({ Release }) => Release.Outcome?.State)).toEqual(["good", "good"])
    expect(world.named("web").UpdateStatus?.State).toBe("completed")
    expect(world.runningOf("web").map(({ SpecVersion }) => SpecVersion)).toEqual([world.named("web").SpecVersion])
  })

  it.each(rows)("a bad release (%s) is still rolled back after a drain while its task %s", (order, _, after_s) => {
    const world = drainNewest(releasing(kind, order, "app:slow-crash").after(after_s)).after(120)
    expect(imageOf(world)).toBe("app:1")
    expect(world.releases[1]?.Release.Outcome?.Reason).toContain("exited with code 1")
  })

  it.each(rows)(
    "a bad release (%s) is rolled back by the next leader after a drain while its task %s",
    (order, _, after_s) => {
      const world = drainNewest(releasing(kind, order, "app:slow-crash").after(after_s)).after(1)
      world.changeLeader()
      expect(imageOf(world.after(120))).toBe("app:1")
    },
  )
})

it("a simulation of Docker's swarm rolls the update back, and names the drain", () => {
  const world = releasing("deployStack", "stop-first", "app:slow").after(5)
  world.imitateSwarm()
  drainNewest(world).after(60)
  expect(imageOf(world)).toBe("app:1")
  expect(world.named("web").Deploy?.Failed?.Cause.Type).toBe("node-drained")
})
