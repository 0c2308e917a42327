// docs/getting-started/terminal.md, "Problems": the node is blamed for the errors of its engine, and no offer goes in a circle.

import { describe, expect, it } from "vitest"
import type { NodeStatus } from "../../../core/model/node.ts"
import { on, StackWorld } from "../manager/stacks/stack-world.ts"
import { app, commandsOf, problemsOf, type Story } from "./diagnosed.ts"

const noChain = "failed to setup IP tables: iptables failed: No chain/target/match by that name."
const toRevision = (revision: number): string => `drydock service rollback --to ${revision} shop_app`

function blamed(world: StackWorld) {
  const problems = problemsOf(world)
  return {
    subjects: problems.map(({ Subject }) => Subject.Name),
    advice: problems[0]?.Advice,
    commands: commandsOf(problems),
  }
}

describe("after an update that an engine refuses", () => {
  const opened = (deploy: object) => new StackWorld().deployStack({ app: app(deploy) }).after(20)

  it.each<readonly [string, string, RegExp]>([
    [noChain, "node1", /^restart Docker on node1.*Then deploy again$/],
    ["mkdir /var/lib/docker/overlay2/1: no space left on device", "node1", /free space .* but no volumes/],
    ["OCI runtime create failed: unable to retrieve OCI runtime error", "node1", /repair runc on node1/],
    ["something new", "shop_app", /If it names none, restart Docker on node1/],
    ["bind source path does not exist: /srv", "shop_app", /create that path on node1/],
    ["port is already allocated", "shop_app", /stop what holds that port/],
  ])("with %j, the problem is %s, and no rollback is offered", (reject, subject, advice) => {
    const world = opened(on("node1"))
    world.behaviours.set("app:2", { reject })
    expect(blamed(world.setImage("app", "app:2").after(20))).toEqual({
      subjects: [subject],
      advice: expect.stringMatching(advice),
      commands: [],
    })
  })

  it("with an unknown error, the node is the problem if the same task runs on another", () => {
    const world = opened({ mode: "global", update_config: { delay: "10s" } })
    world.setImage("app", "app:2").after(5)
    world.behaviours.set("app:2", { reject: "something new" })
    expect(blamed(world.after(30))).toMatchObject({ subjects: [expect.stringMatching(/^node/)], commands: [] })
  })

  it("with an unknown error, the node is the problem if the same task has run there before", () => {
    const world = opened(on("node1"))
    world.behaviours.set("app:1", { reject: "starting container failed: something new" })
    expect(blamed(world.exit("app").after(1))).toMatchObject({ subjects: ["node1"], commands: [] })
  })

  it("a container that was stopped by hand is not taken for such a refusal", () => {
    const world = opened(on("node1"))
    const task = world.runningOf("app")[0] ?? expect.unreachable()
    const Status = {
      ...task.Status,
      State: "failed",
      Err: "the container was stopped by its engine or by hand",
    } as const
    world.commit((tx) => tx.update("tasks", { ...task, Status }))
    expect(blamed(world.after(1)).subjects).toEqual(["shop_app"])
  })

  it("with an unknown error on two nodes, the update is the problem", () => {
    const world = opened({ mode: "global", update_config: { parallelism: 2 } })
    world.behaviours.set("app:2", { reject: "something new" })
    expect(blamed(world.setImage("app", "app:2").after(20))).toMatchObject({
      subjects: ["shop_app"],
      commands: [toRevision(1)],
    })
  })
})

describe("a service that fails after it has gone back", () => {
  const crashes = (world: StackWorld, image: string): StackWorld => {
    world.behaviours.set(image, { exit: { after: 1_000, code: 1 } })
    return world
  }
  const through = (world: StackWorld, ...images: ReadonlyArray<string>): StackWorld =>
    images.reduce((_, image) => world.setImage("app", image).after(20), world)

  it.each<readonly [string, ReadonlyArray<string>, Story]>([
    ["to the first version", [], (world) => through(crashes(through(world, "app:2"), "app:1"), "app:1")],
    ["to a version that worked", [], (world) => through(crashes(through(world, "app:2", "app:3"), "app:2"), "app:2")],
    [
      "to a version that never worked",
      [toRevision(1)],
      (world) => through(world, "app:crashes", "app:is-missing", "app:crashes"),
    ],
    [
      "to a version that never worked, from one that ran",
      [toRevision(1)],
      (world) => through(world, "app:crashes", "app:2", "app:crashes"),
    ],
    ["and on to a bad one", [toRevision(3)], (world) => through(world, "app:2", "app:1", "app:crashes")],
  ])("%s is offered %j", (_, expected, story) => {
    const world = new StackWorld().deployStack({ app: app() }).after(20)
    story(world)
    expect(blamed(world)).toMatchObject({ subjects: ["shop_app"], commands: expected })
  })

  it("by a rollback of its stack is not offered the release that was left", () => {
    const world = new StackWorld().deployStack({ app: app() }).after(20)
    crashes(world.deployStack({ app: app({}, "app:2") }).after(20), "app:1")
    world.request({ op: "stack.rollback", name: "shop" })
    expect(blamed(world.after(20))).toMatchObject({ subjects: ["shop_app"], commands: [] })
  })
})

it.each<readonly [NodeStatus, RegExp]>([
  [{ State: "disconnected", Message: "the engine does not answer: refused" }, /^restart Docker on node2$/],
  [{ State: "down", Message: "the engine does not answer: refused" }, /^restart Docker on node2$/],
  [{ State: "down", Message: "heartbeat failure" }, /^check that node2 is on/],
])("the advice for a node with the status %j is %s", (Status, advice) => {
  const world = new StackWorld()
  world.changeNode("node2", (node) => ({ ...node, Status }))
  expect(blamed(world).advice).toMatch(advice)
})
