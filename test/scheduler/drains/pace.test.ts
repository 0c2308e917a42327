// docs/guides/maintenance.md, "Drain a node": a drain leaves a majority of each service serving.

import * as fc from "fast-check"
import { describe, expect, it } from "vitest"
import { hours, minutes, seconds } from "../../../core/instant.ts"
import { specOf } from "../../../core/store/reader.ts"
import { renderTask } from "../../../nodes/manager/controlapi/render-task.ts"
import { isServing } from "../../../scheduler/tasks.ts"
import { on, StackWorld } from "../../nodes/manager/stacks/stack-world.ts"
import { MemberWorld, volume } from "./member-world.ts"

/** All replicas of "web" run on node1. On the other nodes, each takes 20 s to start. */
function crowded(deploy: object, others = ["node2"]): StackWorld {
  const world = new StackWorld(["node1"]).deployStack({ web: { image: "web:1", deploy } }).after(10)
  for (const node of others) world.join(node)
  return world.behave("web:1", { start: seconds(20) })
}

/** All replicas of "web" run on node1, and the only other node is down. */
const withoutSpare = (deploy: object): StackWorld => crowded(deploy).down("node2")

const serving = (world: StackWorld) => world.runningOf("web").filter(isServing)
const left = (world: StackWorld): number => serving(world).filter(({ NodeID }) => NodeID === "node1").length
const drain = (world: StackWorld): StackWorld => world.availability("node1", "drain")

describe("a drain", () => {
  it.each([
    [1, 1, 0],
    [2, 1, 1],
    [3, 1, 2],
    [4, 1, 3],
    [5, 1, 3],
    [10, 1, 6],
    [3, 2, 1],
    [5, 2, 3],
    [3, 5, 0],
    [3, 0, 0],
  ])("of %i replicas with parallelism %i leaves %i running at first", (replicas, parallelism, kept) => {
    const world = drain(crowded({ replicas, update_config: { parallelism } }))
    expect(left(world)).toBe(kept)
    expect([left(world.after(70)), serving(world.after(30)).length]).toEqual([0, replicas])
  })

  it("stops the next replica as soon as a replacement serves, and says why the others stay", () => {
    const world = drain(crowded({ replicas: 3 }))
    expect(serving(world).map((task) => renderTask(world.store, task).Status.Err)).toEqual(
      new Array(2).fill("stays on node1 until more replicas serve, for up to 5 minutes"),
    )
    expect([left(world.after(19)), left(world.after(2))]).toEqual([2, 1])
  })

  it.each([
    ["a global service", { mode: "global" }],
    ["a job", { mode: "replicated-job", replicas: 3 }],
    ["replicas that are never replaced", { replicas: 3, restart_policy: { condition: "none" } }],
  ])("stops %s at once", (_, deploy) => {
    const world = drain(crowded(deploy)).after(1)
    expect(world.runningOf("web")).toEqual([])
  })

  it.each([
    ["a database", "postgres:17", volume("set1", "/var/lib/postgresql/data"), {}],
    ["a labelled volume's owner", "member:1", volume("set1"), { "drydock.volume": "follow" }],
  ])("does not wait for the further replicas of %s, which may not run", (_, Image, mount, Labels) => {
    const world = new MemberWorld(1, { Labels, TaskTemplate: { ContainerSpec: { Image, Mounts: [mount] } } })
    drain(world.setReplicas("set", 2).after(10)).after(1)
    expect(world.serving).toEqual(["node1"])
    expect(world.converge(1).after(20).serving).toEqual([])
  })

  it("stops all replicas at once on Docker's swarm", () => {
    expect(left(drain(crowded({ replicas: 3 }).imitateSwarm()))).toBe(0)
  })

  it("stops a waiting replica that no longer serves", () => {
    const world = drain(crowded({ replicas: 3 }))
    const [task = expect.unreachable()] = serving(world)
    world.commit((tx) => tx.update("tasks", { ...task, Withdrawn: true }))
    expect(world.store.get("tasks", task.ID)?.DesiredState).toBe("shutdown")
  })

  it("counts a replica that is down on another node", () => {
    const world = new StackWorld(["node1", "node2", "node3"])
    world.deployStack({ web: { image: "web:1", deploy: { replicas: 3 } } }).after(10)
    world.behave("web:1", { start: seconds(20) }).availability("node2", "drain")
    expect([left(drain(world)), left(world.after(45))]).toEqual([1, 0])
  })

  it("waits five minutes for all replicas together, whatever leaders and clocks do", () => {
    const world = drain(withoutSpare({ replicas: 5 })).after(100)
    world.changeLeader().after(100).stepClock(hours(1))
    expect([left(world.changeLeader().after(99)), left(world.after(2))]).toEqual([3, 0])
  })

  it("does not wait again after the five minutes of start-first", () => {
    const world = drain(withoutSpare({ replicas: 3, update_config: { order: "start-first" } }))
    expect([left(world.after(299)), left(world.after(2))]).toEqual([3, 0])
  })

  it("that is cancelled leaves the waiting replicas, and the next one has its own five minutes", () => {
    const world = drain(withoutSpare({ replicas: 3 })).after(200)
    const waiting = serving(world).map(({ ID }) => ID)
    world.availability("node1", "active").after(400)
    expect(serving(world).filter(({ ID, DrainWait }) => waiting.includes(ID) && !DrainWait)).toHaveLength(2)
    expect(left(drain(world).after(299))).toBe(2)
  })

  it("goes on when the service is scaled down, or opts out", () => {
    const waiting = () => drain(withoutSpare({ replicas: 3 }))
    expect(left(waiting().setReplicas("web", 1).after(1))).toBe(0)
    const UpdateConfig = { Parallelism: 0, MaxFailureRatio: 0 }
    expect(left(waiting().edit("web", (spec) => ({ ...spec, UpdateConfig })))).toBe(0)
  })

  it("of any nodes, at any times, takes no majority while replacements come up", () => {
    const nodes = ["node1", "node2", "node3"]
    const step = fc.record({ node: fc.constantFrom(...nodes), wait_s: fc.nat(25), isNewLeader: fc.boolean() })
    const property = fc.property(
      fc.record({ replicas: fc.integer({ min: 2, max: 9 }), parallelism: fc.integer({ min: 1, max: 3 }) }),
      fc.array(step, { minLength: 1, maxLength: 4 }),
      ({ replicas, parallelism }, steps) => {
        const web = { image: "web:1", deploy: { replicas, update_config: { parallelism } } }
        const world = new StackWorld(nodes).deployStack({ web }).after(10).join("spare")
        let fewest = replicas
        world.onCommit = () => {
          fewest = Math.min(fewest, serving(world).length)
        }
        world.behave("web:1", { start: seconds(10) })
        for (const { node, wait_s, isNewLeader } of steps) {
          world.availability(node, "drain").after(wait_s)
          if (isNewLeader) world.changeLeader()
        }
        world.after(120)
        expect(2 * fewest > replicas || replicas - fewest <= parallelism).toBe(true)
        expect(serving(world).filter(({ NodeID }) => steps.every(({ node }) => node !== NodeID))).toHaveLength(replicas)
      },
    )
    fc.assert(property, { numRuns: 40 })
  })
})

describe.each(["stop-first", "start-first"])("a drain of %s replicas", (order) => {
  const web = (more: object = {}) => ({ replicas: 3, update_config: { order }, ...more })

  it.each<readonly [string, () => StackWorld]>([
    ["the cluster has one node", () => crowded(web(), [])],
    ["a constraint ties them to the node", () => crowded(web(on("node1")))],
    ["the node that is down would not suit them", () => withoutSpare(web(on("node1")))],
  ])("does not wait if %s", (_, prepare) => {
    const world = drain(prepare())
    expect(left(world.after(2))).toBe(0)
    expect(left(world.availability("node1", "active").after(60))).toBe(3)
  })

  it.each<readonly [string, (world: StackWorld) => unknown]>([
    ["down", (world) => world.down("node2")],
    ["paused", (world) => world.availability("node2", "pause")],
    ["drained", (world) => world.availability("node2", "drain")],
    [
      "full",
      (world) =>
        world.changeNode("node2", (node) => ({
          ...node,
          Description: { ...node.Description, Resources: { NanoCPUs: 1e9, MemoryBytes: 1 } },
        })),
    ],
  ])("waits if the other node is only %s", (_, close) => {
    const world = crowded(web({ resources: { reservations: { memory: "8M" } } }))
    close(world)
    expect(left(drain(world).after(290))).toBeGreaterThanOrEqual(2)
    expect(left(world.after(20))).toBe(0)
  })

  it("stops waiting when the node that is down is removed", () => {
    const world = drain(withoutSpare(web())).after(30)
    expect(left(world.request({ op: "node.remove", name: "node2", force: true }).after(2))).toBe(0)
  })
})

describe("a drain of members with a volume each", () => {
  it("copies all volumes at once, and stops one member after the other", () => {
    const world = new MemberWorld().availability("node1", "drain").converge(1, 2, 3)
    expect([1, 2, 3].map((slot) => world.moveOf(slot)?.State)).toEqual(["finishing", "copying", "copying"])
    expect(world.finish(1).after(5).serving).toEqual(["node1", expect.not.stringMatching("node1")])
    expect(world.finish(2).after(5).finish(3).after(5).serving).not.toContain("node1")
    expect(new Set(world.serving).size).toBe(2)
  })

  it("does not count the time for copying among its five minutes", () => {
    const world = new MemberWorld().behave("member:1", { start: hours(1) }).availability("node1", "drain")
    world.converge(1, 2).after(50).finish(1).run(minutes(20))
    expect(world.changeLeader().converge(3).after(290).serving).toHaveLength(2)
    expect(world.after(15).serving).toEqual([])
  })

  it("stops them at once if their volumes stay, because none can come up elsewhere", () => {
    const world = new MemberWorld(3, { Labels: { "drydock.volume": "stay" } }).availability("node1", "drain")
    expect(world.after(2).serving).toEqual([])
  })

  it.each<readonly [string, (world: StackWorld) => StackWorld]>([
    ["down", (world) => world.down("node2")],
    ["drained", (world) => world.availability("node2", "drain")],
    ["drained and down", (world) => world.availability("node2", "drain").after(5).down("node2")],
  ])("keeps the second of three for five minutes while the node of the first is %s", (_, takeAway) => {
    for (const labels of [{}, { "drydock.volume": "stay" }]) {
      const world = new StackWorld(["node1", "node2", "node3"])
      const ContainerSpec = { Image: "member:1", Mounts: [volume("set{{.Task.Slot}}")] }
      const TaskTemplate = { ContainerSpec, Placement: { MaxReplicas: 1 } }
      const spec = { Name: "shop_web", Labels: labels, TaskTemplate, Mode: { Replicated: { Replicas: 3 } } }
      drain(takeAway(world.request({ op: "service.create", spec }).after(10)).after(30))
      expect([left(world.after(295)), left(world.after(10))]).toEqual([1, 0])
    }
  })

  it("moves them to different nodes, although a backup reads all their volumes", () => {
    const world = new MemberWorld(2)
    const ContainerSpec = {
      Image: "backup:1",
      Mounts: [1, 2].map((slot) => ({ ...volume(`set${slot}`, `/${slot}`), ReadOnly: true })),
    }
    world.request({ op: "service.create", spec: { Name: "backup", TaskTemplate: { ContainerSpec } } }).after(10)
    world.availability("node1", "drain").after(1)
    expect([1, 2].map((slot) => world.moveOf(slot)?.To).sort()).toEqual(["node2", "node3"])
  })
})

describe("an update beside a drain", () => {
  const stack = (image: string, placement = {}) => ({ web: { image, deploy: { replicas: 3, placement } } })
  const spread = (placement = {}) =>
    new StackWorld(["node1", "node2", "node3"]).deployStack(stack("web:1", placement)).after(10)
  const updated = (world: StackWorld) =>
    serving(world).filter((task) => specOf(world.store, task)?.ContainerSpec?.Image?.startsWith("web:2")).length

  it.each(["node1", "node2", "node3"].flatMap((node) => ["drain", "update"].map((first) => [node, first])))(
    "of %s leaves a majority serving if the %s begins first",
    (node, first) => {
      const world = spread()
      for (const image of ["web:1", "web:2"]) world.behave(image, { start: seconds(20) })
      const steps = [() => world.availability(node, "drain"), () => world.deployStack(stack("web:2"))]
      for (const step of first === "drain" ? steps : steps.toReversed()) step().after(5)
      const counts = Array.from({ length: 150 }, () => serving(world.after(1)).length)
      expect([Math.min(...counts), updated(world)]).toEqual([2, 3])
    },
  )

  it("waits for five minutes at most", () => {
    const world = spread().behave("web:1", { start: hours(1) })
    const last = world.runningOf("web").find(({ Slot }) => Slot === 3)?.NodeID ?? ""
    world.availability(last, "drain").after(5).deployStack(stack("web:2"))
    expect([updated(world.after(280)), updated(world.after(80))]).toEqual([0, 3])
  })

  it("does not wait for a replacement that has found no node", () => {
    const placement = { max_replicas_per_node: 1 }
    const world = spread(placement)
    const last = world.runningOf("web").find(({ Slot }) => Slot === 3)?.NodeID ?? ""
    world.availability(last, "drain").after(5).deployStack(stack("web:2", placement))
    expect(updated(world.after(60))).toBe(2)
  })
})

it("a move that the user has asked for does not wait for other members", () => {
  const world = new MemberWorld()
  for (const name of ["set1", "set2"]) world.request({ op: "volume.move", name, verify: false })
  expect(world.converge(1, 2).serving).toHaveLength(1)
})
