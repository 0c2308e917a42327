// What a stack runs after a rollback, by docs/guides/deploying.md, "Roll back" and "How a release ends".

import { describe, expect, it } from "vitest"
import { replicasOf } from "../../../../core/model/defaults.ts"
import type { ServiceSpec } from "../../../../core/model/service.ts"
import { StackWorld } from "./stack-world.ts"

type Story = (world: StackWorld) => StackWorld

const web = (image: string, deploy: object = {}) => ({ web: { image, restart: "always", deploy } })
const rollsBack = { update_config: { failure_action: "rollback" } }
const unplaceable = { resources: { reservations: { memory: "900G" } } }

const restartedAndScaled = ({ TaskTemplate, ...spec }: ServiceSpec): ServiceSpec => ({
  ...spec,
  TaskTemplate: { ...TaskTemplate, ForceUpdate: 1 },
  Mode: { Replicated: { Replicas: 2 } },
})

const good = (world: StackWorld, image: string): StackWorld => world.deploy(web(image)).after(10)
const rollBack = (world: StackWorld, to?: number): StackWorld =>
  world.request({ op: "stack.rollback", name: "shop", ...(to && { to }) })

/** Release 1 has app:1. Returns the image and the replicas of web. */
function specAfter(story: Story): string {
  const { Spec } = story(good(new StackWorld(), "app:1")).named("web")
  return `${Spec.TaskTemplate.ContainerSpec?.Image} x${replicasOf(Spec)}`
}

function repeated(count: number, step: (world: StackWorld, index: number) => unknown): Story {
  return (world) => {
    for (let index = 0; index < count; index++) step(world, index)
    return world
  }
}

describe("`stack rollback`, from a good release that follows", () => {
  it.each<readonly [string, string, Story]>([
    ["a good one", "app:2 x1", (world) => good(world, "app:2")],
    ["a paused one", "app:1 x1", (world) => world.deployStack(web("app:crashes")).after(10)],
    [
      "one whose service was rolled back",
      "app:1 x1",
      (world) => world.deployStack(web("app:crashes", rollsBack)).after(20),
    ],
    ["one that was never seen working", "app:1 x1", (world) => world.deploy(web("app:2")).after(1)],
    ["one that has failed later", "app:1 x1", (world) => world.deploy(web("app:crashes-after-15s")).after(50)],
    ["a change by `service update`", "app:2 x1", (world) => world.setImage("web", "app:2").after(10)],
    ["a scaling", "app:1 x2", (world) => world.setReplicas("web", 2).after(10)],
    [
      "a crashing one that was restarted and scaled by hand",
      "app:1 x1",
      (world) => world.deploy(web("app:crashes-after-40s")).after(100).edit("web", restartedAndScaled).after(10),
    ],
    ["ten broken ones", "app:1 x1", repeated(10, (world) => world.deployStack(web("app:crashes", rollsBack)).after(8))],
    [
      "a dozen cancelled ones",
      "app:1 x1",
      repeated(12, (world, index) => world.deploy(web(`new:${index}`, unplaceable))),
    ],
  ])("%s, returns to %s", (_, expected, story) => {
    expect(specAfter((world) => rollBack(good(story(world), "app:3")))).toBe(expected)
  })
})

describe("`stack rollback` from release 2", () => {
  it.each<readonly [string, string, Story]>([
    ["that was scaled since", "app:1 x1", (world) => rollBack(world.setReplicas("web", 3).after(10))],
    ["whose service you have rolled back", "app:1 x1", (world) => rollBack(world.rollBackService("web").after(10))],
    ["and then to 2", "app:2 x1", (world) => rollBack(rollBack(world).after(10), 2)],
  ])("%s leaves %s", (_, expected, story) => {
    expect(specAfter((world) => story(good(world, "app:2")))).toBe(expected)
  })

  it("is refused without --to when it is repeated", () => {
    expect(() => specAfter((world) => rollBack(rollBack(good(world, "app:2")).after(10)))).toThrow("--to")
  })
})

describe("`stack rollback` from a release that only adds a service label", () => {
  const labelled = (key: string) => (world: StackWorld) =>
    rollBack(
      good(world, "app:2")
        .deploy(web("app:2", { labels: { [key]: "true" } }))
        .after(10),
    )

  it.each([
    ["drydock.container-name", "app:1 x1"],
    ["drydock.ignored", "app:1 x1"],
    ["drydock.data-folder./data", "app:1 x1"],
    ["drydock.overlap", "app:2 x1"],
    ["traefik.enable", "app:2 x1"],
  ])("%s returns to %s", (key, expected) => {
    expect(specAfter(labelled(key))).toBe(expected)
  })
})

describe("a rollback that leaves the running version in place", () => {
  function warningsAfter(story: Story): ReadonlyArray<string> {
    const world = story(good(good(new StackWorld(), "app:1"), "app:2"))
    return world.ask({ op: "stack.rollback", name: "shop" }).Warnings
  }

  it("says so, and names the release with the version before", () => {
    expect(warningsAfter((world) => world.deploy(web("app:2", { replicas: 3 })).after(10))).toEqual([
      "no image changes, because release 2 has the version that runs now. For the version before: drydock stack rollback --to 1 shop",
    ])
  })

  it("is the only kind with that warning", () => {
    expect(warningsAfter((world) => good(world, "app:3"))).toEqual([])
  })
})

describe("an automatic rollback", () => {
  const fail = (world: StackWorld): StackWorld => world.deploy(web("app:crashes"))

  it.each<readonly [string, string, Story]>([
    ["after two good releases", "app:2 x1", (world) => fail(good(world, "app:2"))],
    ["after a scaling during the rollout", "app:1 x3", (world) => fail(world).setReplicas("web", 3).after(130)],
    [
      "after a scaling between two bad releases",
      "app:1 x3",
      (world) => fail(world.deploy(web("app:crashes-after-15s")).after(50).setReplicas("web", 3)),
    ],
    ["and a script's `stack rollback`", "app:2 x1", (world) => rollBack(fail(good(world, "app:2")).after(20))],
  ])("%s leaves %s", (_, expected, story) => {
    expect(specAfter((world) => story(world).after(20))).toBe(expected)
  })
})
