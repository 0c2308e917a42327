import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { macOf } from "../../core/ip.ts"
import { answering } from "../../testbed/cluster.ts"
import { type Dockerd, missingDockerd } from "../../testbed/dockerd.ts"
import { eventually } from "../../testbed/eventually.ts"
import { type Fleet, startFleet } from "../../testbed/fleet.ts"
import { managerCli, quick } from "./manager-cli.ts"

describe.skipIf(missingDockerd() !== undefined)("an address on an overlay network belongs to one host only", () => {
  let fleet: Fleet
  let networkId = ""

  beforeAll(async () => {
    fleet = await startFleet({ managers: 1, workers: 2 })
    await swarm("network", "create", "--driver", "overlay", "--subnet", "10.95.0.0/27", "small")
    await swarm("network", "create", "--driver", "overlay", "--subnet", "10.96.0.0/27", "other")
    networkId = await swarm("network", "inspect", "--format", "{{.ID}}", "small")
    // So that every node is on it that may be.
    await create("anchor", ...quick, "--mode", "global", "--network", "small", "busybox", "sleep", "1d")
  })

  afterAll(() => fleet?.end())

  const { swarm, create } = managerCli(() => fleet)

  const at = (host: number): Dockerd => fleet.engines[host] ?? expect.unreachable("there is no such host")

  const running = async (host: number): Promise<ReadonlyArray<string>> =>
    (await at(host).docker("ps", "-q")).split("\n").filter((id) => id !== "")

  /** Those of a host's bridge and of its containers, as their kernel has them. */
  const addresses = async (host: number): Promise<ReadonlyArray<string>> => {
    const bridge = await at(host).inNamespace(
      "sh",
      "-c",
      `ip -o -4 address show dev dd-${networkId.slice(0, 12)} || true`,
    )
    const inside = (await running(host)).map((id) => at(host).docker("exec", id, "ip", "-4", "address"))
    const shown = [bridge, ...(await Promise.all(inside))].join("\n")
    return [...shown.matchAll(/inet (10\.95\.0\.\d+)/g)].map(([, address = ""]) => address)
  }

  const everywhere = async (): Promise<ReadonlyArray<string>> =>
    (await Promise.all(fleet.engines.map((_, host) => addresses(host)))).flat()

  const findings = async (): Promise<ReadonlyArray<string>> => {
    const report = await fleet.cluster.nodes[0]?.get(`/drydock/networks/${networkId}/doctor`)
    return (report as { readonly findings: ReadonlyArray<string> }).findings
  }

  const isSettled = () =>
    eventually("nobody has another's address, and all reach each other", async () => {
      const all = await everywhere()
      expect(new Set(all).size).toBe(all.length)
      expect(all.length).toBeGreaterThan(3)
      const pingAll = `set -e; for address in ${all.join(" ")}; do ping -c 1 -W 2 $address; done`
      for (const host of fleet.engines.keys())
        await Promise.all((await running(host)).map((id) => at(host).docker("exec", id, "sh", "-c", pingAll)))
      expect(await findings()).toEqual([])
    })

  it("while nodes are drained and activated, and tasks get the addresses that they had", async () => {
    await create("web", ...quick, "--replicas", "6", "--network", "small", "nginx:alpine")
    for (const node of ["worker1", "worker2", "worker1"]) {
      await swarm("node", "update", "--availability", "drain", node)
      await eventually("its tasks run elsewhere", async () => {
        expect(await running(Number(node.at(-1)))).toEqual([])
        expect(await swarm("service", "ls", "--filter", "name=web", "--format", "{{.Replicas}}")).toBe("6/6")
      })
      await swarm("node", "update", "--availability", "active", node)
      await swarm("service", "update", "--detach=false", "--quiet", "--force", "--update-parallelism", "0", "web")
      await isSettled()
    }
  })

  it("after restarts of daemons and engines", async () => {
    const restart = async (host: number) => {
      const node = fleet.cluster.nodes[host] ?? expect.unreachable("there is no such node")
      await node.end("SIGKILL")
      await at(host).kill()
      await at(host).start()
      node.start()
      await answering(node)
    }
    await Promise.all([1, 2].map(restart))
    await eventually("all tasks run", async () =>
      expect((await swarm("service", "ls", "--format", "{{.Replicas}}")).split("\n").sort()).toEqual(["3/3", "6/6"]),
    )
    await isSettled()
  })

  it("and a container's MAC address is derived from its IP address, on each of its networks", async () => {
    await create(
      "both",
      ...quick,
      "--network",
      "small",
      "--network",
      "other",
      "--constraint",
      "node.role==manager",
      "busybox",
      "sleep",
      "1d",
    )
    const id = await at(0).docker("ps", "-q", "--filter", "label=com.docker.swarm.service.name=both")
    const shown = await at(0).docker("exec", id, "ip", "address")
    const pairs = [...shown.matchAll(/link\/ether (\S+)[\s\S]*?inet (10\.9\d\.[\d.]+)/g)]
    expect(pairs).toHaveLength(2)
    for (const [, mac, address = ""] of pairs) expect(mac).toBe(macOf(address))
  })
})
