import * as Result from "effect/Result"
import { expect, test } from "vitest"
import { limits } from "../../../core/limits.ts"
import type { ContainerAttachment } from "../../../core/model/network.ts"
import type { AttachmentRequest } from "../../../nodes/protocol/dispatcher.ts"
import { Cluster } from "../../../sim/index.ts"

const idOf = (letter: string, n = 0): string => letter.repeat(20) + String(n).padStart(5, "0")
const request = (id: string, change: Partial<AttachmentRequest> = {}): AttachmentRequest => ({
  id: idOf(id),
  network: "meeting",
  names: [`name-${id}`, `alias-${id}`],
  ...change,
})

function world(): Cluster {
  const cluster = new Cluster({ seed: "attached by hand", managers: 3, workers: 2 })
  for (const [Name, Attachable] of [
    ["meeting", true],
    ["closed", false],
  ] as const)
    cluster.request({
      op: "network.create",
      spec: { Name, Driver: "overlay", Attachable, IPAM: { Config: [{ Subnet: `10.${Attachable ? 8 : 9}.0.0/28` }] } },
    })
  return cluster
}

const attach = (cluster: Cluster, name: string, ...requests: ReadonlyArray<AttachmentRequest>): void =>
  cluster.world.host(name)?.node?.runtime.attach(requests)

const attachments = (cluster: Cluster): ReadonlyArray<ContainerAttachment> => [
  ...(cluster.world.leader()?.manager?.store.all("attachments") ?? []),
]

/** What the node finds under a name on all its networks. */
const found = (cluster: Cluster, node: string, name: string) => {
  const view = cluster.world.host(node)?.view
  return view?.resolve(view.networks, name)
}

test("standalone containers resolve by name and alias on all nodes of their network", () => {
  const cluster = world()
  attach(cluster, "worker1", request("a"))
  attach(cluster, "worker2", request("b", { address: "10.8.0.9" }))
  cluster.run(2_000)
  for (const node of ["worker1", "worker2"]) {
    expect(found(cluster, node, "name-b")).toEqual(["10.8.0.9"])
    expect(found(cluster, node, "ALIAS-a")).toEqual(found(cluster, node, "name-a"))
    expect(found(cluster, node, "name-a")).toHaveLength(1)
  }
  expect(cluster.ask({ op: "network.remove", name: "meeting" })).toMatchObject({ failure: { status: 400 } })
})

test("a node can attach containers only to attachable networks, and only up to a limit", () => {
  const cluster = world()
  const many = Array.from({ length: limits.attachmentsPerNode + 50 }, (_, i) => request("c", { id: idOf("c", i) }))
  attach(cluster, "worker1", request("a", { network: "closed" }), request("b", { network: "nosuch" }), ...many)
  cluster.run(20_000)
  const made = attachments(cluster)
  expect(made).toHaveLength(limits.attachmentsPerNode)
  expect(new Set(made.map(({ Names }) => Names[0]))).toEqual(new Set(["name-c"]))
})

test("a node can neither change nor remove another node's attachment", () => {
  const cluster = world()
  attach(cluster, "worker1", request("a"))
  cluster.run(2_000)
  const before = attachments(cluster)
  attach(cluster, "worker2", request("a", { names: ["stolen"] }))
  cluster.run(2_000)
  attach(cluster, "worker2")
  cluster.run(2_000)
  expect(attachments(cluster)).toEqual(before)
})

test("an address is free once its container is gone, also if that happened while the node was down", () => {
  const cluster = world()
  const own = { address: "10.8.0.9" }
  attach(cluster, "worker1", request("a", own), request("b"))
  cluster.run(2_000)
  attach(cluster, "worker2", request("c", own))
  cluster.run(2_000)
  expect(found(cluster, "worker1", "name-c")).toBeUndefined()
  cluster.crash("worker1")
  cluster.start("worker1")
  cluster.run(10_000)
  // Until it has said what it has, all stays.
  expect(attachments(cluster)).toHaveLength(3)
  attach(cluster, "worker1", request("b"))
  cluster.run(2_000)
  expect(found(cluster, "worker2", "name-c")).toEqual([own.address])
  expect(found(cluster, "worker2", "name-a")).toBeUndefined()
  attach(cluster, "worker1")
  attach(cluster, "worker2")
  cluster.run(2_000)
  expect(Result.isSuccess(cluster.ask({ op: "network.remove", name: "meeting" }))).toBe(true)
})

test("a node's attachments are updated under the next leader after a leader crashes", () => {
  const cluster = world()
  const leader = cluster.leader() ?? ""
  attach(cluster, "worker1", request("a"))
  cluster.crash(leader)
  cluster.run(20_000)
  attach(cluster, "worker1", request("b"))
  cluster.run(2_000)
  expect(attachments(cluster).map(({ Names }) => Names[0])).toEqual(["name-b"])
  expect(found(cluster, "worker1", "name-b")).toHaveLength(1)
})

test("a node that is removed leaves no address behind", () => {
  const cluster = world()
  attach(cluster, "worker1", request("a"))
  cluster.run(2_000)
  cluster.crash("worker1")
  cluster.run(30_000)
  cluster.request({ op: "node.remove", name: "worker1", force: true })
  expect(attachments(cluster)).toEqual([])
})
