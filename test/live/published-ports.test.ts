import { execFile } from "node:child_process"
import { promisify } from "node:util"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { defaultIngressLimits } from "../../nodes/network/ingress/limits.ts"
import { missingDockerd } from "../../testbed/dockerd.ts"
import { eventually } from "../../testbed/eventually.ts"
import { type Fleet, startFleet } from "../../testbed/fleet.ts"
import { within } from "../../testbed/lan.ts"
import { managerCli, quick } from "./manager-cli.ts"

/** Answers a line with the address of who asks. */
const server = `
  require("node:net").createServer((client) => {
    client.on("error", () => undefined).on("data", () => client.write(client.remoteAddress + "\\n"))
  }).listen(80, "0.0.0.0")`
const mirror = [
  "--mount",
  "type=bind,source=/,target=/host,readonly",
  "busybox",
  "chroot",
  "/host",
  process.execPath,
  "-e",
  server,
]

/** Without a health check a task gets connections as soon as it starts, and refuses them until its server listens. */
const listens = [
  "--health-cmd",
  "grep -q ':0050 ' /proc/net/tcp",
  "--health-interval",
  "200ms",
  "--health-retries",
  "1000",
]

/** How long a client waits for an answer: it asks again and again to be connected. */
const timeout_s = 120

describe.skipIf(missingDockerd() !== undefined)("published ports on hosts where rules are tidied at any moment", () => {
  let fleet: Fleet

  beforeAll(async () => {
    fleet = await startFleet({ managers: 1, workers: 1, setups: "tidied-rules,lost-disk" })
  })

  afterAll(() => fleet?.end())

  const { swarm, create } = managerCli(() => fleet)

  /** Connects once, from outside, and says what the server answers. */
  const ask = async (host: number, port: number): Promise<string> => {
    const address = fleet.cluster.nodes[host]?.address ?? expect.unreachable("there is no such node")
    const script = `
      const client = require("node:net").connect(${port}, "${address}")
      client.on("connect", () => client.write("?")).on("error", (error) => console.log(error.code))
      client.on("data", (answer) => { console.log(String(answer).trim()); client.destroy() })
      client.on("close", () => process.exit()).setTimeout(${timeout_s * 1000}, () => process.exit())`
    const [file, args] = within(fleet.outside.namespace, process.execPath, ["-e", script])
    return (await promisify(execFile)(file, args)).stdout.trim()
  }

  it("the very first connection is served by a task, which sees the client's address", async () => {
    let served = 0
    for (let port = 6000; served < 3 && port < 6010; port++) {
      const begun = performance.now()
      await swarm(
        "service",
        "create",
        "--detach",
        "--quiet",
        "--no-resolve-image",
        "-p",
        `${port}:80`,
        ...listens,
        ...mirror,
      )
      // The command returns before the nodes have heard of the port, and until then it is closed.
      const answers = fleet.engines.map(async (engine, host) => {
        await eventually("the host knows the port", async () =>
          expect(await engine.inNamespace("nft", "list table ip drydock")).toMatch(new RegExp(`\\b${port}\\b`)),
        )
        return await ask(host, port)
      })
      const given = await Promise.all(answers)
      // A port holds its clients only for a while, which a task's start can outlast on a slow machine.
      const isTooSlow = performance.now() - begun > defaultIngressLimits.opening_ms
      if (isTooSlow && given.includes("ECONNRESET")) continue
      expect(given).toEqual([fleet.outside.address, fleet.outside.address])
      served++
    }
    expect(served).toBe(3)
  })

  it("connections are served again after rules, devices or forwarding are removed from the hosts", async () => {
    // As engines and ufw have it.
    for (const engine of fleet.engines) await engine.inNamespace("iptables", "-P", "FORWARD", "DROP")
    await create("mirror", ...quick, "--mode", "global", "-p", "5000:80", ...mirror)
    const hands = ["ip rule flush; ip rule add pref 32766 lookup main", "iptables -F", "nft delete table ip drydock"]
    for (const hand of [...hands, "ip link del dd-ingress", "sysctl -qw net.ipv4.ip_forward=0"]) {
      await Promise.all(fleet.engines.map((engine) => engine.inNamespace("sh", "-c", hand)))
      await eventually(`the ports are there again after ${hand}`, async () => {
        for (const host of [0, 1, 0, 1]) expect(await ask(host, 5000)).toBe(fleet.outside.address)
      })
    }
    const log = fleet.cluster.nodes[0]?.log() ?? ""
    for (const restored of [
      "ip rule add pref 30000",
      "iptables -I",
      "nft table drydock",
      "sysctl net/ipv4/ip_forward=1",
    ])
      expect(log).toContain(restored)
  })

  it.each([
    ["50-1049", 80],
    ["20050-21049", 20_080],
  ])("the kernel maps a port of the range %s to the matching port of a task", async (range, port) => {
    const ports = ["-p", `${range}:50-1049`]
    await swarm(
      "service",
      "create",
      "--detach",
      "--no-resolve-image",
      "--name",
      `range${port}`,
      ...ports,
      ...quick,
      ...listens,
      ...mirror,
    )
    for (const host of [0, 1])
      await eventually("the task sees its client", async () => {
        expect(await ask(host, port)).toBe(fleet.outside.address)
      })
    await swarm("service", "rm", `range${port}`)
  })
})
