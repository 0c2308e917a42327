import { expect, test } from "vitest"
import { type Query, responseCode } from "../../../../nodes/network/names/message.ts"
import {
  type AttachedContainer,
  addressOfReverse,
  answerNames,
  type NamesHost,
} from "../../../../nodes/network/names/names.ts"
import type { Endpoint, NetworkRecord } from "../../../../nodes/network/record.ts"
import { NetworkView } from "../../../../nodes/network/view.ts"

const network = (networkId: string, Subnet: string, Internal = false): NetworkRecord => ({
  kind: "network",
  networkId,
  network: {
    ID: networkId,
    Version: { Index: 1 },
    CreatedAt: "",
    UpdatedAt: "",
    Spec: { Name: networkId, Internal },
    Allocation: { IPAM: { Driver: "default", Config: [{ Subnet, Gateway: Subnet.replace("0/24", "1") }] }, VNI: 4097 },
  },
})
const endpoint = (networkId: string, name: string, address: string, nodeId = "here"): Endpoint => ({
  kind: "endpoint",
  networkId,
  taskId: `${name}1`,
  serviceId: name,
  nodeId,
  address,
  names: [],
  isActive: true,
})
const service = (networkId: string, name: string, virtualIp?: string): NetworkRecord => ({
  kind: "service",
  networkId,
  serviceId: name,
  names: [name],
  ...(virtualIp && { virtualIp }),
})

/** web is on front, db on back, which is internal, and api on both. Of them, "away" runs on another host. */
const records: ReadonlyArray<NetworkRecord> = [
  network("front", "10.0.1.0/24"),
  network("back", "10.0.2.0/24", true),
  { kind: "peer", networkId: "front", nodeId: "here", address: "10.0.1.2/24", dataPathAddr: "192.0.2.1" },
  service("front", "web", "10.0.1.100"),
  service("front", "shop.example", "10.0.1.101"),
  service("back", "db"),
  endpoint("front", "web", "10.0.1.10"),
  endpoint("back", "db", "10.0.2.10"),
  endpoint("front", "away", "10.0.1.20", "there"),
]

const container = (id: string, networkIds: ReadonlyArray<string>, ...addresses: ReadonlyArray<string>) => ({
  id,
  pid: process.pid,
  taskId: `${id}1`,
  networkIds,
  addresses,
  nameServers: [],
  clusterServers: ["10.0.1.1"],
})

const containers: ReadonlyArray<AttachedContainer> = [
  container("web", ["front"], "10.0.1.10"),
  container("db", ["back"], "10.0.2.10"),
  container("api", ["back", "front"], "10.0.1.11", "10.0.2.11"),
  { ...container("own", ["front"], "10.0.1.12"), nameServers: ["192.0.2.99"] },
  { ...container("late", ["front"], "10.0.1.13"), clusterServers: [] },
]

/** What somebody hears who asks from an address; an answer of the outside is whom it was asked. */
async function ask(from: string, name: string, type = "A", change: Partial<NamesHost> = {}): Promise<unknown> {
  const view = new NetworkView()
  view.apply({ leave: [], drop: [], put: records })
  const answer = answerNames({
    view,
    nodeId: "here",
    networkIds: () => view.networks,
    upstream: () => ["192.0.2.53"],
    outside: { ask: async (servers) => Buffer.from(servers.join()) },
    containerAt: (address) => containers.find(({ addresses }) => addresses.includes(address)),
    containersNamed: () => [],
    createdFor: () => undefined,
    ruled: () => undefined,
    ...change,
  })
  const query: Query = { id: 1, name, type, question: Buffer.alloc(0), isRecursionDesired: true }
  const found = await answer({ query, message: Buffer.alloc(12), from, isStream: false })
  if (Buffer.isBuffer(found)) return `asked ${found}`
  return found.code === responseCode.ok
    ? found.records.map(({ data }) => data)
    : Object.entries(responseCode).find(([, code]) => code === found.code)?.[0]
}

test("a container finds the names of its own networks, whichever it asks through, and no others", async () => {
  expect(await ask("10.0.1.10", "web")).toEqual(["10.0.1.100"])
  expect(await ask("10.0.1.10", "tasks.web")).toEqual(["10.0.1.10"])
  expect(await ask("10.0.1.10", "db")).toBe("asked 192.0.2.53")
  for (const from of ["10.0.1.11", "10.0.2.11"]) {
    expect(await ask(from, "db")).toEqual(["10.0.2.10"])
    expect(await ask(from, "web")).toEqual(["10.0.1.100"])
  }
})

test("reverse lookups resolve only addresses on the client's own networks", async () => {
  expect(await ask("10.0.2.10", "10.2.0.10.in-addr.arpa", "PTR")).toBe("serverFailure")
  expect(await ask("10.0.1.11", "100.1.0.10.in-addr.arpa", "PTR")).toEqual(["web.front"])
  expect(await ask("10.0.1.10", "10.2.0.10.in-addr.arpa", "PTR")).toBe("asked 192.0.2.53")
})

test("a client outside all networks, or with a node's address, gets no records", async () => {
  for (const from of ["192.0.2.7", "10.0.1.2", "nonsense"]) expect(await ask(from, "web")).toBe("refused")
})

test("a known name has no records of other types, and such queries are not forwarded", async () => {
  for (const type of ["AAAA", "MX", "UNKNOWN_65"]) expect(await ask("10.0.1.10", "web", type)).toEqual([])
})

test("outside names come from a container's own servers, from its engine's, or from the host's", async () => {
  expect(await ask("10.0.1.10", "example.com")).toBe("asked 192.0.2.53")
  expect(await ask("10.0.1.12", "example.com")).toBe("asked 192.0.2.99")
  expect(await ask("10.0.1.13", "example.com")).toBe("asked 10.0.1.13,192.0.2.53")
})

test("a container with only internal networks cannot resolve external names", async () => {
  expect(await ask("10.0.2.10", "example.com")).toBe("serverFailure")
  expect(await ask("10.0.2.11", "example.com")).toBe("asked 192.0.2.53")
})

test("another host's container resolves only the names of the network it queries through, and external names", async () => {
  expect(await ask("10.0.1.20", "web")).toEqual(["10.0.1.100"])
  expect(await ask("10.0.1.20", "db")).toBe("refused")
  expect(await ask("10.0.1.20", "example.com")).toBe("asked 192.0.2.53")
})

test("the answer waits until its address works in containers", async () => {
  let isRuled = false
  const ruled = async () => {
    await new Promise(setImmediate)
    isRuled = true
  }
  expect(await ask("10.0.1.10", "web", "A", { ruled })).toEqual(["10.0.1.100"])
  expect(isRuled).toBe(true)
})

test("a task that runs before it has its rules finds the names of all its networks, and uses its own servers", async () => {
  const view = new NetworkView()
  view.apply({ leave: [], drop: [], put: [...records, endpoint("front", "db", "10.0.1.30")] })
  const createdFor = (taskId: string) => ({ id: "db", taskId, nameServers: ["192.0.2.99"] })
  const early = { view, createdFor, containerAt: () => undefined }
  const answers = ["web", "intranet"].map((name) => ask("10.0.2.10", name, "A", early))
  expect(await Promise.all(answers)).toEqual([["10.0.1.100"], "asked 192.0.2.99"])
})

test("a project's replica always comes first in the answer for its own name", async () => {
  const view = new NetworkView()
  const web = { ...service("front", "web", "10.0.1.100"), resolvesToSelf: true as const }
  const second = { ...endpoint("front", "web", "10.0.1.9"), taskId: "web0", names: ["web.2.web0"] }
  view.apply({ leave: [], drop: [], put: [...records, web, second] })
  for (let round = 0; round < 20; round++)
    expect(await ask("10.0.1.10", "web", "A", { view })).toEqual(["10.0.1.10", "10.0.1.9"])
})

test("reverse lookup names are parsed into their addresses", () => {
  expect(addressOfReverse("4.3.2.1.in-addr.arpa")).toBe("1.2.3.4")
  expect(addressOfReverse(`7.${"0.".repeat(29)}d.f.IP6.ARPA`)).toBe("fd00::7")
  for (const other of ["web", "3.2.1.in-addr.arpa", "1.2.ip6.arpa", "a.b.c.d.in-addr.arpa"])
    expect(addressOfReverse(other)).toBeUndefined()
})

test.each(["tasks.db", "db"])(
  "%s of a task that is not active yet resolves only for that task, and is not forwarded",
  async (name) => {
    const view = new NetworkView()
    view.apply({ leave: [], drop: [], put: [...records, { ...endpoint("back", "db", "10.0.2.10"), isActive: false }] })
    const created = (hasHealthCheck: boolean) => () => ({ id: "db", taskId: "db1", nameServers: [], hasHealthCheck })

    expect(await ask("10.0.2.10", name, "A", { view, createdFor: created(false) })).toEqual(["10.0.2.10"])
    expect(await ask("10.0.2.10", name, "AAAA", { view, createdFor: created(false) })).toEqual([])
    expect(await ask("10.0.2.10", name, "A", { view, createdFor: created(true) })).toBe("nameError")
    for (const type of ["A", "AAAA"]) expect(await ask("10.0.1.11", name, type, { view })).toBe("nameError")
    expect(await ask("10.0.1.11", "tasks.example.com", "A", { view })).toBe("asked 192.0.2.53")
  },
)

test("a container of this host has its engine's names at once, unless they are a service's", async () => {
  const containersNamed = (name: string) =>
    containers.filter(({ id }) => id === "web" && ["starting", "web"].includes(name))
  for (const name of ["starting", "Starting.front."])
    expect(await ask("10.0.1.11", name, "A", { containersNamed })).toEqual(["10.0.1.10"])
  expect(await ask("10.0.1.11", "web", "A", { containersNamed })).toEqual(["10.0.1.100"])
  expect(await ask("10.0.2.10", "starting", "A", { containersNamed })).toBe("serverFailure")
})

test.each<readonly [string, string, unknown]>([
  ["shop.example", "A", ["10.0.1.101"]],
  ["shop.example", "AAAA", []],
  ["shop.example", "MX", []],
  ...["SOA", "TXT", "NS", "CAA", "SRV"].map((type) => ["shop.example", type, "asked 192.0.2.53"] as const),
  ["web", "TXT", []],
])("the cluster's name %s with the type %s gives %j", async (name, type, expected) => {
  expect(await ask("10.0.1.10", name, type)).toEqual(expected)
})
