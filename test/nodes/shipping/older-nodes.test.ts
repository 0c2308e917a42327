import * as Result from "effect/Result"
import { expect, it } from "vitest"
import { releaseLabel } from "../../../core/model/features.ts"
import { diffIdOf, isCompressed } from "../../../core/model/shipped-image.ts"
import { Random } from "../../../core/random.ts"
import { storesCompressedLayers } from "../../../core/store/cluster-format.ts"
import { complete } from "../../../core/work.ts"
import { promotionError } from "../../../nodes/manager/cluster-format.ts"
import { findImages } from "../../../nodes/manager/controlapi/images.ts"
import { release } from "../../../nodes/manager/stacks/release.ts"
import type { Envelope } from "../../../nodes/protocol/envelope.ts"
import { dialectOf } from "../../../nodes/transport/older-nodes/dialect.ts"
import { buildVersion } from "../../../sim/chaos/shipping/builds.ts"
import { contextOf } from "../manager/stacks/deciding-leader.ts"
import { on, StackWorld } from "../manager/stacks/stack-world.ts"

const { image } = buildVersion(0)
const search = { op: "image.find", repository: "drydock.invalid/shop/web", layers: image.Layers.map(diffIdOf) } as const
const find = ({ store }: StackWorld) => Result.getOrThrow(complete(findImages(store, search)))

const upgrade = (world: StackWorld, name: string): void =>
  world.changeNode(name, (node) => ({ ...node, Features: [...(node.Features ?? []), "compressed-layers"] }))

function withCompressedImage(): StackWorld {
  const world = new StackWorld(["new"])
  upgrade(world, "new")
  return world.request({ op: "image.announce", image })
}

it("a cluster takes only plain layers while it has an older node, even one that is down", () => {
  const world = new StackWorld(["new", "old"])
  upgrade(world, "new")
  world.down("old")
  expect(find(world).Compressed).toBeUndefined()
  expect(() => world.request({ op: "image.announce", image })).toThrow("upgrade or remove old")

  upgrade(world, "old")
  expect(find(world).Compressed).toEqual([])
  world.request({ op: "image.announce", image: buildVersion(1).image })
  expect(storesCompressedLayers(world.store)).toBe(false)
})

it("older clients are offered only plain layers", () => {
  const { Layers, Compressed } = find(withCompressedImage())
  expect(Layers).toEqual(image.Layers.filter((layer) => !isCompressed(layer)))
  expect(Compressed).toHaveLength(2)
})

it("the first compressed layer gives the store format 5, which no older manager gets", () => {
  const world = withCompressedImage()
  const snapshot = { kind: "raft", message: { type: "snapshot", offset: 0, data: world.store.encode() } }
  expect(dialectOf("0.7.0", 4)?.send(snapshot as Envelope)).toMatch(/need a later release/)

  const old = world.node("old", { engineLabels: { [releaseLabel]: "0.7.0" } })
  expect(promotionError(world.store, old, { ...old.Spec, Role: "manager" })?.message).toContain("need 0.8.0")
})

it("an older node that joins later gets no task with such an image until it is upgraded, and no deploy reuses that", () => {
  const world = withCompressedImage()
  expect(find(world).Images).toEqual([image])
  world.join("old")
  expect(find(world).Images).toEqual([])

  const id = world.create("web", { Mode: { Global: {} }, TaskTemplate: { ContainerSpec: { Image: image.Name } } })
  expect(world.after(10).running(id)).toMatchObject([{ NodeID: "new" }])
  expect(JSON.stringify(world.tasks(id))).toContain("Drydock is too old for its image")
  upgrade(world, "old")
  expect(world.after(10).running(id)).toHaveLength(2)
})

it.each([
  ["names an older node", {}, "", ["old"]],
  ["is silent if the service cannot be placed on the older node", on("new"), "", []],
  ["is silent once the older node is upgraded", {}, "old", []],
])("the plan of a rollback to gzip layers %s", (_, deploy, upgraded, named) => {
  const world = withCompressedImage()
  const ManagerStatus = { Addr: "10.0.0.1:2377", Reachability: "reachable" } as const
  world.changeNode("new", (node) => ({ ...node, RaftID: 1, ManagerStatus, Spec: { ...node.Spec, Role: "manager" } }))
  world.commit((tx) => tx.update("images", { ...(tx.get("images", image.Name) ?? expect.unreachable()), Holders: [1] }))
  world
    .deploy({ web: { image: image.Name, deploy } })
    .after(60)
    .join("old")
  world.deploy({ web: { image: "app:2", deploy } }).after(60)
  if (upgraded) upgrade(world, upgraded)

  world.commit((tx) => {
    const request = { op: "stack.rollback", name: "shop", preview: "effects" } as const
    const plan = Result.getOrThrow(complete(release(contextOf(tx, new Random("plan")), request)))
    expect(plan.Refusals).toEqual([])
    expect(plan.Warnings).toEqual(
      named.map((node) => expect.stringContaining(`shop_web may not roll back on ${node}:`)),
    )
  })
})

const modes = [{ Global: {} }, { Replicated: { Replicas: 1 } }]

it.each(modes)("a downgraded node restarts a task whose image it has: %j", (Mode) => {
  const world = withCompressedImage()
  const id = world.create("shop_web", { Mode, TaskTemplate: { ContainerSpec: { Image: image.Name } } })
  world.after(10).changeNode("new", (node) => ({ ...node, Features: [] }))
  expect(world.exit("web").after(30).running(id)).toHaveLength(1)
})

it.each(modes)("an older node that has pulled the image for an update gets the new task: %j", (Mode) => {
  const world = withCompressedImage()
  world.changeNode("new", (node) => ({ ...node, Features: ["prefetch"] }))
  const id = world.create("shop_web", { Mode })
  // Only a service with a revision pulls ahead.
  world.setImage("web", "app:1")
  world.after(60).update(id, (spec) => ({ ...spec, TaskTemplate: { ContainerSpec: { Image: image.Name } } }))

  const old = world.after(1).running(id)[0] ?? expect.unreachable()
  const { Revision } = old.Prefetch ?? expect.unreachable()
  world.commit((tx) => tx.update("tasks", { ...old, Status: { ...old.Status, Prefetched: { Revision } } }))
  expect(
    world
      .after(30)
      .running(id)
      .map(({ ID }) => ID === old.ID),
  ).toEqual([false])
})

/** A member of Raft that has not registered, so its release is unknown. */
function beginJoin(world: StackWorld): StackWorld {
  world.join("joining")
  world.changeNode("joining", (node) => ({ ...node, RaftID: 9, Description: { ...node.Description, Hostname: "" } }))
  return world
}

it("a manager that has not finished joining delays the first compressed layer", () => {
  expect(find(beginJoin(new StackWorld([]))).Compressed).toBeUndefined()
})

it("such a manager neither fails later uploads, nor makes a deploy replace an unchanged image", () => {
  const world = beginJoin(withCompressedImage())
  expect(find(world).Images).toEqual([image])
  expect(() => world.request({ op: "image.announce", image })).not.toThrow()
})
