// docs/concepts/routing.md, "When only a daemon or an engine is away".

import { describe, expect, it } from "vitest"
import { seconds } from "../../../core/instant.ts"
import { stoppedLabel } from "../../../core/model/lifecycle.ts"
import { leftDetail, type NodeStatus } from "../../../core/model/node.ts"
import { servesOnDownNode } from "../../../core/model/task.ts"
import { networkRecords } from "../../../nodes/manager/dispatcher/network-records.ts"
import { orphanTasks, registerNode } from "../../../nodes/manager/dispatcher/node-records.ts"
import { NetworkView } from "../../../nodes/network/view.ts"
import { on, StackWorld } from "../../nodes/manager/stacks/stack-world.ts"

const pinned = { deploy: on("node1") }
const withVolume = { volumes: ["data:/data"], deploy: { labels: { "drydock.volume": "per-node" } } }
const protectedVolume = { ...withVolume, deploy: { labels: { "drydock.volume": "follow" } } }

/** The service "web" has run on node1, which has just gone down. Its next task takes 20 s to start. */
class LostWorld extends StackWorld {
  readonly taskId: string

  constructor(service: object = {}, before: (world: StackWorld) => void = () => {}) {
    super(["node1"])
    const web = { image: "app:1", ...service }
    this.deployStack({ web }).after(10).join("node2")
    this.taskId = this.runningOf("web")[0]?.ID ?? ""
    this.behave(web.image, { start: seconds(20) })
    before(this)
    this.down("node1")
  }

  /** Whether a node that knows all records sends the service's connections to the first task. */
  get hasTraffic(): boolean {
    const { NetworksAttachments: [attachment] = [], ServiceID = "" } = this.store.get("tasks", this.taskId) ?? {}
    const id = attachment?.NetworkID ?? ""
    const view = new NetworkView()
    view.apply({ leave: [], drop: [], put: networkRecords(this.store, id) })
    return view.activeEndpoints(id, ServiceID).some(({ taskId }) => taskId === this.taskId)
  }

  get isCutOff(): boolean {
    const { NetworksAttachments: [attachment] = [] } = this.store.get("tasks", this.taskId) ?? {}
    const records = networkRecords(this.store, attachment?.NetworkID ?? "")
    return records.some((record) => record.kind === "endpoint" && record.taskId === this.taskId && record.isCutOff)
  }

  status(fields: Partial<NodeStatus>): void {
    this.changeNode("node1", (node) => ({ ...node, Status: { ...node.Status, ...fields } }))
  }
}

type Story = (world: LostWorld) => void

describe("a task with data that has lost its traffic before it is replaced", () => {
  const unchanged: Story = () => {}
  it.each<readonly [string, Story, Story]>([
    ["a drain", (world) => world.availability("node1", "drain"), unchanged],
    ["a scaling to 0", (world) => world.setReplicas("web", 0), (world) => world.setReplicas("web", 1)],
    ["an update", (world) => world.setImage("web", "app:2"), unchanged],
  ])("by %s loses its connections once another copy is chosen", (_, before, after) => {
    const world = new LostWorld(protectedVolume).after(10)
    before(world)
    expect([world.after(10).hasTraffic, world.isCutOff]).toEqual([false, false])

    world.request({ op: "volume.use", name: "shop_data", node: "node2", empty: true })
    after(world)
    expect(world.after(10).isCutOff).toBe(true)
  })
})

describe("a task whose replacement is starting on another node", () => {
  it.each<readonly [string, object, boolean]>([
    ["has no data", {}, true],
    ["only reads a volume", { volumes: ["data:/data:ro"] }, true],
    ["mounts the engine's socket", { volumes: ["/var/run/docker.sock:/var/run/docker.sock"] }, true],
    ["writes to a volume", withVolume, false],
    ["writes to an anonymous volume", { volumes: ["/data"] }, false],
    ["writes to a folder", { volumes: ["/srv/data:/data"] }, false],
    ["is a database with its image's own volume", { image: "postgres:17" }, false],
  ])("and which %s (%j) has traffic: %s", (_, service, hasTraffic) => {
    const world = new LostWorld(service).after(10)
    expect(world.tasks(world.named("web").ID).map(({ NodeID }) => NodeID)).toContain("node2")
    expect(world.hasTraffic).toBe(hasTraffic)
    expect(world.after(60).elect().isCutOff).toBe(!hasTraffic)
  })

  it.each([{}, withVolume])("never gets it back when that node is lost too: %j", (service) => {
    const world = new LostWorld(service).after(40)
    expect(world.hasTraffic).toBe(false)
    expect(world.down("node2").elect().after(60).hasTraffic).toBe(false)
  })
})

describe("the open connections of a task with data", () => {
  it("are cut when the user gives its volume to another node", () => {
    const world = new LostWorld(protectedVolume).after(60)
    expect(world.isCutOff).toBe(false)
    expect(world.request({ op: "volume.use", name: "shop_data", node: "node2", empty: true }).isCutOff).toBe(true)
  })

  it("are cut if its node is lost during a drain, and another node runs its replacement", () => {
    expect(new LostWorld(withVolume, (world) => world.availability("node1", "drain")).after(40).isCutOff).toBe(true)
  })

  it.each<readonly [string, (world: StackWorld) => unknown]>([
    ["an update", (world) => world.setImage("web", "app:2").after(0)],
    ["a drain", (world) => world.availability("node1", "drain")],
    ["a scaling to 0", (world) => world.setReplicas("web", 0)],
  ])("stay through %s, before or after its node is lost, while nothing replaces it", (_, act) => {
    expect(new LostWorld(protectedVolume, act).after(40).isCutOff).toBe(false)
    const world = new LostWorld({ ...withVolume, ...pinned })
    act(world)
    expect(world.after(40).isCutOff).toBe(false)
  })
})

describe("a task that no other node can replace", () => {
  it.each([pinned, protectedVolume, { deploy: { mode: "global", ...on("node1") } }])(
    "keeps its traffic through an election: %j",
    (service) => expect(new LostWorld(service).after(60).elect().after(600).hasTraffic).toBe(true),
  )

  it.each<readonly [string, Story]>([
    ["its stack is deployed unchanged", (world) => world.deployStack({ web: { image: "app:1", ...pinned } })],
    ["its service is scaled up", (world) => world.setReplicas("web", 2)],
    ["its node is paused", (world) => world.availability("node1", "pause")],
  ])("keeps it when %s", (_, story) => {
    const world = new LostWorld(pinned)
    story(world)
    expect(world.after(10).hasTraffic).toBe(true)
  })

  const stop = (world: StackWorld, isStopped: boolean) =>
    world.edit("web", (spec) => ({ ...spec, Labels: { ...spec.Labels, [stoppedLabel]: String(isStopped) } }))

  it.each<readonly [string, Story]>([
    [
      "its node is drained, and activated",
      (world) => world.availability("node1", "drain").availability("node1", "active"),
    ],
    ["its node is removed", (world) => world.removeNode("node1")],
    ["its node has left", (world) => world.status({ Detail: leftDetail })],
    ["the managers are recovered from a backup", (world) => world.status({ IsUnseen: true })],
    ["it is orphaned", (world) => world.commit((tx) => orphanTasks(tx, "node1"))],
    ["its node reports its end", (world) => world.up("node1")],
    ["its service is removed", (world) => world.request({ op: "service.remove", name: "shop_web" })],
    ["its service is scaled to 0, and back", (world) => world.setReplicas("web", 0).setReplicas("web", 1)],
    ["its service is stopped, and started", (world) => stop(stop(world, true), false)],
    ["its service is updated, and rolled back", (world) => world.setImage("web", "app:2").rollBackService("web")],
  ])("loses it for good when %s", (_, story) => {
    const world = new LostWorld(pinned)
    story(world)
    expect(world.after(10).elect().hasTraffic).toBe(false)
    expect(world.store.get("tasks", world.taskId)?.LastResort).toBeUndefined()
  })

  it("loses it when a label takes its global service off the node", () => {
    const placement = { constraints: ["node.labels.db!=no", "node.hostname==node1"] }
    const world = new LostWorld({ ...withVolume, deploy: { mode: "global", placement } }).after(10)
    expect(world.hasTraffic).toBe(true)
    world.changeNode("node1", (node) => ({ ...node, Spec: { ...node.Spec, Labels: { db: "no" } } }))
    expect(world.after(10).hasTraffic).toBe(false)
  })

  it.each([
    { op: "volume.use", name: "shop_data", node: "node2", empty: true },
    { op: "volume.import", name: "shop_data", node: "node2", id: "import" },
  ] as const)("loses it at $op, even if it only reads", (request) => {
    const world = new LostWorld({ ...protectedVolume, volumes: ["data:/data:ro"] })
    expect(world.hasTraffic).toBe(true)
    expect(world.request(request).hasTraffic).toBe(false)
  })

  it("loses it when another copy of an unprotected volume is chosen, even if it only reads", () => {
    const world = new LostWorld({ volumes: ["data:/data:ro"] })
    expect(world.hasTraffic).toBe(true)
    expect(world.request({ op: "volume.use", name: "shop_data", node: "node2", empty: false }).hasTraffic).toBe(false)
  })

  it("has it if its service was updated before the loss, and that update had not reached it", () => {
    const order = { deploy: { ...on("node1"), update_config: { order: "start-first" } } }
    const world = new LostWorld(order, (world) => world.setImage("web", "app:is-missing").after(30))
    expect(world.after(10).hasTraffic).toBe(true)
  })

  it("is an ordinary task again once its node has brought it back", () => {
    const world = new LostWorld(pinned)
    const { Description: description } = world.get("node1")
    const peer = { id: "node1", role: "worker" } as const
    world.commit((tx) =>
      registerNode(tx, { peer, attempt: "a", description, addr: "192.0.2.1", running: [world.taskId] }),
    )
    expect(world.runningOf("web")).toMatchObject([{ ID: world.taskId, DesiredState: "running" }])
    expect(world.runningOf("web")[0]?.LastResort).toBeUndefined()
  })

  it("has none on Docker's swarm", () => {
    expect(new LostWorld(pinned, (world) => world.imitateSwarm()).hasTraffic).toBe(false)
  })
})

it("a new leader withdraws a lost task's traffic where a leader of an earlier release has left it", () => {
  const world = new LostWorld(withVolume).after(40)
  const task = world.store.get("tasks", world.taskId)
  if (task === undefined) throw new Error("the task is gone")
  const marked = { ...task, LastResort: { ServiceVersion: task.SpecVersion.Index } }
  expect(servesOnDownNode(marked)).toBe(true)
  world.changeLeader((tx) => tx.update("tasks", marked))
  expect(world.store.get("tasks", world.taskId)?.LastResort).toBeUndefined()
})
