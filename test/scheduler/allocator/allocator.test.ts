import { describe, expect, it } from "vitest"
import type { IpamConfig } from "../../../core/model/network.ts"
import { portConflictAmong, portConflictMessage } from "../../../scheduler/allocator/ports.ts"
import { replicas, World } from "../world.ts"

const subnet = (world: World, id: string) => world.store.get("networks", id)?.Allocation?.IPAM.Config?.[0]?.Subnet

describe("networks", () => {
  it("get the next free /24 and the next VNI, ingress first", () => {
    const world = new World()
    world.network("front")
    world.network("back")
    expect(["ingress", "front", "back"].map((id) => subnet(world, id))).toEqual([
      "10.0.0.0/24",
      "10.0.1.0/24",
      "10.0.2.0/24",
    ])
    expect(world.store.get("networks", "front")?.Allocation).toEqual({
      IPAM: { Driver: "default", Config: [{ Subnet: "10.0.1.0/24", Gateway: "10.0.1.1" }] },
      VNI: 4097,
    })
  })

  it("get the configured subnet size, which is ignored without an address pool", () => {
    const subnetWith = (addressing: {
      readonly DefaultAddrPool: ReadonlyArray<string>
      readonly SubnetSize: number
    }) => {
      const world = new World()
      world.commit((tx) => {
        for (const cluster of tx.all("clusters")) tx.update("clusters", { ...cluster, ...addressing })
      })
      world.network("front")
      return subnet(world, "front")
    }
    expect(subnetWith({ DefaultAddrPool: ["10.30.0.0/16"], SubnetSize: 26 })).toBe("10.30.0.0/26")
    expect(subnetWith({ DefaultAddrPool: [], SubnetSize: 26 })).toBe("10.0.1.0/24")
  })

  it("get the subnet they ask for, if no other overlaps it", () => {
    const world = new World()
    world.network("mine", "10.0.1.0/24")
    world.network("next")
    world.network("overlapping", "10.0.0.0/16")
    expect(subnet(world, "mine")).toBe("10.0.1.0/24")
    expect(subnet(world, "next")).toBe("10.0.2.0/24")
    expect(subnet(world, "overlapping")).toBeUndefined()
  })

  it("allocate addresses from their IP range, the first to the gateway, and reserve all their subnets", () => {
    const world = new World()
    world.node("node1")
    const create = (ID: string, ...Config: ReadonlyArray<IpamConfig>) =>
      world.commit((tx) => tx.create("networks", { ID, Spec: { Name: ID, Driver: "overlay", IPAM: { Config } } }))
    const configs = (id: string) => world.store.get("networks", id)?.Allocation?.IPAM.Config
    create("range", { Subnet: "10.50.0.0/24", IPRange: "10.50.0.128/29", AuxiliaryAddresses: { a: "10.50.0.2" } })
    expect(configs("range")).toEqual([{ Subnet: "10.50.0.0/24", IPRange: "10.50.0.128/29", Gateway: "10.50.0.128" }])
    const Networks = [{ Target: "range" }]
    const id = world.create("web", { TaskTemplate: { ContainerSpec: { Image: "app:1" }, Networks }, ...replicas(9) })
    world.run(1_000)
    const given = (id: string) =>
      world.running(id).flatMap(({ NetworksAttachments = [] }) => NetworksAttachments.flatMap((one) => one.Addresses))
    expect(given(id).sort()).toEqual([130, 131, 132, 133, 134].map((last) => `10.50.0.${last}/24`))
    create("two", { Subnet: "10.54.0.0/24" }, { Subnet: "10.55.0.0/24" })
    expect(configs("two")?.map(({ Gateway }) => Gateway)).toEqual(["10.54.0.1", "10.55.0.1"])
    create("second", { Subnet: "10.55.0.0/25" })
    expect(configs("second")).toBeUndefined()
    create("pair", { Subnet: "10.56.0.0/31" })
    create("single", { Subnet: "10.57.0.5/32" })
    expect(["pair", "single"].map((id) => configs(id)?.[0]?.Gateway)).toEqual(["10.56.0.0", "10.57.0.5"])
  })

  it("get the VNI that they request, if it is valid and free", () => {
    const world = new World()
    const numbers = ["5000,5001", "5000", "x", "20000000", "0"].map((ids, i) => {
      const Options = { "com.docker.network.driver.overlay.vxlanid_list": ids }
      const ID = `net${i}`
      world.commit((tx) => tx.create("networks", { ID, Spec: { Name: ID, Driver: "overlay", Options } }))
      return world.store.get("networks", ID)?.Allocation?.VNI
    })
    expect(numbers).toEqual([5000, undefined, undefined, undefined, 4097])
  })

  it("with IPv6 give a task the same offset in both subnets", () => {
    const world = new World()
    world.node("node1")
    const create = (ID: string, Subnet?: string) =>
      world.commit((tx) => {
        const IPAM = Subnet === undefined ? {} : { IPAM: { Config: [{ Subnet }] } }
        tx.create("networks", { ID, Spec: { Name: ID, Driver: "overlay", EnableIPv6: true, ...IPAM } })
      })
    const configs = (id: string) => world.store.get("networks", id)?.Allocation?.IPAM.Config
    create("mine", "fd00:6::/64")
    create("random")
    create("small", "fd00:7::/127")
    expect(configs("mine")).toEqual([
      { Subnet: "10.0.1.0/24", Gateway: "10.0.1.1" },
      { Subnet: "fd00:6::/64", Gateway: "fd00:6::1" },
    ])
    expect(configs("random")?.[1]?.Subnet).toMatch(/^fd[0-9a-f]{2}:[0-9a-f]{1,4}:[0-9a-f]{1,4}::\/64$/)
    const addresses = (network: string) => {
      const TaskTemplate = { ContainerSpec: { Image: "app" }, Networks: [{ Target: network }] }
      const id = world.create(`on-${network}`, { ...replicas(1), TaskTemplate })
      world.run(1_000)
      return world.tasks(id)[0]?.NetworksAttachments?.[0]?.Addresses
    }
    // The first address is the service's.
    expect(addresses("mine")).toEqual(["10.0.1.3/24", "fd00:6::3/64"])
    expect(addresses("small")).toEqual(["10.0.3.3/24"])
  })

  it("release their subnet when they are removed", () => {
    const world = new World()
    world.network("front")
    world.network("back")
    world.network("wanting", "10.0.1.128/25")
    world.commit((tx) => tx.delete("networks", "front"))
    expect(subnet(world, "wanting")).toBe("10.0.1.128/25")
    world.network("third")
    expect(subnet(world, "third")).toBe("10.0.3.0/24")
  })

  it("keep their subnet under a new leader", () => {
    const world = new World()
    world.network("front")
    world.changeLeader()
    world.network("back")
    expect(subnet(world, "back")).toBe("10.0.2.0/24")
  })
})

describe("addresses", () => {
  it("are allocated on each network: one virtual IP for the service, and one address per task", () => {
    const world = new World()
    world.nodes(1)
    world.network("front")
    const id = world.create("web", {
      ...replicas(2),
      TaskTemplate: { ContainerSpec: { Image: "app:1" }, Networks: [{ Target: "front" }] },
      EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: 8080 }] },
    })
    expect(world.service(id).Endpoint).toEqual({
      Spec: { Mode: "vip", Ports: [{ TargetPort: 80, PublishedPort: 8080 }] },
      Ports: [{ TargetPort: 80, PublishedPort: 8080 }],
      VirtualIPs: [
        { NetworkID: "ingress", Addr: "10.0.0.3/24" },
        { NetworkID: "front", Addr: "10.0.1.2/24" },
      ],
    })
    expect(world.tasks(id).map((t) => t.NetworksAttachments)).toEqual([
      [
        { NetworkID: "ingress", Addresses: ["10.0.0.4/24"] },
        { NetworkID: "front", Addresses: ["10.0.1.3/24"] },
      ],
      [
        { NetworkID: "ingress", Addresses: ["10.0.0.5/24"] },
        { NetworkID: "front", Addresses: ["10.0.1.4/24"] },
      ],
    ])
  })

  it("include no virtual IP under dnsrr, and none at all without networks", () => {
    const world = new World()
    world.nodes(1)
    world.network("front")
    const dnsrr = world.create("a", {
      TaskTemplate: { ContainerSpec: {}, Networks: [{ Target: "front" }] },
      EndpointSpec: { Mode: "dnsrr" },
    })
    const plain = world.create("b")
    expect(world.service(dnsrr).Endpoint.VirtualIPs).toBeUndefined()
    expect(world.tasks(dnsrr)[0]?.NetworksAttachments).toEqual([{ NetworkID: "front", Addresses: ["10.0.1.2/24"] }])
    expect(world.service(plain).Endpoint).toEqual({})
    expect(world.tasks(plain)[0]?.NetworksAttachments).toBeUndefined()
  })

  it("are not allocated while the network has no subnet: the task stays new, and says why", () => {
    const world = new World()
    world.nodes(1)
    world.network("overlapping", "10.0.0.0/16")
    const id = world.create("web", { TaskTemplate: { ContainerSpec: {}, Networks: [{ Target: "overlapping" }] } })
    world.run(1_000)
    expect(world.tasks(id)[0]?.Status).toMatchObject({ State: "new", Message: "created" })
    expect(world.tasks(id)[0]?.Status.Err).toBe(
      "network overlapping has no subnet: the requested one overlaps another, or the address pool is exhausted",
    )
    world.commit((tx) => tx.delete("networks", "ingress"))
    world.run(1_000)
    expect(world.running(id)).toHaveLength(1)
    expect(world.running(id)[0]?.Status.Err).toBeUndefined()
    expect(world.service(id).Endpoint.VirtualIPs).toEqual([{ NetworkID: "overlapping", Addr: "10.0.0.2/16" }])
  })

  it("of a full network are reused once its tasks have ended", () => {
    const world = new World()
    world.nodes(1)
    world.network("tiny", "10.9.0.0/29")
    const spec = { TaskTemplate: { ContainerSpec: { Image: "app:1" }, Networks: [{ Target: "tiny" }] } }
    // Five addresses: one for the service, one for the node, three for tasks.
    const id = world.create("web", { ...spec, ...replicas(6) })
    world.run(1_000)
    expect(world.running(id)).toHaveLength(3)
    const waiting = world.tasks(id).filter((t) => t.Status.State === "new")
    expect(waiting.map((t) => t.Status.Err)).toEqual(Array(3).fill("network tiny has no free address in 10.9.0.0/29"))
    world.changeLeader()
    const other = world.create("other", { ...spec, ...replicas(1) })
    world.run(1_000)
    expect(world.service(other).Endpoint).toEqual({})
    world.remove(id)
    world.run(1_000)
    expect(world.running(other)).toHaveLength(1)
  })

  it("are allocated to a node on each network where it runs tasks, and released when the last task ends", () => {
    const world = new World()
    world.nodes(2)
    const [first = "", second = ""] = [...world.store.all("nodes")].map(({ ID }) => ID)
    world.network("net", "10.9.0.0/28")
    const own = (id: string) =>
      world.store.get("nodes", id)?.Attachments?.filter(({ NetworkID }) => NetworkID !== "ingress")
    const spec = { TaskTemplate: { ContainerSpec: { Image: "app:1" }, Networks: [{ Target: "net" }] } }
    const id = world.create("web", { ...spec, ...replicas(2) })
    world.run(1_000)
    const given = [first, second].flatMap((node) => own(node)?.[0]?.Addresses ?? [])
    const ofTasks = world.tasks(id).flatMap((task) => task.NetworksAttachments?.[0]?.Addresses ?? [])
    expect(new Set([...given, ...ofTasks]).size).toBe(4)
    world.changeLeader()
    const more = world.create("more", { ...spec, ...replicas(2) })
    world.run(1_000)
    expect([first, second].flatMap((node) => own(node)?.[0]?.Addresses ?? [])).toEqual(given)
    world.remove(id)
    world.remove(more)
    world.run(20_000)
    expect([own(first), own(second)]).toEqual([[], []])
  })

  it("on the ingress network go to every node, with or without tasks, until half of them are taken", () => {
    const world = new World()
    world.nodes(200)
    const given = [...world.store.all("nodes")].flatMap(({ Attachments = [] }) => Attachments)
    expect(given.every(({ NetworkID }) => NetworkID === "ingress")).toBe(true)
    expect(new Set(given.map(({ Addresses }) => Addresses[0])).size).toBe(126)
  })

  it("that run out for a node get its tasks rejected, while the others run", () => {
    const world = new World()
    world.nodes(2)
    world.network("tiny", "10.9.0.0/29")
    const id = world.create("web", {
      ...replicas(4),
      TaskTemplate: { ContainerSpec: { Image: "app:1" }, Networks: [{ Target: "tiny" }] },
    })
    world.run(1_000)
    expect(world.running(id)).toHaveLength(2)
    const rejected = world.tasks(id).filter((task) => task.Status.State === "rejected")
    expect(rejected.map((task) => task.Status.Err)).toEqual(
      Array(2).fill("node is missing network attachments, ip addresses may be exhausted"),
    )
  })

  it.each([[["a"]], [["a", "b"]]])(
    "that run out on %j for tasks and their nodes leave tasks waiting, without a restart loop",
    (names) => {
      const world = new World()
      world.nodes(40)
      for (const [at, name] of names.entries()) world.network(name, `10.9.${at}.0/28`)
      const TaskTemplate = { ContainerSpec: { Image: "app:1" }, Networks: names.map((Target) => ({ Target })) }
      const ids = ["api", "web"].map((name) =>
        world.create(name, { ...replicas(name === "web" ? 30 : 0), TaskTemplate }),
      )
      const tasks = () => [...world.store.all("tasks")]
      world.run(30_000)
      const settled = tasks()
      // Eleven addresses are left for tasks and nodes. Five tasks give theirs to a node, and one finds the last useless.
      expect(settled.filter(({ Status }) => Status.State === "rejected")).toHaveLength(6)
      world.run(60_000)
      expect(tasks()).toEqual(settled)
      const reasons = tasks().flatMap(({ Status }) => (Status.State === "new" ? [Status.Err] : []))
      expect(new Set(reasons)).toEqual(new Set(["network a has no free address in 10.9.0.0/28"]))

      const [api = "", web = ""] = ids
      world.remove(web)
      world.scale(api, 6)
      world.run(60_000)
      expect(world.running(api)).toHaveLength(6)
    },
  )

  it("are used up to the last one by a task whose node already has an address", () => {
    const world = new World()
    world.nodes(2)
    world.network("a", "10.9.0.0/29")
    const [web = "", api = ""] = [...world.store.all("nodes")].map(({ ID }, at) => {
      const Placement = { Constraints: [`node.id==${ID}`] }
      const TaskTemplate = { ContainerSpec: { Image: "app:1" }, Networks: [{ Target: "a" }], Placement }
      const id = world.create(`app${at}`, { ...replicas(1), TaskTemplate })
      world.run(30_000)
      return id
    })
    expect(world.running(api)).toHaveLength(0)
    world.scale(web, 2)
    world.run(30_000)
    expect(world.running(web)).toHaveLength(2)
  })

  it("are not allocated if a network in the task's spec was removed: the task stays new", () => {
    const world = new World()
    world.nodes(1)
    world.network("old")
    world.network("new")
    const on = (...targets: ReadonlyArray<string>) => ({
      ContainerSpec: { Image: "app:1" },
      Networks: targets.map((Target) => ({ Target })),
    })
    const id = world.create("web", { TaskTemplate: on("new", "old") })
    world.run(1_000)
    world.update(id, (spec) => ({ ...spec, TaskTemplate: on("new") }))
    world.run(30_000)
    world.commit((tx) => tx.delete("networks", "old"))
    world.update(id, (spec) => ({ ...spec, TaskTemplate: on("new", "old") }))
    world.run(30_000)
    expect(world.running(id)).toHaveLength(0)
    expect(world.tasks(id).find((task) => task.DesiredState === "running")?.Status).toMatchObject({
      State: "new",
      Err: "network old not found",
    })
  })

  it("are not allocated on a network of another driver, to which tasks are still attached", () => {
    const world = new World()
    world.nodes(1)
    world.network("plain", undefined, { Driver: "bridge" })
    const id = world.create("web", { TaskTemplate: { ContainerSpec: {}, Networks: [{ Target: "plain" }] } })
    world.run(1_000)
    expect(world.service(id).Endpoint.VirtualIPs).toEqual([{ NetworkID: "plain" }])
    expect(world.running(id)[0]?.NetworksAttachments).toEqual([{ NetworkID: "plain", Addresses: [] }])
  })

  it("move with a service from one network to another", () => {
    const world = new World()
    world.nodes(1)
    world.network("front")
    world.network("back")
    const id = world.create("web", {
      TaskTemplate: { ContainerSpec: { Image: "app:1" }, Networks: [{ Target: "front" }] },
    })
    world.run(1_000)
    world.update(id, (spec) => ({ ...spec, TaskTemplate: { ...spec.TaskTemplate, Networks: [{ Target: "back" }] } }))
    world.run(10_000)
    expect(world.service(id).Endpoint.VirtualIPs).toEqual([{ NetworkID: "back", Addr: "10.0.2.2/24" }])
    expect(world.running(id)[0]?.NetworksAttachments).toEqual([{ NetworkID: "back", Addresses: ["10.0.2.3/24"] }])
  })
})

describe("published ports", () => {
  const publishing = (...Ports: ReadonlyArray<object>) => ({ EndpointSpec: { Ports } })
  const published = (world: World, id: string) => world.service(id).Endpoint.Ports?.map((port) => port.PublishedPort)

  it("without a number are allocated from 30000 up, separately for each protocol", () => {
    const world = new World()
    const a = world.create("a", publishing({ TargetPort: 80 }, { TargetPort: 53, Protocol: "udp" }, { TargetPort: 81 }))
    const b = world.create("b", publishing({ TargetPort: 80 }))
    expect(published(world, a)).toEqual([30_000, 30_000, 30_001])
    expect(published(world, b)).toEqual([30_002])
  })

  it("stay the same when the service is updated, and under a new leader", () => {
    const world = new World()
    const a = world.create("a", publishing({ TargetPort: 80 }, { TargetPort: 81 }))
    world.changeLeader()
    world.update(a, (spec) => ({ ...spec, ...publishing({ TargetPort: 81 }, { TargetPort: 82 }) }))
    expect(published(world, a)?.[0]).toBe(30_001)
    expect(published(world, a)?.[1]).not.toBe(30_001)
    const b = world.create("b", publishing({ TargetPort: 80, PublishedPort: 30_000 }))
    expect(published(world, b)).toEqual([30_000])
  })

  it("without a number skip the numbers that are requested", () => {
    const world = new World()
    const a = world.create("a", publishing({ TargetPort: 80, PublishedPort: 30_000 }, { TargetPort: 81 }))
    expect(published(world, a)).toEqual([30_000, 30_001])
  })

  it("in host mode get neither an allocated number nor a virtual IP", () => {
    const world = new World()
    world.nodes(1)
    const a = world.create("a", publishing({ TargetPort: 80, PublishMode: "host" }))
    expect(published(world, a)).toEqual([undefined])
    expect(world.service(a).Endpoint.VirtualIPs).toBeUndefined()
  })

  it("of a removed service are free", () => {
    const world = new World()
    const a = world.create("a", publishing({ TargetPort: 80, PublishedPort: 80 }))
    world.remove(a)
    const b = world.create("b", publishing({ TargetPort: 80, PublishedPort: 80 }))
    expect(published(world, b)).toEqual([80])
  })

  it.each([
    ["ingress", "ingress", "as an ingress port"],
    ["host", "ingress", "as an ingress port"],
    ["ingress", "host", "as a host-published port"],
  ] as const)("in %s mode conflict with the same in %s mode", (mine, theirs, words) => {
    const world = new World()
    const a = world.create("a", publishing({ TargetPort: 80, PublishedPort: 80, PublishMode: theirs }))
    const spec = { Ports: [{ TargetPort: 1, PublishedPort: 80, PublishMode: mine }] }
    const conflict = portConflictAmong(world.store.all("services"), undefined, spec)
    expect(conflict && portConflictMessage(conflict)).toBe(`port '80' is already in use by service 'a' (${a}) ${words}`)
    expect(portConflictAmong(world.store.all("services"), a, spec)).toBeUndefined()
    expect(
      portConflictAmong(world.store.all("services"), undefined, {
        Ports: [{ TargetPort: 1, PublishedPort: 80, Protocol: "udp" }],
      }),
    ).toBeUndefined()
  })

  it("in host mode do not conflict with each other, and those without a number conflict with nothing", () => {
    const world = new World()
    world.create("a", publishing({ TargetPort: 80, PublishedPort: 80, PublishMode: "host" }))
    world.create("b", publishing({ TargetPort: 80 }))
    const host = { Ports: [{ TargetPort: 1, PublishedPort: 80, PublishMode: "host" as const }] }
    expect(portConflictAmong(world.store.all("services"), undefined, host)).toBeUndefined()
    expect(portConflictAmong(world.store.all("services"), undefined, { Ports: [{ TargetPort: 1 }] })).toBeUndefined()
    expect(
      portConflictAmong(world.store.all("services"), undefined, { Ports: [{ TargetPort: 1, PublishedPort: 30_000 }] })
        ?.port,
    ).toBe(30_000)
  })
})
