import { expect, test } from "vitest"
import { ingressRoutes } from "../../../nodes/network/ingress/routes.ts"
import type { Endpoint, NetworkRecord, ServiceRecord } from "../../../nodes/network/record.ts"
import { NetworkView } from "../../../nodes/network/view.ts"

const network = (networkId: string, Ingress = false): NetworkRecord => ({
  kind: "network",
  networkId,
  network: {
    ID: networkId,
    Version: { Index: 1 },
    CreatedAt: "",
    UpdatedAt: "",
    Spec: { Name: `my-${networkId}`, Ingress },
  },
})
const service = (networkId: string, serviceId: string, virtualIp?: string): ServiceRecord => ({
  kind: "service",
  networkId,
  serviceId,
  names: [`shop_${serviceId}`, serviceId],
  ...(virtualIp !== undefined && { virtualIp }),
})
const endpoint = (networkId: string, serviceId: string, slot: number, change: Partial<Endpoint> = {}): Endpoint => ({
  kind: "endpoint",
  networkId,
  taskId: `${serviceId}${slot}`,
  serviceId,
  nodeId: `n${slot}`,
  address: `10.0.1.${slot}`,
  names: [`shop_${serviceId}.${slot}`],
  isActive: true,
  ...change,
})

const viewOf = (...put: ReadonlyArray<NetworkRecord>): NetworkView => {
  const view = new NetworkView()
  view.apply({ leave: [], drop: [], put })
  return view
}

const shop = () =>
  viewOf(
    network("front"),
    network("back"),
    service("front", "web", "10.0.1.100"),
    endpoint("front", "web", 1),
    endpoint("front", "web", 2, { isActive: false }),
    service("back", "db"),
    endpoint("back", "db", 7),
    endpoint("back", "db", 8),
  )

test("a service's name and aliases resolve to its virtual IP, and tasks.NAME to its active tasks", () => {
  for (const name of ["shop_web", "web", "WEB", "web.", "web.my-front"])
    expect(shop().resolve(["front"], name)).toEqual(["10.0.1.100"])
  expect(shop().resolve(["front"], "tasks.web")).toEqual(["10.0.1.1"])
})

test("a service without a virtual IP resolves to the addresses of its tasks", () => {
  expect(shop().resolve(["back"], "db")).toEqual(["10.0.1.7", "10.0.1.8"])
})

test("a name that is a service's and also a hostname has the addresses of both, each once", () => {
  const view = shop()
  const named = [endpoint("front", "web", 1, { names: ["web"] }), endpoint("back", "db", 7, { names: ["db"] })]
  view.apply({ leave: [], drop: [], put: named })
  expect(view.resolve(["front"], "web")).toEqual(["10.0.1.100", "10.0.1.1"])
  expect(view.resolve(["back"], "db")).toEqual(["10.0.1.7", "10.0.1.8"])
})

test("a container's name resolves to its address, also while it is not active", () => {
  expect(shop().resolve(["front"], "shop_web.2")).toEqual(["10.0.1.2"])
})

test("names on a network that the client is not on do not resolve", () => {
  expect(shop().resolve(["front"], "db")).toBeUndefined()
  expect(shop().resolve(["front"], "db.my-back")).toBeUndefined()
  expect(shop().resolve(["front", "back"], "db")).toHaveLength(2)
})

test("an address resolves to the name of its service or container", () => {
  expect(shop().nameOf(["front"], "10.0.1.100")).toBe("shop_web.my-front")
  expect(shop().nameOf(["front"], "10.0.1.1")).toBe("shop_web.1.my-front")
  expect(shop().nameOf(["front"], "10.0.1.7")).toBeUndefined()
})

test("a node that leaves a network forgets all of it", () => {
  const view = shop()
  const left = view.apply({ leave: ["front"], drop: [], put: [] })
  expect(new Set(left.map(({ before, after }) => !after && before?.networkId))).toEqual(new Set(["front"]))
  expect(view.networks).toEqual(["back"])
  expect(view.resolve(["front"], "web")).toBeUndefined()
})

test("published ports map to the active tasks of their service", () => {
  const web = {
    ...service("mesh", "web", "10.0.1.9"),
    ports: [{ protocol: "tcp", publishedPort: 5000, targetPort: 80 }],
  }
  const view = viewOf(
    network("mesh", true),
    web as NetworkRecord,
    endpoint("mesh", "web", 2),
    endpoint("mesh", "web", 1),
    endpoint("mesh", "web", 3, { isActive: false }),
  )
  const targets = [1, 2].map((slot) => ({ nodeId: `n${slot}`, taskId: `web${slot}`, port: 80 }))
  expect(ingressRoutes(view)).toEqual([{ protocol: "tcp", publishedPort: 5000, targets }])
  // Once their nodes are on the ingress network, the kernel can reach them.
  const peer = { kind: "peer", networkId: "mesh", dataPathAddr: "192.0.2.1" } as const
  view.apply({ leave: [], drop: [], put: [{ ...peer, nodeId: "n1", address: "10.0.1.50/24" }] })
  expect(ingressRoutes(view)[0]?.targets.map(({ address }) => address)).toEqual(["10.0.1.1", undefined])
})

test("names, addresses and virtual IPs resolve to their next owner after they are released", () => {
  const view = shop()
  const { virtualIp: _, ...dnsrr } = service("front", "web", "10.0.1.100")
  const moved = endpoint("front", "web", 1, { address: "10.0.1.9", names: ["other"] })
  view.apply({ leave: [], drop: [], put: [dnsrr, moved, endpoint("front", "api", 1)] })
  expect(view.resolve(["front"], "shop_web.1")).toBeUndefined()
  expect(view.resolve(["front"], "other")).toEqual(["10.0.1.9"])
  expect(view.endpointAt("front", "10.0.1.1")?.taskId).toBe("api1")
  expect(view.endpointsAt(["front"], "10.0.1.100")).toBeUndefined()
  expect(view.nameOf(["front"], "10.0.1.1")).toBe("shop_api.1.my-front")
})

test("new connections avoid a node that does not answer, unless a service has nothing elsewhere", () => {
  const view = shop()
  expect(view.setUnreachable(["n7"]).map(({ after }) => after)).toMatchObject([{ taskId: "db7" }])
  expect(view.resolve(["back"], "db")).toEqual(["10.0.1.8"])
  view.setUnreachable(["n7", "n8"])
  expect(view.resolve(["back"], "db")).toEqual(["10.0.1.7", "10.0.1.8"])
  view.setUnreachable(["n8"])
  expect(view.resolve(["back"], "db")).toEqual(["10.0.1.7"])
  const { revision } = view
  expect(view.setUnreachable(["n8"])).toEqual([])
  expect(view.revision).toBe(revision)
})

test("a task without a health check finds itself before others do, and no longer once it has stopped serving", () => {
  const view = shop()
  const lookUp = (taskId: string, hasHealthCheck?: boolean, name = "tasks.web") =>
    view.resolution(["front"], name, { taskId, hasHealthCheck })?.addresses
  expect(lookUp("web2", false)).toEqual(["10.0.1.2", "10.0.1.1"])
  expect(lookUp("web2", false, "web")).toEqual(["10.0.1.100"])
  for (const found of [lookUp("web2", true), lookUp("web2"), lookUp("web1", false)]) expect(found).toEqual(["10.0.1.1"])

  view.apply({ leave: [], drop: [], put: [endpoint("front", "web", 2, { isActive: false, hasServed: true })] })
  expect(lookUp("web2", false)).toEqual(["10.0.1.1"])
})

test.each<[Partial<ServiceRecord>, ReadonlyArray<string> | undefined]>([
  [{}, undefined],
  [{ keepsNames: true }, []],
])("only a project keeps the names of tasks that it does not have: %j", (marks, expected) => {
  const view = viewOf(network("back"), { ...service("back", "db"), ...marks })
  for (const name of ["tasks.db", "TASKS.shop_db.my-back.", "db"])
    expect(view.resolve(["back"], name)).toEqual(expected)
})

test("a service without tasks does not hide the tasks of that name on another network", () => {
  const view = shop()
  view.apply({ leave: [], drop: [], put: [service("front", "db")] })
  expect(view.resolve(["front", "back"], "tasks.db")).toHaveLength(2)
})

const lost = { isActive: false, hasServed: true, lost: { names: ["kafka-1"] } } as const

test.each<readonly [string, Partial<Endpoint> | undefined, ReadonlyArray<string>, ReadonlyArray<string>]>([
  ["is alone", undefined, [], ["db1"]],
  ["is alone, and its host is silent", undefined, ["n1"], []],
  ["has a replica that serves", {}, [], ["db2"]],
  ["has a replica on a silent host", {}, ["n2"], ["db1"]],
  ["has a replica, and both hosts are silent", {}, ["n1", "n2"], ["db2"]],
  ["has a replica that is unhealthy", { isWithdrawn: true }, [], ["db1"]],
  ["has a replacement that is starting", { isActive: false, isStarting: true }, [], ["db1"]],
  ["has one that is starting, and its host is silent", { isActive: false, isStarting: true }, ["n1"], ["db2"]],
])("a task on a node that is down %s", (_, other, silent, chosen) => {
  const others = other ? [endpoint("back", "db", 2, other)] : []
  const view = viewOf(network("back"), service("back", "db"), endpoint("back", "db", 1, lost), ...others)
  view.setUnreachable(silent)
  expect(view.activeEndpoints("back", "db").map(({ taskId }) => taskId)).toEqual(chosen)
})

test("such a task keeps its hostname while its host answers, and no other task has that name", () => {
  const view = viewOf(network("back"), endpoint("back", "db", 1, lost), endpoint("back", "db", 2))
  expect(view.resolve(["back"], "kafka-1")).toEqual(["10.0.1.1"])
  view.setUnreachable(["n1"])
  expect(view.resolve(["back"], "kafka-1")).toBeUndefined()
  view.setUnreachable([])
  view.apply({ leave: [], drop: [], put: [endpoint("back", "db", 3, { names: ["shop_db.3", "kafka-1"] })] })
  expect(view.resolve(["back"], "kafka-1")).toEqual(["10.0.1.3"])
})
