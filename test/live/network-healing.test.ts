import { rmSync } from "node:fs"
import { join } from "node:path"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { answering } from "../../testbed/cluster.ts"
import { type Dockerd, missingDockerd } from "../../testbed/dockerd.ts"
import { eventually } from "../../testbed/eventually.ts"
import { type Fleet, startFleet } from "../../testbed/fleet.ts"
import { hostState } from "../../testbed/host-state.ts"
import { request } from "../../testbed/request.ts"
import { managerCli, quick } from "./manager-cli.ts"

const cannot = missingDockerd()

describe.skipIf(cannot !== undefined)("networks between hosts repair themselves", () => {
  let fleet: Fleet

  beforeAll(async () => {
    fleet = await startFleet({
      managers: 1,
      workers: 2,
      prepare: async (engines) => {
        for (const [host, engine] of engines.entries())
          await engine.inNamespace("ip", "address", "add", dataPath(host), "dev", "eth0")
      },
      settings: (index) => ({
        membership: { DataPathAddr: dataPath(index).split("/")[0], ...(index === 0 && { DataPathPort: 7789 }) },
      }),
    })
    await swarm("network", "create", "--driver", "overlay", "front")
    await swarm("network", "create", "--driver", "overlay", "--opt", "encrypted", "vault")
    const networks = ["--network", "front", "--network", "vault"]
    await create("web", ...quick, "--mode", "global", ...networks, "--publish", "5000:80", "nginx:alpine")
  })

  afterAll(() => fleet?.end())

  const at = (host: number): Dockerd => fleet.engines[host] ?? expect.unreachable("there is no such host")
  const dataPath = (host: number): string => `10.78.0.${11 + host}/24`

  const { swarm, create } = managerCli(() => fleet)

  const containerAt = (host: number): Promise<string> =>
    at(host).docker("ps", "-q", "--filter", "label=com.docker.swarm.service.name=web")

  const inside = async (host: number, script: string): Promise<string> =>
    await at(host).docker("exec", await containerAt(host), "sh", "-c", script)

  /** A script that prints how many containers answer at these hosts. */
  const countAnswers = (hosts: string): string =>
    `names=$(for host in ${hosts}; do request $host 5 || exit; done) && echo "$names" | sort -u | wc -l`

  /** No frame of the others arrives at this host meanwhile. */
  const deafen = async (host: number, act: () => Promise<void>): Promise<void> => {
    const rules = "table ip firewall { chain input { type filter hook input priority 0; udp dport 7789 drop; }; }"
    await at(host).inNamespace("nft", rules)
    await act()
    await at(host).inNamespace("nft", "delete table ip firewall")
  }

  /** Every container reaches every other, on both networks. */
  const reachAll = async (): Promise<void> => {
    const tasksOn = (network: string) => `$(nslookup tasks.web.${network} | sed -n 's/^Address: \\([^ ]*\\)$/\\1/p')`
    const script = ["web web web", tasksOn("front"), tasksOn("vault")].map(countAnswers).join(" && ")
    const reach = async () => {
      for (const host of fleet.engines.keys()) expect(await inside(host, script)).toBe("3\n3\n3")
    }
    await eventually("every container answers on every host", reach, { every_ms: 300 })
  }

  it("frames go to the address and port of the data path", async () => {
    await reachAll()
    const shown = await at(0).inNamespace("sh", "-c", "ip -d link show type vxlan; bridge fdb show")
    expect(shown).toContain("dstport 7789")
    expect(shown).toContain("dst 10.78.0.12")
    expect(shown).not.toMatch(/dst 10\.77|dstport 4789/)
  })

  it("except for a blocked port, which the doctor reports", async () => {
    const doctor = async () => {
      const id = await swarm("network", "inspect", "--format", "{{.ID}}", "front")
      return (await fleet.cluster.nodes[0]?.get(`/drydock/networks/${id}/doctor`)) as {
        findings: ReadonlyArray<string>
      }
    }
    expect((await doctor()).findings).toEqual([])
    await deafen(1, async () => {
      expect((await doctor()).findings).toEqual([
        expect.stringMatching(/^no packet from other nodes arrives at worker1: open UDP port 7789/),
      ])
      // To the managers all is well.
      await eventually("the others send nobody there", async () =>
        expect(await inside(0, countAnswers("web web web"))).toBe("2"),
      )
    })
    await reachAll()
  })

  it("when an engine crashed", async () => {
    await at(1).kill()
    await at(1).start()
    await reachAll()
  })

  it("when an engine has lost what it knew of its networks, whose bridges are still there", async () => {
    await at(2).kill()
    rmSync(join(at(2).folder, "data", "network"), { recursive: true })
    await at(2).start()
    await reachAll()
  })

  it("when a network was removed behind the daemon's back", async () => {
    await at(1).docker("rm", "--force", await containerAt(1))
    await at(1)
      .docker("network", "rm", "front")
      .catch(() => undefined)
    await reachAll()
  })

  it("when devices and rules were removed", async () => {
    await at(1).inNamespace(
      "sh",
      "-c",
      "for one in $(ip -o link show type vxlan | cut -d: -f2); do ip link del $one; done",
    )
    await at(2).inNamespace("nft", "delete table ip drydock-tunnel; delete table ip drydock")
    await reachAll()
  })

  it("when a host got another address", async () => {
    const move = async (from: string, to: string) => {
      await at(2).inNamespace("ip", "address", "del", from, "dev", "eth0")
      await at(2).inNamespace("ip", "address", "add", to, "dev", "eth0")
    }
    await move(dataPath(2), "10.78.0.33/24")
    await reachAll()
    await move("10.77.0.13/24", "10.77.0.33/24")
    await reachAll()
    await move("10.77.0.33/24", "10.77.0.13/24")
  })

  it("when the daemon was killed", async () => {
    const node = fleet.cluster.nodes[1] ?? expect.unreachable("there is no such node")
    await node.end("SIGKILL")
    node.start()
    await answering(node)
    await reachAll()
  })

  it("when a host that shares nothing but published ports does not answer", async () => {
    await swarm("service", "rm", "web")
    await create("edge", ...quick, "--mode", "global", "--publish", "5002:80", "nginx:alpine")
    const answer = (count: number) =>
      eventually(`${count} containers answer`, async () => {
        const names = new Set<string>()
        for (let i = 0; i < 3; i++) names.add(await request(fleet.outside, "10.77.0.11:5002", 5))
        expect(names.size).toBe(count)
      })
    await answer(3)
    await deafen(1, () => answer(2))
    await answer(3)
  })

  it("and leave nothing behind", async () => {
    await swarm("service", "rm", "edge")
    for (const host of fleet.engines.keys())
      await at(host).inNamespace(
        "sh",
        "-c",
        "ip address del $(ip -br address show eth0 | grep -o '10.78[^ ]*') dev eth0",
      )
    await eventually("the hosts are as they were", async () =>
      expect(await Promise.all(fleet.engines.map(hostState))).toEqual(fleet.before),
    )
  })
})
