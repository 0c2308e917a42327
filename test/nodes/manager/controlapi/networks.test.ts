import { describe, expect, test } from "vitest"
import type { NetworkCreate } from "../../../../core/model/network.ts"
import { joinedNetwork } from "../../../../nodes/manager/controlapi/network-services.ts"
import { NetworkView } from "../../../../nodes/network/view.ts"
import { service, World } from "./world.ts"

const overlay = (Name: string, more: Partial<NetworkCreate> = {}): NetworkCreate => ({
  Name,
  Driver: "overlay",
  ...more,
})
const subnet = (
  Subnet: string,
  more: { Gateway?: string; IPRange?: string; AuxiliaryAddresses?: Record<string, string> } = {},
) => overlay("n", { IPAM: { Config: [{ Subnet, ...more }] } })
const create = (world: World, spec: NetworkCreate): string =>
  world.get<{ Id: string }>({ op: "network.create", spec }).Id

describe("network create refuses", () => {
  const world = new World()
  create(world, overlay("taken"))

  test.each<[string, NetworkCreate, number, string]>([
    ["a name that is taken", overlay("taken"), 409, "network with name taken already exists"],
    [
      "a second ingress network",
      overlay("n", { Ingress: true }),
      409,
      "rpc error: code = AlreadyExists desc = ingress network (ingressnetwork) is already present",
    ],
    [
      "an attachable ingress network",
      overlay("n", { Ingress: true, Attachable: true }),
      400,
      "rpc error: code = InvalidArgument desc = ingress network cannot be attachable",
    ],
    ["a name that Swarm has from the start", overlay("host"), 409, "network with name host already exists"],
    ["a predefined name", overlay("none"), 403, "operation is not permitted on predefined none network "],
    ["no name", overlay(""), 400, "rpc error: code = InvalidArgument desc = meta: name must be provided"],
    [
      "a bad name",
      overlay("a b"),
      400,
      "rpc error: code = InvalidArgument desc = name must be valid as a DNS name component",
    ],
    [
      "no address for a subnet",
      subnet("300.1.1.1/24"),
      400,
      "invalid network config:\ninvalid subnet 300.1.1.1/24: invalid CIDR block notation",
    ],
    [
      "a gateway outside its subnet",
      subnet("10.1.0.0/24", { Gateway: "10.1.1.1" }),
      400,
      "invalid network config:\ninvalid gateway 10.1.1.1: parent subnet 10.1.0.0/24 doesn't contain this address",
    ],
    [
      "a range outside its subnet",
      subnet("10.1.0.0/24", { IPRange: "10.2.0.0/25" }),
      400,
      "invalid network config:\ninvalid ip-range 10.2.0.0/25: parent subnet 10.1.0.0/24 doesn't contain ip-range",
    ],
    [
      "a gateway that is no address",
      subnet("10.1.0.0/24", { Gateway: "router" }),
      400,
      "invalid network config:\ninvalid gateway router: invalid address",
    ],
    [
      "a range wider than its subnet",
      subnet("10.1.0.0/24", { IPRange: "10.1.0.0/16" }),
      400,
      "invalid network config:\ninvalid ip-range 10.1.0.0/16: CIDR block is bigger than its parent subnet 10.1.0.0/24",
    ],
    [
      "another machine's address outside its subnet",
      subnet("10.1.0.0/24", { AuxiliaryAddresses: { a: "10.3.0.1" } }),
      400,
      "invalid network config:\ninvalid auxiliary address a: parent subnet 10.1.0.0/24 doesn't contain this address",
    ],
    [
      "a subnet with bits beyond its mask",
      subnet("10.1.0.1/24"),
      400,
      "invalid network config:\ninvalid subnet 10.1.0.1/24: it should be 10.1.0.0/24",
    ],
    [
      "the same of IPv6",
      subnet("fd00:0:0:1::5/64"),
      400,
      "invalid network config:\ninvalid subnet fd00:0:0:1::5/64: it should be fd00:0:0:1::/64",
    ],
    ["no IPv4", overlay("n", { EnableIPv4: false }), 400, "IPv4 cannot be disabled in a Swarm scoped network"],
  ])("%s", (_, spec, status, message) => {
    expect(world.refusal({ op: "network.create", spec })).toMatchObject({ status, message })
  })

  test.each(["10.1.0.0/24", "fd00::/64", "2001:db8::1:0/112"])("but not %s", (text) => {
    expect(create(new World(), subnet(text))).toHaveLength(25)
  })
})

test("a network is shown with driver and addresses once they are allocated, as Swarm does", () => {
  const world = new World()
  const id = create(world, overlay("back", { Attachable: true, Options: { encrypted: "" }, Labels: { a: "b" } }))
  const inspect = () => world.get<Record<string, unknown>>({ op: "network.inspect", name: "back" })
  expect(inspect()).toMatchObject({ Driver: "", IPAM: { Driver: "", Options: null, Config: null }, Options: null })
  world.change((tx) => {
    const network = tx.get("networks", id)
    const IPAM = { Driver: "default", Config: [{ Subnet: "10.0.1.0/24", Gateway: "10.0.1.1" }] }
    if (network) tx.update("networks", { ...network, Allocation: { VNI: 4097, IPAM } })
  })
  expect(inspect()).toEqual({
    Name: "back",
    Id: id,
    Created: "2026-01-01T00:00:02Z",
    Scope: "swarm",
    Driver: "overlay",
    EnableIPv4: true,
    EnableIPv6: false,
    IPAM: { Driver: "default", Options: null, Config: [{ Subnet: "10.0.1.0/24", Gateway: "10.0.1.1" }] },
    Internal: false,
    Attachable: true,
    Ingress: false,
    ConfigFrom: { Network: "" },
    ConfigOnly: false,
    Containers: null,
    Options: { "com.docker.network.driver.overlay.vxlanid_list": "4097", encrypted: "" },
    Labels: { a: "b" },
  })
})

describe("network remove", () => {
  const remove = (name: string) => ({ op: "network.remove", name }) as const
  const precondition = (text: string) => ({
    status: 400,
    message: `rpc error: code = FailedPrecondition desc = ${text}`,
  })

  test("refuses a network of a service", () => {
    const world = new World()
    const id = create(world, overlay("back"))
    const Networks = [{ Target: "back" }]
    const web = world.createService(service("web", { TaskTemplate: { ContainerSpec: { Image: "nginx" }, Networks } }))
    expect(world.refusal(remove("back"))).toMatchObject(precondition(`network ${id} is in use by service ${web}`))
  })

  test("refuses a network that a live task uses, and removes it once that task is marked for removal", () => {
    const world = new World()
    const id = create(world, overlay("back"))
    const NetworksAttachments = [{ NetworkID: id, Addresses: ["10.0.1.5/24"] }]
    const task = world.addTask(world.createService(service("web")), { NetworksAttachments })
    expect(world.refusal(remove("back"))).toMatchObject(precondition(`network ${id} is in use by task ${task.ID}`))
    world.change((tx) => tx.update("tasks", { ...task, DesiredState: "remove" }))
    world.get(remove("back"))
    expect(world.store.get("networks", id)).toBeUndefined()
  })

  test("refuses the ingress network while a service publishes through it", () => {
    const world = new World()
    const web = world.createService(service("web", { EndpointSpec: { Ports: [{ TargetPort: 80 }] } }))
    expect(world.refusal(remove("ingress"))).toMatchObject(
      precondition(`ingress network cannot be removed because service ${web} depends on it`),
    )
    world.get({ op: "service.remove", name: "web" })
    world.get(remove("ingress"))
    expect(world.store.count("networks")).toBe(0)
  })

  test("of an unknown network finds nothing", () => {
    expect(new World().refusal(remove("nosuch"))).toMatchObject({ status: 404, message: "network nosuch not found" })
  })
})

test("an inspect for diagnostics shows a network's services, their tasks with addresses, and the nodes that are on it", () => {
  const world = new World()
  const front = create(world, overlay("front"))
  const Attachments = [{ NetworkID: front, Addresses: ["10.0.1.9/24"] }]
  world.addNode("w1", "worker", { Attachments, Status: { State: "ready", Addr: "10.77.0.11" } })
  const id = world.createService({
    ...service("web"),
    TaskTemplate: { ContainerSpec: { Image: "app:1" }, Networks: [{ Target: front }] },
  })
  world.change((tx) => {
    const made = tx.get("services", id)
    if (made) tx.update("services", { ...made, Endpoint: { VirtualIPs: [{ NetworkID: front, Addr: "10.0.1.2/24" }] } })
  })
  const place = (address: string) => ({
    NodeID: "w1",
    NetworksAttachments: [{ NetworkID: front, Addresses: [address] }],
  })
  const { ID } = world.addTask(id, place("10.0.1.3/24"))
  world.addTask(id, { ...place("10.0.1.4/24"), Status: { Timestamp: "2026-01-01T00:00:00Z", State: "failed" } })
  const inspect = (more: { node?: string; verbose?: boolean }) =>
    world.get<Record<string, unknown>>({ op: "network.inspect", name: "front", ...more })
  expect(inspect({})).not.toHaveProperty("Services")
  expect(inspect({ verbose: true })).toMatchObject({
    Peers: [{ Name: "w1", IP: "10.77.0.11" }],
    Services: {
      web: {
        VIP: "10.0.1.2",
        Ports: [],
        Tasks: [{ Name: `web.1.${ID}`, EndpointIP: "10.0.1.3", Info: { "Host IP": "10.77.0.11" } }],
      },
    },
  })
  expect(Object.values(Object(inspect({ node: "w1" }).Containers))).toMatchObject([
    { Name: `web.1.${ID}`, IPv4Address: "10.0.1.3/24", MacAddress: "02:42:0a:00:01:03" },
    { Name: "front-endpoint", IPv4Address: "10.0.1.9/24" },
  ])
  expect(inspect({ node: "elsewhere" }).Containers).toBeNull()
  expect(inspect({ node: "elsewhere", verbose: true })).not.toHaveProperty("Peers")
})

const meta = { Version: { Index: 1 }, CreatedAt: "", UpdatedAt: "" }

test("a worker shows the networks that it is on, with containers that are no tasks under a service without a name", () => {
  const view = new NetworkView()
  const network = { ID: "n123", ...meta, Spec: { Name: "front" }, Allocation: { IPAM: {}, VNI: 4097 } }
  const place = { networkId: "n123", nodeId: "w1" }
  view.apply({
    leave: [],
    drop: [],
    put: [
      { kind: "network", networkId: "n123", network },
      { kind: "peer", ...place, address: "10.0.1.9/24", address6: "fd00::9/64", dataPathAddr: "10.77.0.11" },
      { kind: "service", networkId: "n123", serviceId: "s", names: ["idle"] },
      {
        kind: "endpoint",
        ...place,
        taskId: "c",
        serviceId: "",
        names: ["c", "db"],
        address: "10.0.1.3",
        isActive: true,
      },
    ],
  })
  expect(joinedNetwork(view, "w1", "front", true)).toMatchObject({
    Id: "n123",
    Containers: { "lb-front": { Name: "front-endpoint", IPv4Address: "10.0.1.9/24", IPv6Address: "fd00::9/64" } },
    Labels: {},
    Peers: [{ Name: "w1", IP: "10.77.0.11" }],
    Services: { "": { VIP: "", LocalLBIndex: 0, Tasks: [{ Name: "c", EndpointIP: "10.0.1.3" }] } },
  })
  expect(joinedNetwork(view, "w1", "front", false)).not.toHaveProperty("Services")
  expect(joinedNetwork(view, "w1", "n1", false)).toMatchObject({ Id: "n123" })
  expect(joinedNetwork(view, "w1", "back", true)).toBeUndefined()
})
