import { execFile } from "node:child_process"
import { promisify } from "node:util"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { missingDockerd } from "../../testbed/dockerd.ts"
import { eventually } from "../../testbed/eventually.ts"
import { type Fleet, startFleet } from "../../testbed/fleet.ts"
import { within } from "../../testbed/lan.ts"
import { managerCli, quick } from "./manager-cli.ts"

const cannot = missingDockerd()

/** Answers with the address of who asks. */
const mirrorScript = `
  require("node:net").createServer((client) => client.end(client.remoteAddress)).listen(80, "0.0.0.0")`

const askScript = `
  require("node:net").connect(5000, process.argv[1]).on("data", (answer) => console.log(String(answer)))`

describe.skipIf(cannot !== undefined)(
  "networks between hosts of which only TCP port 2377 is open to each other",
  () => {
    let fleet: Fleet

    beforeAll(async () => {
      fleet = await startFleet({
        managers: 1,
        workers: 2,
        prepare: async (engines, hosts) => {
          const others = hosts.map(({ address }) => address).join(", ")
          const firewall = `table ip firewall { chain output { type filter hook output priority 0;
          tcp dport 2377 accept; tcp sport 2377 accept; oifname eth0 ip daddr { ${others} } drop; }; }`
          for (const engine of engines) await engine.inNamespace("nft", firewall)
        },
        settings: (index) => ({ flags: index === 2 ? ["--data-path", "tunnel"] : [] }),
      })
    })

    afterAll(() => fleet?.end())

    const { swarm, create } = managerCli(() => fleet)

    /** A command in the container of a service on one host. */
    const inside = async (host: number, service: string, ...command: ReadonlyArray<string>): Promise<string> => {
      const engine = fleet.engines[host] ?? expect.unreachable("no such host")
      const id = await engine.docker("ps", "-q", "--filter", `label=com.docker.swarm.service.name=${service}`)
      return await engine.docker("exec", id, ...command)
    }

    /** The names of the containers that answer one on this host. */
    const answers = async (host: number, service: string): Promise<ReadonlySet<string>> => {
      const names = new Set<string>()
      for (let i = 0; i < 3; i++) names.add(await inside(host, service, "request", service, "5"))
      return names
    }

    it("an encrypted network spans all of them, with full-size packets", async () => {
      await swarm("network", "create", "--driver", "overlay", "--opt", "encrypted", "vault")
      await create("safe", ...quick, "--mode", "global", "--network", "vault", "nginx:alpine")
      for (const host of fleet.engines.keys())
        await eventually("all answer", async () => expect((await answers(host, "safe")).size).toBe(3))
      const [address] = (await inside(1, "safe", "nslookup", "tasks.safe")).match(/(?<=^Address: )\S+$/gm) ?? []
      expect(await inside(1, "safe", "ping", "-c", "1", "-s", "8900", address ?? "")).toContain("1 packets received")
    })

    it("packets between two workers do not pass through the leader", async () => {
      const connections = ["state", "established", "dst", fleet.cluster.nodes[2]?.address ?? ""]
      await eventually("they have a link", async () =>
        expect(await fleet.engines[1]?.inNamespace("ss", "-Htn", ...connections)).toContain(":2377"),
      )
      expect((await answers(1, "safe")).size).toBe(3)
    })

    it("a node with the data path tunnel shares every network with the others", async () => {
      await swarm("network", "create", "--driver", "overlay", "front")
      await create("web", ...quick, "--mode", "global", "--network", "front", "nginx:alpine")
      await eventually("all answer", async () => expect((await answers(2, "web")).size).toBe(3))
      expect(await fleet.engines[2]?.inNamespace("nft", "list", "ruleset")).toMatch(
        /dport 4789 @th,96,24 \{ \w+, \w+, \w+ \} iifname != "lo" drop/,
      )
    })

    it("a published port of a tunnel node forwards to containers elsewhere, which see the client's address", async () => {
      const command = ["busybox", "chroot", "/host", process.execPath, "-e", mirrorScript]
      const mount = ["--mount", "type=bind,source=/,target=/host,readonly"]
      await create("mirror", ...quick, "--constraint", "node.role==manager", "-p", "5000:80", ...mount, ...command)
      const [file, args] = within(fleet.outside.namespace, process.execPath, [
        "-e",
        askScript,
        fleet.cluster.nodes[2]?.address ?? "",
      ])
      await eventually("it answers", async () => {
        expect((await promisify(execFile)(file, args, { timeout: 5_000 })).stdout.trim()).toBe(fleet.outside.address)
      })
    })

    it("nothing of the tunnel is left when the last network is gone", async () => {
      await swarm("service", "rm", "safe", "web", "mirror")
      for (const engine of fleet.engines) {
        await eventually("no device and no rule", async () => {
          const left = await engine.inNamespace("sh", "-c", "ip -o link; nft list tables")
          expect(left).not.toMatch(/drydock|dd-|dv-/)
        })
      }
    })
  },
)
