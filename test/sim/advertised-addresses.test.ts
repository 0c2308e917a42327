// The errors are those of Docker 28.5.
import { expect, it } from "vitest"
import { Cluster } from "../../sim/index.ts"

function swarmAt(advertiseAddr: string): Cluster {
  const cluster = new Cluster({ seed: 1, managers: 0, workers: 2 })
  cluster.init("node1", { advertiseAddr })
  return cluster
}

it("a host advertises the address of its interface eth0, and another one joins it", () => {
  const cluster = swarmAt("eth0")
  cluster.join("node2", "manager")
  expect(cluster.node("node1").ManagerStatus?.Addr).toBe("10.77.0.11:2377")
  expect(cluster.nodes()).toHaveLength(2)
})

it("an interface that a host lacks is refused", () => {
  expect(() => swarmAt("eth1")).toThrow("advertise address must be a non-zero IP address or network interface")
})

it.each([
  ["127.0.0.1:2377", "dial tcp 127.0.0.1:2377: connect: connection refused"],
  ["10.77.0.11:2377", "the manager advertises 127.0.0.1:2377"],
])("a join through %s to a manager that advertises loopback fails with advice", (remote, error) => {
  const cluster = swarmAt("lo")
  const request = { listenAddr: "", advertiseAddr: "", remoteAddrs: [remote], token: cluster.token("worker") }
  let answer: unknown
  cluster.world.host("node2")?.node?.join({ ...request, availability: "active" }, (given) => (answer = given))
  cluster.run("11s")
  expect(answer).toMatchObject({ failure: { message: expect.stringContaining(error) } })
  expect(answer).toMatchObject({ failure: { message: expect.stringContaining("--advertise-addr eth0") } })
})
