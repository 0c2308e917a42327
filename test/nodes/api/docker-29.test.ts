import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { renderNetworkStatus } from "../../../nodes/manager/controlapi/render-network.ts"
import { type ServedSimulation, serveSimulation } from "../../support/served-simulation.ts"

describe("simulated hosts of Docker 29", () => {
  let simulation: ServedSimulation
  let container = ""
  const ask = (path: string, init: RequestInit = {}, host = "manager1") =>
    fetch(simulation.hosts.get(host)?.replace("tcp", "http") + path, init)
  const get = async (path: string, host?: string): Promise<unknown> => (await ask(path, {}, host)).json()
  const post = (path: string, body: object) =>
    ask(path, { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify(body) })

  beforeAll(async () => {
    simulation = await serveSimulation("29", 5, {
      manager1: { engineVersion: "29.7.2" },
      worker1: { engineVersion: "29.0.0" },
    })
    const { cluster } = simulation
    cluster.request({ op: "network.create", spec: { Name: "front" } })
    const TaskTemplate = {
      ContainerSpec: { Image: "nginx" },
      Networks: [{ Target: "front" }],
      Placement: { Constraints: ["node.role==manager"] },
    }
    cluster.createService({ Name: "web", TaskTemplate })
    cluster.converge()
    cluster.run(3_000)
    container = cluster.running("web")[0]?.Status.ContainerStatus?.ContainerID ?? ""
  })

  afterAll(() => simulation.close())

  it("serve the levels of their release", async () => {
    expect(await get("/v1.40/version")).toMatchObject({ Version: "29.7.2", ApiVersion: "1.55", MinAPIVersion: "1.40" })
    expect(await get("/v1.43/info", "worker1")).toEqual({
      message: expect.stringContaining("Minimum supported API version is 1.44"),
    })
    expect(await get("/v1.53/info", "worker1")).toEqual({
      message: expect.stringContaining("Maximum supported API version is 1.52"),
    })
  })

  it.each([
    ["/info", "KernelMemoryTCP", "1.51", "1.52"],
    ["/containers/ID/json", "NetworkSettings.IPAddress", "1.51", "1.52"],
    ["/containers/ID/json", "Config.OnBuild", "1.51", "1.52"],
    ["/images/nginx/json", "Parent", "1.51", "1.52"],
    ["/images/nginx/json", "Config.OnBuild", "1.51", "1.52"],
    ["/system/df?verbose=1", "Images", "1.51", "1.52"],
    ["/system/df", "ContainerUsage.ActiveCount", "1.52", "1.51"],
    ["/containers/json", "0.Health.Status", "1.52", "1.51"],
    ["/containers/ID/stats?stream=0&one-shot=1", "os_type", "1.52", "1.51"],
    ["/networks/bridge", "Status.IPAM.Subnets", "1.52", "1.51"],
  ])("answer %s with %s at %s, and not at %s", async (path, member, has, lacks) => {
    expect(await get(`/v${has}${path.replace("ID", container)}`)).toHaveProperty(member)
    expect(await get(`/v${lacks}${path.replace("ID", container)}`)).not.toHaveProperty(member)
  })

  it("count the addresses of a swarm's network: three reserved, the virtual IP, the task and its node", async () => {
    expect(await get("/networks/front")).toHaveProperty("Status.IPAM.Subnets", {
      "10.0.1.0/24": { IPsInUse: 6, DynamicIPsAvailable: 250 },
    })
  })

  it.each([
    ["1.51", "*/*", "application/json", '{"status":'],
    ["1.52", "*/*", "application/jsonl", '{"Type":'],
    ["1.52", "application/json-seq;q=0.5, application/x-ndjson", "application/x-ndjson", '{"Type":'],
    ["1.55", "application/json-seq", "application/json-seq", '\x1e{"Type":'],
  ])("send events at %s to a client that accepts %s as %s", async (level, Accept, type, start) => {
    const response = await ask(
      `/v${level}/events?until=${Math.floor(simulation.cluster.now / 1_000)}&filters={"type":["container"]}`,
      { headers: { Accept } },
    )
    expect([response.headers.get("content-type"), (await response.text()).slice(0, start.length)]).toEqual([
      type,
      start,
    ])
  })

  it("take swap limits of services from 1.52 on", async () => {
    const Resources = { Limits: { MemoryBytes: 2 ** 26 }, SwapBytes: 2 ** 20 }
    for (const minor of [51, 52])
      await post(`/v1.${minor}/services/create`, {
        Name: `s${minor}`,
        TaskTemplate: { ContainerSpec: { Image: "nginx" }, Resources },
      })
    expect(await get("/services/s52")).toHaveProperty("Spec.TaskTemplate.Resources", Resources)
    expect(await get("/services/s51")).toHaveProperty("Spec.TaskTemplate.Resources", { Limits: Resources.Limits })
  })

  it("refuse a MAC address for the whole container", async () => {
    expect((await post("/containers/create", { Image: "nginx", MacAddress: "02:00:00:00:00:01" })).status).toBe(400)
  })
})

it("a subnet's own address and its gateway are not available in a range that has them", () => {
  const Config = [{ Subnet: "192.168.0.0/24", IPRange: "192.168.0.0/25", Gateway: "192.168.0.1" }]
  const used = [2, 3, 4, 5].map((host) => `192.168.0.${host}/24`)
  expect(renderNetworkStatus({ Config }, used)).toEqual({
    IPAM: { Subnets: { "192.168.0.0/24": { IPsInUse: 7, DynamicIPsAvailable: 122 } } },
  })
})
