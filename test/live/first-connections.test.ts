import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest"
import { missingDockerd } from "../../testbed/dockerd.ts"
import { eventually, hang_ms } from "../../testbed/eventually.ts"
import { type Fleet, startFleet } from "../../testbed/fleet.ts"
import { SlowNft } from "../../testbed/slow-nft.ts"
import { Peer, serverPort } from "../../testbed/traffic/peer.ts"
import { namespaceOf } from "../../testbed/traffic/site.ts"
import { managerCli, quick } from "./manager-cli.ts"

describe.skipIf(missingDockerd() !== undefined)("a task whose own rules are late", () => {
  let fleet: Fleet
  let nft: SlowNft
  const { swarm, create } = managerCli(() => fleet)
  const engine = () => fleet.engines[0] ?? expect.unreachable("there is no engine")
  const on = (role: string) => [...quick, "--constraint", `node.role==${role}`]
  const echo = ["busybox", "nc", "-ll", "-p", "7", "-e", "cat"]

  beforeAll(async () => {
    nft = new SlowNft(600)
    fleet = await startFleet({ managers: 1, workers: 1, settings: () => ({ env: nft.env }) })
    await swarm("network", "create", "--driver", "overlay", "front")
    await swarm("network", "create", "--driver", "overlay", "--internal", "back")
    await Promise.all([
      create("near", ...on("manager"), "--network", "front", ...echo),
      create("far", ...on("worker"), "--network", "back", ...echo),
      create("idle", ...quick, "--replicas", "0", "--network", "front", ...echo),
    ])
  })

  afterAll(async () => {
    nft?.speedUp()
    await fleet?.end()
    nft?.remove()
  })

  // The host listens on port 2377.
  const script = `
    echo near | nc near 7
    nc idle 2377 2>&1 </dev/null | grep -o refused
    { echo far; until [ -e /go ]; do sleep 1; done; echo open; sleep 1d; } | nc far 7`

  it.each([0, 1])("connects at once, and keeps the connection (bridge-nf-call-iptables=%i)", async (isFiltered) => {
    const setting = "/proc/sys/net/bridge/bridge-nf-call-iptables"
    await engine().inNamespace("sh", "-c", `[ ! -e ${setting} ] || echo ${isFiltered} >${setting}`)
    const name = `client${isFiltered}`
    nft.slowDown()
    await create(name, ...on("manager"), "--network", "front", "--network", "back", "busybox", "sh", "-c", script)
    const id = await engine().docker("ps", "-aq", "--filter", `name=${name}`)
    const pid = await engine().docker("inspect", "--format", "{{.State.Pid}}", id)
    const inside = (...command: ReadonlyArray<string>) => engine().inNamespace("nsenter", "-n", "-t", pid, ...command)
    const prints = (text: string) =>
      eventually("it gets its answers", async () => expect(await engine().docker("logs", id)).toBe(text))

    await prints("near\nrefused\nfar")
    expect(await inside("nft", "list tables")).not.toContain("drydock")

    nft.speedUp()
    await eventually("it has its rules", () => inside("nft", "list table ip drydock"))
    await inside("ip", "neigh", "flush", "all")
    await engine().docker("exec", id, "touch", "/go")
    await prints("near\nrefused\nfar\nopen")
  })

  it("uploads at once, and its first UDP socket carries full datagrams when the rules come", async () => {
    nft.slowDown()
    await create("sender", ...on("manager"), "--network", "back", "busybox", "sleep", "1d")
    const client = new Peer(await namespaceOf(engine(), "sender"))
    const server = new Peer(await namespaceOf(fleet.engines[1] ?? expect.unreachable(), "far"))
    for (const peer of [client, server]) onTestFinished(() => peer.end())
    await server.perform({ type: "serve" })
    const [host = ""] = (
      await swarm("service", "inspect", "-f", "{{(index .Endpoint.VirtualIPs 0).Addr}}", "far")
    ).split("/")
    const send = (protocol: "tcp" | "udp", size: number) =>
      client.perform({
        type: "send",
        protocol,
        up_bytes: size,
        down_bytes: size,
        host,
        port: serverPort,
        timeout_ms: hang_ms,
      })

    await send("tcp", 64_000)
    const answered = send("udp", 1_400)
    const flows = () => engine().inNamespace("conntrack", "-L", "-p", "udp", "--orig-dst", host)
    await eventually("the host has forwarded a datagram", async () => (await flows()) !== "")
    nft.speedUp()
    await answered
  })

  it("can rely on the host after another program has removed its rules", async () => {
    const show = () => engine().inNamespace("sh", "-c", "nft list chain ip drydock-standby balance && ip rule | sort")
    const before = await show()
    for (const command of ["nft delete table ip drydock-standby", "ip rule del pref 31998"]) {
      await engine().inNamespace("sh", "-c", command)
      await eventually("they are back", async () => expect(await show()).toBe(before))
    }
  })
})
