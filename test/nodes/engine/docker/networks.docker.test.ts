import * as Effect from "effect/Effect"
import { describe, expect, test } from "vitest"
import type { ApiRequest } from "../../../../nodes/engine/client/client.ts"
import { DockerClient } from "../../../../nodes/engine/docker/client.ts"
import { Networks } from "../../../../nodes/engine/docker/networks.ts"
import type { ContainerNetwork } from "../../../../nodes/engine/engine.ts"
import { missingDockerd } from "../../../support/dockerd.ts"
import { until } from "../../../support/eventually.ts"
import { image, networkOf as network, requestOf as request, useDockerd } from "./use-dockerd.ts"

/** Shows no subnets of a configuration network, as Docker 29 does. */
class HidingSubnets extends DockerClient {
  override call<A>(asked: ApiRequest) {
    return Effect.map(
      super.call<A>(asked),
      (body): A => (Object(body).ConfigOnly ? { ...body, IPAM: { ...Object(body).IPAM, Config: null } } : body),
    )
  }
}

describe.skipIf(missingDockerd() !== undefined)("networks and ports of a real engine", () => {
  const real = useDockerd()
  const { docker, inspect, exec } = real

  test("containers of a network resolve each other's service names, and the network is removed with the last of them", async () => {
    const web = await real.bench.run(request({}, { networks: [network("net1", "shop", ["web", "tasks.web"])] }))
    const both = request(
      {},
      { networks: [network("net1", "shop", ["db"]), network("net2", "back", ["db", "tasks.db", "store"])] },
    )
    const db = await real.bench.run(both)
    const far = await real.bench.run(request({}, { networks: [network("net2", "back", ["far"])] }))
    for (const [from, name] of [
      [web, "db"],
      [db, "tasks.web"],
      [db, "far"],
      [far, "store"],
    ] as const)
      await exec(from, "ping", "-c1", "-W2", name)
    expect(Object.keys((await inspect(web)).NetworkSettings.Networks)).toEqual(["shop"])
    expect(Object.keys((await inspect(db)).NetworkSettings.Networks).sort()).toEqual(["back", "shop"])
    const own = () => docker("network", "ls", "-qf", "label=com.docker.swarm.network.id")
    expect((await own()).split("\n").length).toBe(2)
    await real.bench.remove(db)
    await real.bench.remove(far)
    await until(async () => (await own()).split("\n").length === 1)
    await real.bench.remove(web)
    await until(async () => (await own()) === "")
    await real.bench.run(request({}, { networks: [network("net1", "shop", ["web"])] }))
  })

  test("when the node leaves its swarm, containers that are no tasks run on without the swarm's networks, which go", async () => {
    const Spec = { Name: "shop", Driver: "overlay" }
    const held = await Effect.runPromise(
      real.bench.engine.holdNetwork({ ID: "net1", Version: { Index: 1 }, CreatedAt: "", UpdatedAt: "", Spec }),
    )
    const own = await docker("run", "-d", "--network", held.name, image, "sleep", "1d")
    const created = await docker("create", "--network", held.name, image, "sleep", "1d")
    held.release()
    await Effect.runPromise(real.bench.engine.leaveNetworks)
    for (const id of [own, created]) expect((await inspect(id)).NetworkSettings.Networks).toEqual({})
    expect((await inspect(own)).State.Running).toBe(true)
    expect(await docker("network", "ls", "-qf", "label=com.docker.swarm.network.id")).toBe("")
  })

  test("a network whose name is taken on the engine gets its ID appended, and containers keep their assigned addresses", async () => {
    await docker("network", "create", "taken")
    const spec = { Name: "taken", Driver: "overlay", IPAM: { Config: [{ Subnet: "10.88.3.0/24" }] } }
    const aliases = ["web"]
    const containerId = await real.bench.run(
      request({}, { networks: [{ id: "net7", name: "taken", spec, aliases, addresses: ["10.88.3.77/24"] }] }),
    )
    expect((await inspect(containerId)).NetworkSettings.Networks).toMatchObject({
      "taken.net7": { IPAddress: "10.88.3.77", Aliases: expect.arrayContaining(["web"]) },
    })
    await docker("network", "rm", "taken")
  })

  test("a network of another driver is created from its config-only network, and its task fails if that is missing", async () => {
    const plain = (from: string): ContainerNetwork => ({
      ...network(from, `plain-${from}`, []),
      addresses: [],
      spec: { Name: `plain-${from}`, Driver: "bridge", ConfigFrom: { Network: from } },
    })
    await docker("network", "create", "--config-only", "--subnet", "172.29.30.0/24", "here")
    const containerId = await real.bench.run(request({}, { networks: [plain("here")] }))
    expect((await inspect(containerId)).NetworkSettings.Networks["plain-here"].IPAddress).toMatch(/^172\.29\.30\./)
    expect(await real.bench.failure(request({}, { networks: [plain("bridge")] }))).toBe(
      'configuration network "bridge" does not exist',
    )
    expect(await real.bench.failure(request({}, { networks: [plain("elsewhere")] }))).toBe(
      'configuration network "elsewhere" does not exist',
    )
  })

  test("a network gets the addresses of its configuration network even if the engine hides them, or fails", async () => {
    const addresses = ["--subnet", "172.29.31.0/24", "--ip-range", "172.29.31.64/28", "--gateway", "172.29.31.9"]
    await docker("network", "create", "--config-only", ...addresses, "--aux-address", "nas=172.29.31.65", "hidden")
    const networks = new Networks(new HidingSubnets({ socketPath: real.dockerd.socketPath }))
    const hold = (Name: string) => {
      const spec = { Name, Driver: "bridge", ConfigFrom: { Network: "hidden" } }
      return Effect.runPromise(networks.hold({ id: Name, name: Name, spec, aliases: [], addresses: [] }))
    }
    // Its sweep would remove a network without containers.
    await real.bench.close()

    await hold("lan")
    expect((await inspect("lan")).IPAM.Config).toEqual([
      {
        Subnet: "172.29.31.0/24",
        IPRange: "172.29.31.64/28",
        Gateway: "172.29.31.9",
        AuxiliaryAddresses: { nas: "172.29.31.65" },
      },
    ])
    await expect(hold("second")).rejects.toThrow(/overlap|already in use/)
    expect(await docker("network", "ls")).not.toMatch(/drydock-sample|second/)
    await docker("network", "rm", "lan", "hidden")
    await real.reopen()
  })

  test("the engine's own networks are used by name", async () => {
    const own = (id: string): ContainerNetwork => ({ id, name: id, aliases: [], addresses: [] })
    const onHost = request({}, { networks: [own("host")] })
    expect((await inspect(await real.bench.run(onHost))).HostConfig.NetworkMode).toBe("host")
    expect(real.bench.engine.addressOf(onHost.labels["com.docker.swarm.task.id"] ?? "")).toBe("127.0.0.1")
  })

  test("host-mode ports are published and reported, and a taken one fails the start with the engine's error", async () => {
    const port = { Protocol: "tcp", TargetPort: 80, PublishedPort: 8_099, PublishMode: "host" } as const
    const containerId = await real.bench.create(request({}, { ports: [port] }))
    const answer = await real.bench.ask({ op: "start", containerId })
    expect(answer).toMatchObject({ type: "done", reply: { op: "start", ports: expect.arrayContaining([port]) } })
    const second = await real.bench.create(request({}, { ports: [port] }))
    expect(await real.bench.ask({ op: "start", containerId: second })).toMatchObject({
      type: "failed",
      error: expect.stringContaining("port is already allocated"),
    })
  })

  test("reports a container's address only while it runs", async () => {
    const container = request({})
    const taskId = container.labels["com.docker.swarm.task.id"] ?? ""
    const containerId = await real.bench.create(container)
    expect(real.bench.engine.addressOf(taskId)).toBeUndefined()
    await real.bench.ask({ op: "start", containerId })
    expect(real.bench.engine.addressOf(taskId)).toBe(
      (await inspect(containerId)).NetworkSettings.Networks.bridge.IPAddress,
    )
    await real.bench.ask({ op: "stop", containerId, grace_ms: 0 })
    expect(real.bench.engine.addressOf(taskId)).toBeUndefined()
  })
})
