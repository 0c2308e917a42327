import { setTimeout as pause } from "node:timers/promises"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { type Dockerd, missingDockerd } from "../../testbed/dockerd.ts"
import { eventually } from "../../testbed/eventually.ts"
import { type Fleet, startFleet } from "../../testbed/fleet.ts"
import { request } from "../../testbed/request.ts"
import { managerCli, quick } from "./manager-cli.ts"

describe.skipIf(missingDockerd() !== undefined)("hosts that change while they run", () => {
  let fleet: Fleet
  const { swarm, create } = managerCli(() => fleet)
  const at = (host: number): Dockerd => fleet.engines[host] ?? expect.unreachable("there is no such host")
  const slowly = {
    every_ms: 500,
    context: () => fleet.cluster.nodes.map((node) => node.log().slice(-1_500)).join("\n"),
  }

  beforeAll(async () => {
    fleet = await startFleet({ managers: 1, workers: 1 })
    // On a busy machine, no node must go down for another reason.
    await swarm("swarm", "update", "--dispatcher-heartbeat", "20s")
    await swarm("network", "create", "--driver", "overlay", "front")
    await swarm("network", "create", "--driver", "overlay", "--subnet", "10.77.0.128/25", "lan")
  })
  afterAll(() => fleet?.end())

  const firewall = (host: number, hook: "input" | "output", rules: string) =>
    at(host).inNamespace(
      "nft",
      `table inet wall { chain ${hook} { type filter hook ${hook} priority 0; policy drop; ${rules}; }; }`,
    )
  const documented = "ct state established,related accept; tcp dport { 80, 2377, 8080 } accept; udp dport 4789 accept"
  const viaPort = () => request(at(0), "10.77.0.11:8080", 5)
  const viaName = (name: string) => async () => {
    const container = await at(0).docker("ps", "--quiet", "--filter", `name=${name}`)
    return await at(0).docker("exec", container, "request", name, "5")
  }

  it.each([
    ["edge", ["--publish", "8080:80"], viaPort],
    ["colliding", ["--network", "lan"], viaName("colliding")],
    ["inner", ["--network", "front"], viaName("inner")],
  ])(
    "a new firewall takes no task of %s out of service, unless it blocks the traffic",
    async (name, options, request) => {
      const serving = (count: number) =>
        eventually(
          `${count} tasks serve`,
          async () => new Set([await request(), await request()]).size === count,
          slowly,
        )
      // Long enough for the probes to get a first response, or to miss two.
      const probes = () => pause(3_500)
      await create(name, ...quick, "--mode", "global", ...options, "nginx:alpine")
      await serving(2)
      await probes()
      for (const host of [0, 1]) await firewall(host, "input", `iif lo accept; ${documented}`)
      await probes()
      await serving(2)
      await at(1).inNamespace("nft", "insert rule inet wall input udp dport 4789 drop")
      await serving(1)
      await at(1).inNamespace("nft", "delete table inet wall")
      await firewall(0, "output", `oif lo accept; ${documented}`)
      await probes()
      await serving(2)
      await at(0).inNamespace("nft", "delete table inet wall")
      // Otherwise probes on this network would vouch for the node in the next test.
      if (name !== "inner") await swarm("service", "rm", name)
    },
  )

  it("the doctor reports that the engine's NAT rules were flushed", async () => {
    const id = await swarm("network", "inspect", "--format", "{{.ID}}", "front")
    const doctor = async () => JSON.stringify(await fleet.cluster.nodes[0]?.get(`/drydock/networks/${id}/doctor`))
    expect(await doctor()).not.toContain("NAT rule")
    await at(1).inNamespace("sh", "-c", "nft flush ruleset; iptables -w -t nat -F")
    const isReported = async () => expect(await doctor()).toContain("containers on worker1 may not reach the outside")
    await eventually("the doctor reports it", isReported, slowly)
  })

  it("a stalled node is not down when its link has timed out", async () => {
    const worker = fleet.cluster.nodes[1]
    const links = () => at(0).inNamespace("ss", "-Htn", "state", "established", "sport = :2377")
    worker?.signal("SIGSTOP")
    try {
      // The node keeps its deadline of a minute. A broken link would leave it only this new period.
      await swarm("swarm", "update", "--dispatcher-heartbeat", "3s")
      await eventually("its link times out", async () => (await links()) === "", slowly)
      await pause(4_000)
      expect(await swarm("node", "inspect", "--format", "{{.Status.State}}", "worker1")).toBe("ready")
    } finally {
      await swarm("swarm", "update", "--dispatcher-heartbeat", "20s")
      worker?.signal("SIGCONT")
    }
  })

  it("a new address is recorded, for a worker and for a manager", async () => {
    const move = (to: string) =>
      at(1).inNamespace("sh", "-ec", `ip -4 address flush dev eth0; ip address add ${to}/24 dev eth0`)
    const shows = (format: string, value: string) =>
      eventually(
        value,
        async () => expect(await swarm("node", "inspect", "--format", format, "worker1")).toBe(value),
        slowly,
      )
    await move("10.77.0.22")
    await shows("{{.Status.Addr}}", "10.77.0.22")
    await eventually("it is promoted", () => swarm("node", "promote", "worker1"), slowly)
    await shows("{{.ManagerStatus.Addr}}", "10.77.0.22:2377")
    await move("10.77.0.32")
    await shows("{{.ManagerStatus.Addr}} {{.ManagerStatus.Reachability}}", "10.77.0.32:2377 reachable")
    await eventually(
      "it listens there",
      async () => expect(await at(1).inNamespace("ss", "-Htln")).toContain("10.77.0.32:2377"),
      slowly,
    )
  })
})
