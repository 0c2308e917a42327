import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { answering } from "../../testbed/cluster.ts"
import { missingDockerd } from "../../testbed/dockerd.ts"
import { eventually } from "../../testbed/eventually.ts"
import { type Fleet, startFleet } from "../../testbed/fleet.ts"
import { missingForSetups } from "../../testbed/setups/apply.ts"
import { managerCli, quick } from "./manager-cli.ts"

/** What hosts have, and whether port 53 is free there. */
const places = [
  { setups: "ufw,own-dns", isFree: false },
  { setups: "nft-firewall,dead-name-server", isFree: true },
]

const cannot = missingDockerd() ?? missingForSetups(places.map(({ setups }) => setups).join(","))
const image = "nginx:alpine"

describe.skipIf(cannot !== undefined).each(places)("names on hosts with $setups", ({ setups, isFree }) => {
  let fleet: Fleet

  beforeAll(async () => {
    fleet = await startFleet({ managers: 1, workers: 1, setups })
    await swarm("network", "create", "--driver", "overlay", "--attachable", "front")
    await create("web", ...quick, "--mode", "global", "--network", "front", image)
    await create(
      "client",
      ...quick,
      "--network",
      "front",
      "--constraint",
      "node.role==manager",
      "busybox",
      "sleep",
      "1d",
    )
  })

  afterAll(() => fleet?.end())

  const { swarm, create } = managerCli(() => fleet)

  /** A command in the client, by its engine: the daemon may be away. */
  const ask = async (...command: ReadonlyArray<string>): Promise<string> => {
    const engine = fleet.engines[0] ?? expect.unreachable("there is no engine")
    const id = await engine.docker("ps", "-q", "--filter", "label=com.docker.swarm.service.name=client")
    return await engine.docker("exec", id, ...command)
  }

  const addressesOf = async (name: string): Promise<number> =>
    [...(await ask("nslookup", name)).matchAll(/^Address: \S+$/gm)].length

  it("a service is found by its name, wherever its tasks run", async () => {
    expect(await addressesOf("web")).toBe(1)
    await eventually("both tasks are known", async () => {
      expect(await addressesOf("tasks.web")).toBe(2)
      const answers = new Set([await ask("request", "web"), await ask("request", "web")])
      expect(answers.size).toBe(2)
    })
  })

  it("the node's own endpoint can be disconnected by force, and its tasks keep their network", async () => {
    for (const network of ["ingress", "front"])
      await swarm("network", "disconnect", "--force", network, `${network}-endpoint`)
    expect(await ask("request", "web")).not.toBe("")
  })

  it("a container that queries the DNS address of an earlier release reaches the name server", async () => {
    const [first = expect.unreachable("there is no engine")] = fleet.engines
    const id = await first.docker("network", "ls", "-q", "--filter", "name=front")
    const node = await first.docker("network", "inspect", id, "--format", "{{(index .IPAM.Config 0).Gateway}}")
    await swarm("run", "--detach", "--name", "former", "--network", "front", "--dns", node, "busybox", "sleep", "1d")
    await eventually("it finds the service", () => first.docker("exec", "former", "nslookup", "web", node))
  })

  it("DNS names resolve while the daemon is down, and after its restart", async () => {
    const [manager = expect.unreachable("there is no manager")] = fleet.cluster.managers
    const found = () => eventually("the name is found", async () => expect(await addressesOf("web")).toBe(1))
    await manager.end("SIGKILL")
    await found()
    manager.start()
    await answering(manager)
    await found()
    await eventually("its own name server answers again", async () =>
      expect((await fleet.engines[0]?.inNamespace("ip", "-o", "link"))?.match(/: dn-/g)).toHaveLength(1),
    )
    await found()
  })

  it("DNS names resolve after the engine restarts", async () => {
    await fleet.engines[0]?.kill()
    await fleet.engines[0]?.start()
    await eventually("a new client finds the service", async () => expect(await addressesOf("web")).toBe(1))
  })

  it.runIf(isFree)("a service may publish port 53", async () => {
    await create("dns", ...quick, "--mode", "global", "-p", "53:80", "--network", "front", image)
    const [first] = fleet.cluster.nodes
    await eventually("it answers", async () =>
      expect(await fleet.engines[1]?.inNamespace("curl", "-sf", `http://${first?.address}:53`)).not.toBe(""),
    )
    const run = ["run", "--detach", "--publish", "1053:80", "--publish", "127.0.0.1:53:80/udp", "--network", "front"]
    await swarm(...run, image)
  })

  it.runIf(setups.includes("dead-name-server"))("outside names are found though a name server is dead", async () => {
    for (const name of ["example.com", "example.org"]) expect(await ask("nslookup", name)).toContain("192.0.2.53")
  })
})
