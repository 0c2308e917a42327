import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { answering } from "../../testbed/cluster.ts"
import { type Dockerd, missingDockerd } from "../../testbed/dockerd.ts"
import { eventually } from "../../testbed/eventually.ts"
import { type Fleet, startFleet } from "../../testbed/fleet.ts"
import { request } from "../../testbed/request.ts"
import { managerCli, quick } from "./manager-cli.ts"

/** The testbed's daemons listen at their advertised address otherwise. */
const wildcards = ["--listen-addr", "0.0.0.0:2377", "--publish-addr", "0.0.0.0"]

// The manager and the first worker use VXLAN between them. The second worker uses the tunnel to both.
describe.skipIf(missingDockerd() !== undefined)("hosts behind one-to-one NAT, with the same private address", () => {
  let fleet: Fleet
  const { swarm, create } = managerCli(() => fleet)
  const slowly = { every_ms: 500 }

  beforeAll(async () => {
    fleet = await startFleet({
      managers: 1,
      workers: 2,
      prepare: async (_, hosts, lan) => {
        for (const host of hosts) lan.putBehindNat(host)
      },
      settings: (index) => ({
        flags: [...wildcards, "--data-path", index === 2 ? "tunnel" : "vxlan"],
        membership: { ListenAddr: "0.0.0.0:2377" },
      }),
    })
    await swarm("network", "create", "--driver", "overlay", "plain")
    await swarm("network", "create", "--driver", "overlay", "--opt", "encrypted", "vault")
    const networks = ["--network", "name=plain,alias=plain", "--network", "name=vault,alias=vault"]
    await create("web", ...quick, "--mode", "global", ...networks, "--publish", "8080:80", "nginx:alpine")
  })
  afterAll(() => fleet?.end())

  /** Three requests in a row get to three tasks. */
  const reachesAll = (what: string, ask: () => Promise<string>) =>
    eventually(what, async () => new Set([await ask(), await ask(), await ask()]).size === 3, slowly)

  async function expectOverlays(engine: Dockerd): Promise<void> {
    const container = await engine.docker("ps", "--quiet", "--filter", "name=web")
    for (const name of ["plain", "vault"])
      await reachesAll(name, () => engine.docker("exec", container, "request", name, "3"))
  }

  it("connect all containers, with a single manager", async () => {
    for (const engine of fleet.engines) await expectOverlays(engine)
  })

  it("forward a published port to all tasks", async () => {
    for (const [index, { address }] of fleet.cluster.nodes.entries()) {
      const client = fleet.engines.at(index - 1) ?? expect.unreachable()
      await reachesAll(address, () => request(client, `${address}:8080`, 3))
    }
  })

  it.each(["plain", "vault", "ingress"])("give the doctor nothing to report about %s", async (network) => {
    const id = await swarm("network", "inspect", "--format", "{{.ID}}", network)
    expect(await fleet.cluster.nodes[0]?.get(`/drydock/networks/${id}/doctor`)).toMatchObject({ findings: [] })
  })

  it("stay connected as three managers, after their daemons have restarted", async () => {
    const allVote = async () => (await swarm("node", "ls")).match(/Ready +Active +(Leader|Reachable)/g)?.length === 3
    await swarm("node", "promote", "worker1", "worker2")
    await eventually("all are managers", allVote, slowly)

    for (const node of fleet.cluster.nodes) {
      await node.end("SIGTERM")
      node.start()
      await answering(node)
      await eventually("it is back", allVote, slowly)
    }
    for (const engine of fleet.engines) await expectOverlays(engine)
  })
})
