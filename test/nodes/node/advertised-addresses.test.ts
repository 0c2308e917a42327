// The errors are those of Docker 28.5.
import { expect, it } from "vitest"
import { Cluster } from "../../../sim/index.ts"

function swarmAt(advertiseAddr: string, orchestrator: "drydock" | "swarm" = "drydock"): Cluster {
  const cluster = new Cluster({ orchestrator, seed: 1, managers: 0, workers: 2 })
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

function join(cluster: Cluster, role: "worker" | "manager", remote: string) {
  const request = { listenAddr: "", advertiseAddr: "", remoteAddrs: [remote], token: cluster.token(role) }
  let answer: unknown
  cluster.world.host("node2")?.node?.join({ ...request, availability: "active" }, (given) => (answer = given))
  cluster.run("11s")
  return answer
}

it.each([
  ["drydock", "worker", "127.0.0.1:2377", "dial tcp 127.0.0.1:2377: connect: connection refused"],
  ["drydock", "worker", "10.77.0.11:2377", "the manager advertises 127.0.0.1:2377"],
  ["swarm", "worker", "127.0.0.1:2377", "dial tcp 127.0.0.1:2377: connect: connection refused"],
  ["swarm", "manager", "10.77.0.11:2377", "the manager advertises 127.0.0.1:2377"],
] as const)(
  "as %s, a %s that joins through %s a manager that advertises loopback fails with advice",
  (orchestrator, role, remote, error) => {
    const answer = join(swarmAt("lo", orchestrator), role, remote)
    expect(answer).toMatchObject({ failure: { message: expect.stringContaining(error) } })
    expect(answer).toMatchObject({ failure: { message: expect.stringContaining("--advertise-addr eth0") } })
  },
)

it("as Swarm, a worker joins such a manager at its real address, and runs tasks", () => {
  const cluster = swarmAt("lo", "swarm")
  expect(join(cluster, "worker", "10.77.0.11:2377")).toMatchObject({ success: null })
  cluster.deploy({ text: "services: { web: { image: nginx, deploy: { mode: global } } }" }, "shop")
  cluster.converge()
  expect(cluster.containers("shop_web")).toHaveLength(2)
})
