import { describe, expect, it } from "vitest"
import type { Labels } from "../../../core/model/common.ts"
import { closedNetworkLabel, earlyNamesLabel, opensNetwork } from "../../../core/model/labels/project-labels.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { namespaceLabel } from "../../../core/model/stack.ts"
import { applyAttachments } from "../../../nodes/manager/dispatcher/attachments.ts"
import { networkRecords } from "../../../nodes/manager/dispatcher/network-records.ts"
import { noChanges } from "../../../nodes/network/record.ts"
import { NetworkView } from "../../../nodes/network/view.ts"
import { replicas, World } from "../../scheduler/world.ts"
import { asProject } from "../manager/stacks/wanted.ts"

const ofStack = { [namespaceLabel]: "shop" }
const ofProject = { ...ofStack, [earlyNamesLabel]: "true" }

/** The services hub and other run on node1, and share an alias. node2 has no task. */
function deploy(spec: Partial<ServiceSpec> = {}, Attachable = false) {
  const world = new World()
  world.node("node1")
  world.commit((tx) => {
    tx.create("networks", { ID: "net", Spec: { Name: "net", Driver: "overlay", Labels: ofStack, Attachable } })
  })
  const [hub = "", other = ""] = ["hub", "other"].map((name) => {
    const Networks = [{ Target: "net", Aliases: [`my${name}`, "shared"] }]
    const TaskTemplate = { ContainerSpec: { Image: "app:1" }, Networks }
    return world.create(name, { ...replicas(1), Labels: ofProject, TaskTemplate, ...spec })
  })
  world.run(10_000)
  world.node("node2")

  const view = (): NetworkView => {
    const current = new NetworkView()
    current.apply({ ...noChanges, put: networkRecords(world.store, "net") })
    return current
  }
  const tasks = (id = hub) =>
    view()
      .endpoints("net")
      .filter(({ serviceId }) => serviceId === id)
  const lookUp = (name: string, asker = tasks()[0]) => view().resolve(["net"], name, asker?.taskId)
  const virtualIp = (id = hub) => view().service("net", id)?.virtualIp
  return { world, hub, other, view, tasks, lookUp, virtualIp }
}

describe("a project's task that looks up its own name", () => {
  it.each(["hub", "myhub", "HUB.net."])("gets its own address for %s, and others get the virtual IP", (name) => {
    const { other, tasks, lookUp, virtualIp } = deploy()
    expect(lookUp(name)).toEqual([tasks()[0]?.address])
    expect(lookUp(name, tasks(other)[0])).toEqual([virtualIp()])
  })

  it("gets only its own address throughout an update that starts its successor first", () => {
    const { world, hub, tasks, lookUp } = deploy({ UpdateConfig: { Parallelism: 1, Order: "start-first" } })
    world.behaviours.set("app:2", { start: 1_000 })
    world.image(hub, "app:2")
    const counts = new Set<number>()
    for (let step = 0; step < 100; step++) {
      counts.add(tasks().length)
      for (const task of tasks()) expect(lookUp("hub", task)).toEqual([task.address])
      world.run(100)
    }
    expect([...counts]).toEqual([2, 1])
  })

  it.each([
    ["the first network by name", false, "back"],
    ["not an internal network", true, "front"],
  ])("gets the address to which published ports lead: %s", (_, Internal, expected) => {
    const world = new World()
    world.node("node1")
    world.commit((tx) => {
      tx.create("networks", { ID: "back", Spec: { Name: "back", Driver: "overlay", Internal } })
      tx.create("networks", { ID: "front", Spec: { Name: "front", Driver: "overlay" } })
    })
    const ids = ["back", "front"]
    const TaskTemplate = { ContainerSpec: { Image: "app:1" }, Networks: ids.map((Target) => ({ Target })) }
    world.behaviours.set("app:1", { start: 8_000 })
    world.create("hub", { ...replicas(1), Labels: ofProject, TaskTemplate })

    for (const isActive of [false, true]) {
      world.run(6_000)
      const view = new NetworkView()
      view.apply({ ...noChanges, put: ids.flatMap((id) => networkRecords(world.store, id)) })
      const [task] = view.endpoints(expected)
      expect(task?.isActive).toBe(isActive)
      for (const order of [ids, ids.toReversed()])
        expect(view.resolve(order, "hub", task?.taskId)).toEqual([task?.address])
    }
  })

  it("gets all replicas, itself first", () => {
    const { tasks, lookUp } = deploy(replicas(3))
    const all = tasks().map(({ address }) => address)
    expect(tasks().map((task) => lookUp("hub", task)?.[0])).toEqual(all)
    expect(lookUp("hub")?.toSorted()).toEqual(all.toSorted())
  })

  it("gets no other replica before it is healthy, so that its check tests itself", () => {
    const { world, hub, tasks, lookUp } = deploy(replicas(2))
    world.behaviours.set("app:1", { start: 60_000 })
    world.scale(hub, 3)
    world.run(5_000)
    const starting = tasks().find(({ isStarting }) => isStarting)
    expect(lookUp("hub", starting)).toEqual([starting?.address])
  })

  it.each<[string, string, Partial<ServiceSpec>]>([
    ["a shared alias", "shared", {}],
    ["tasks.NAME", "tasks.hub", {}],
    ["dnsrr", "hub", { EndpointSpec: { Mode: "dnsrr" } }],
    ["early names turned off", "hub", { Labels: { [earlyNamesLabel]: "false" } }],
    ["a stack file", "hub", { Labels: ofStack }],
  ])("gets the same answer as other tasks with %s", (_, name, spec) => {
    const { other, tasks, lookUp } = deploy({ ...replicas(2), ...spec })
    const usual = lookUp(name, tasks(other)[0])
    expect(usual?.length).toBeGreaterThan(0)
    expect(tasks().map((task) => lookUp(name, task))).toEqual([usual, usual])
  })
})

describe("the nodes that may attach a container", () => {
  const nodes = ["node1", "node2"]
  function admitted(world: World): ReadonlyArray<string> {
    for (const node of nodes)
      world.commit((tx) =>
        applyAttachments(tx, node, { put: [{ id: `on-${node}`, network: "net", names: [] }], drop: [] }),
      )
    return nodes.filter((node) => world.store.get("attachments", `on-${node}`))
  }

  it.each<[string, Labels, ReadonlyArray<string>]>([
    ["those with a task, in a project", ofProject, ["node1"]],
    ["the same without early names", { ...ofProject, [earlyNamesLabel]: "false" }, ["node1"]],
    ["none with attachable: false", { ...ofProject, [`${closedNetworkLabel}net`]: "true" }, []],
    ["none in a stack", ofStack, []],
    ["none if a project only uses a stack's network", { ...ofProject, [namespaceLabel]: "guest" }, []],
  ])("are %s", (_, Labels, expected) => {
    const { world, view } = deploy({ Labels })
    expect(nodes.filter((node) => view().isOpenTo("net", node))).toEqual(expected)
    expect(admitted(world)).toEqual(expected)
  })

  it.each([
    [{}, true],
    [{ name: "hub.net" }, true],
    [{ attachable: false }, false],
    [{ attachable: false, name: "hub.net" }, false],
  ])("follow from a project's network %j, whose spec stays as it was deployed", (network, isOpen) => {
    const { Services, Networks } = asProject({ hub: { image: "app" } }, { networks: { default: network } })
    expect(Networks).toMatchObject([{ Attachable: false }])
    expect(Networks.flatMap((spec) => Services.map((service) => opensNetwork(service, spec)))).toEqual([isOpen])
  })

  it("are none with attachable: false, although services of an earlier file still run", () => {
    const { world, view } = deploy()
    const Labels = { ...ofProject, [`${closedNetworkLabel}net`]: "true" }
    const TaskTemplate = { ContainerSpec: { Image: "app:1" }, Networks: [{ Target: "net" }] }
    world.create("renamed", { ...replicas(1), Labels, TaskTemplate })
    world.run(10_000)
    expect(view().isOpenTo("net", "node1")).toBe(false)
    expect(admitted(world)).toEqual([])
  })

  it("are all with attachable: true", () => {
    expect(admitted(deploy({}, true).world)).toEqual(nodes)
  })

  it("do not include one whose tasks have moved away", () => {
    const { world } = deploy()
    world.availability("node1", "drain")
    world.run(60_000)
    expect(admitted(world)).toEqual(["node2"])
  })
})

it("a project's service without tasks keeps its names, also on a network that is not the project's", () => {
  const idle = { ...replicas(0), EndpointSpec: { Mode: "dnsrr" } } as const
  expect(deploy({ ...idle, Labels: { [earlyNamesLabel]: "true" } }).lookUp("tasks.hub")).toEqual([])
  expect(deploy({ ...idle, Labels: ofStack }).lookUp("tasks.hub")).toBeUndefined()
})
