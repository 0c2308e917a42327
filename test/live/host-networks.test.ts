import { execFile } from "node:child_process"
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { setTimeout as pause } from "node:timers/promises"
import { promisify } from "node:util"
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest"
import { readOrEmpty } from "../../nodes/network/driver/connection-limits.ts"
import { answering } from "../../testbed/cluster.ts"
import { missingDockerd } from "../../testbed/dockerd.ts"
import { eventually } from "../../testbed/eventually.ts"
import { type Fleet, startFleet } from "../../testbed/fleet.ts"
import { holdConnections, holdingServer } from "../../testbed/held-connections.ts"
import { LastingClients } from "../../testbed/redeploy/lasting-clients.ts"
import { serverCommand } from "../../testbed/redeploy/server.ts"
import { request } from "../../testbed/request.ts"
import { managerCli, quick } from "./manager-cli.ts"

const withHost = ["--mount", "type=bind,source=/,target=/host,readonly"]
const server = [...withHost, "busybox", ...serverCommand]
const onManager = ["--constraint", "node.role==manager"]
const onWorker = ["--constraint", "node.role==worker"]

/** The manager is 10.0.1.11 and the worker 10.0.2.12. The machine outside the swarm is 10.0.3.13. */
describe.skipIf(missingDockerd() !== undefined)("networks on hosts behind a router, with an MTU of 1400", () => {
  let fleet: Fleet
  const { swarm, create } = managerCli(() => fleet)
  const shims = mkdtempSync(join(tmpdir(), "drydock-shims-"))

  beforeAll(async () => {
    // The worker has no working conntrack, so both ways of moving UDP flows are tested.
    writeFileSync(join(shims, "conntrack"), "#!/bin/sh\nexit 127\n", { mode: 0o755 })
    const settings = (index: number) => (index === 1 ? { env: { PATH: `${shims}:${process.env.PATH}` } } : {})
    fleet = await startFleet({ managers: 1, workers: 1, setups: "routed-hosts,small-mtu", settings })
    for (const host of [0, 1])
      await eventually("the DNS server runs before any network", async () => (await nameServers(host)).length === 1)
    await swarm("network", "create", "-d", "overlay", "--opt", "com.docker.network.driver.mtu=1400", "front")
    await create("client", ...quick, "--mode", "global", "--network", "front", "nginx:alpine")
  })

  afterAll(async () => {
    await fleet?.end()
    rmSync(shims, { recursive: true })
  })

  const node = (host: number) => fleet.cluster.nodes[host] ?? expect.unreachable("there is no such node")
  const engine = (host: number) => fleet.engines[host] ?? expect.unreachable("there is no such host")
  const container = async (host: number, service: string): Promise<string> =>
    await engine(host).docker("ps", "-q", "--filter", `label=com.docker.swarm.service.name=${service}`)
  const inside = async (host: number, service: string, script: string): Promise<string> =>
    await engine(host).docker("exec", await container(host, service), "sh", "-c", script)
  const namespace = async (host: number, service: string): Promise<string> =>
    await engine(host).docker("inspect", "--format", "/proc/{{.State.Pid}}/ns/net", await container(host, service))
  /** A script of this machine's, in a network namespace. */
  const shell = async (file: string, script: string): Promise<string> =>
    (await promisify(execFile)("nsenter", [`--net=${file}`, "sh", "-ec", script])).stdout.trim()
  const nameServers = async (host: number): Promise<ReadonlyArray<string>> => {
    const pids = (await promisify(execFile)("ip", ["netns", "pids", engine(host).namespace])).stdout.split("\n")
    return pids.filter((pid) => readOrEmpty(`/proc/${pid}/cmdline`).includes("names/main.js"))
  }
  const outside = () => `/run/netns/${fleet.outside.namespace}`
  const virtualIp = async (service: string): Promise<string> =>
    (await swarm("service", "inspect", "-f", "{{(index .Endpoint.VirtualIPs 0).Addr}}", service)).replace(/\/.*/, "")

  it("a new swarm takes its subnets from where no host is, and nodes report their routes", async () => {
    expect(await swarm("network", "inspect", "-f", "{{(index .IPAM.Config 0).Subnet}}", "front")).toBe("10.248.1.0/24")
    const label = '{{index .Description.Engine.Labels "drydock.routes"}}'
    expect((await swarm("node", "inspect", "-f", label, "worker1")).split(" ")).toContain("10.0.2.0/24")
  })

  it("an overlay in the subnet of a host leaves nodes and neighbours reachable, and the collision is named", async () => {
    const body = { Name: "lan", Driver: "overlay", IPAM: { Config: [{ Subnet: "10.0.2.0/23" }] } }
    const created = await node(0).call("POST", "/networks/create", { body })
    expect(JSON.stringify(created.body)).toContain("contains 10.0.2.12, the address of node worker1")
    await create("web", ...quick, "--mode", "global", "--network", "lan", "nginx:alpine")
    for (const host of [0, 1]) {
      for (const address of [node(1 - host).address, fleet.outside.address])
        await eventually("the host reaches it", () =>
          engine(host).inNamespace("busybox", "ping", "-c1", "-W2", address),
        )
      const twice = "for i in 1 2; do request web 5; done | sort -u | wc -l"
      await eventually("both tasks answer", async () => expect(await inside(host, "web", twice)).toBe("2"))
      await inside(host, "web", "ping -c1 -W20 10.0.1.1")
      expect(node(host).log()).toContain("the subnet 10.0.2.0/23 of network lan contains 10.0.2.12")
    }
    const id = await swarm("network", "inspect", "--format", "{{.ID}}", "lan")
    const findings = JSON.stringify(await node(0).get(`/drydock/networks/${id}/doctor`))
    expect(findings).toContain("subnet is also that of eth0 on worker1")
    expect(findings).toContain("subnet contains 10.0.2.12, the address of a node")
    await swarm("service", "rm", "web")
    await eventually("the network is free", () => swarm("network", "rm", "lan"))
    await eventually("its bridges are gone", async () => {
      for (const host of [0, 1]) expect(await engine(host).inNamespace("ip", "route")).not.toContain("10.0.2.0/23")
    })
  })

  it("a task on an internal network reaches no server and no published port of any host", async () => {
    await swarm("network", "create", "-d", "overlay", "--internal", "--subnet", "10.0.3.0/24", "closed")
    await create("vault", ...quick, "--mode", "global", "--network", "closed", "-p", "7100:80", "nginx:alpine")
    const addresses = await Promise.all(
      [0, 1].map(async (host) => /inet (10\.0\.3\.\d+)/.exec(await engine(host).inNamespace("ip", "address"))?.[1]),
    )
    const fetch = (url: string) => `timeout 2 wget -qO- ${url} 2>/dev/null`
    await eventually("its own service answers", () => inside(0, "vault", fetch("http://vault")))
    await eventually("its published port answers", () => request(engine(1), "10.0.1.11:7100", 5))
    const listening = [0, 1].map((host) =>
      engine(host).inNamespace(
        "sh",
        "-c",
        `busybox httpd -f -p 8099 -h ${shims} & echo $! >${shims}/${host}; wait; true`,
      ),
    )
    onTestFinished(async () => {
      for (const host of [0, 1]) process.kill(Number(readFileSync(join(shims, `${host}`), "utf8")))
      await Promise.all(listening)
    })
    for (const [host, address] of addresses.entries())
      await eventually("the server answers", () => engine(host).inNamespace("curl", "-sf", `${address}:8099/conntrack`))
    const urls = addresses.flatMap((address) => [`http://${address}:8099/conntrack`, `http://${address}:7100`])
    expect(await inside(0, "vault", `${urls.map((url) => `${fetch(url)} &`).join(" ")} wait`)).toBe("")
  })

  it("a host in the subnet of an overlay reaches the manager's port before it has joined", async () => {
    await eventually("it connects", () => shell(outside(), "busybox nc -w 5 10.0.1.11 2377 -e true"))
    await swarm("service", "rm", "vault")
    await eventually("the hosts have their route to it again", async () => {
      for (const host of [0, 1]) expect(await engine(host).inNamespace("ip", "route")).not.toContain("10.0.3.0/24")
    })
  })

  it("UDP clients that keep their socket follow a service's updates, and those that came early are seen", async () => {
    const clients = new LastingClients()
    onTestFinished(() => clients.end())
    const published = [0, 1].map((host) => ({ protocol: "udp" as const, host: node(host).address, port: 8125 }))
    clients.start("outside", outside(), published)
    for (const host of [0, 1])
      clients.start(`client${host}`, await namespace(host, "client"), [{ protocol: "udp", host: "sink", port: 80 }])
    await create("sink", ...quick, "--network", "front", "--hostname", "one", "-p", "8125:80/udp", ...server)
    const isFrom = (name: string) => (answer: string, key: string) =>
      key.includes("outside") ? answer === `${name} ${fleet.outside.address}` : answer.startsWith(name)
    await clients.answered(isFrom("one"))
    for (const order of ["start-first", "stop-first"]) {
      await swarm("service", "update", "--detach", "--hostname", order, "--update-order", order, "sink")
      await clients.answered(isFrom(order))
    }
    await swarm("service", "rm", "sink")
  })

  it("a container forwards packets to a virtual IP", async () => {
    const gateway = await namespace(0, "client")
    const far = fleet.lan.add().namespace
    await shell(
      gateway,
      `ip link add vpn type veth peer name vpn netns ${far}; ip address add 192.0.2.1/24 dev vpn; ip link set vpn up
      ip -n ${far} address add 192.0.2.2/24 dev vpn; ip -n ${far} link set vpn up
      ip -n ${far} route add 10.248.0.0/14 via 192.0.2.1; sysctl -qw net.ipv4.ip_forward=1
      nft 'table ip vpn { chain out { type nat hook postrouting priority 100; ip saddr 192.0.2.2 masquerade; }; }'`,
    )
    const ask = async () => request({ namespace: far }, await virtualIp("client"), 5)
    await eventually("both tasks answer", async () => expect(await ask()).not.toBe(await ask()))
  })

  it("while a target port changes, old and new tasks each get traffic on their own port", async () => {
    const options = ["--replicas", "2", "-p", "7000:80", "--update-order", "start-first", "--update-delay", "1h"]
    const serve = "echo $PORT >/index.html; exec httpd -f -p $PORT -h /"
    await create("port", ...quick, ...options, "--env", "PORT=80", "busybox", "sh", "-c", serve)
    const change = ["--publish-rm", "80", "--publish-add", "7000:8080", "--env-add", "PORT=8080"]
    await swarm("service", "update", "--detach", ...change, "port")
    await eventually("both answer, and nothing fails", async () => {
      const answers = await shell(outside(), "for i in 1 2 3 4; do curl -sfm 5 10.0.2.12:7000; done")
      expect(answers.split("\n").sort()).toEqual(["80", "80", "8080", "8080"])
    })
    await swarm("service", "rm", "port")
  })

  it("one task takes 50,000 connections from one address, and the same source ports through two nodes", async () => {
    const holder = ["--sysctl", "net.core.somaxconn=65535", ...withHost, "busybox", "chroot", "/host", "perl", "-e"]
    await create("hub", ...quick, ...onWorker, "-p", "7200:80", ...holder, holdingServer(80))
    const task = await namespace(1, "hub")
    const held = async () => Number((await shell(task, "ss -Hltn 'sport = :80'")).split(/\s+/)[1])
    for (const host of [0, 1])
      await eventually("the node forwards to the task", async () => {
        const before = await held()
        await shell(outside(), `busybox nc -w 5 ${node(host).address} 7200 -e true`)
        expect(await held()).toBeGreaterThan(before)
        expect(await engine(host).inNamespace("nft", "list table ip drydock")).toMatch(/dport 7200 dnat/)
      })
    expect(await inside(1, "hub", "cat /sys/class/net/ingress/mtu")).toBe("1350")
    const before = await held()
    const hold = async (from: string, host: number, count: number): Promise<void> => {
      const connections = await holdConnections(from, node(host).address, 7200, count)
      onTestFinished(connections.close)
      expect(connections.count).toBe(count)
    }
    const first = fleet.lan.add().namespace
    for (const host of [0, 1]) await hold(first, host, 500)
    await hold(fleet.lan.add().namespace, 0, 50_000)
    await eventually("the task has them all", async () =>
      expect((await held()) - before).toBeGreaterThanOrEqual(51_000),
    )
    await swarm("service", "rm", "hub")
  })

  it("after a prune has removed the bridge of a waiting job, the nodes go on using each other's tasks", async () => {
    await swarm("network", "create", "-d", "overlay", "jobs")
    await create("queue", ...quick, ...onManager, "--network", "jobs", "busybox", "sleep", "1d")
    await create("job", ...quick, ...onWorker, "--network", "jobs", "--restart-delay", "24h", "busybox", "sleep", "1d")
    await engine(1).docker("kill", await container(1, "job"))
    await eventually("the job waits", async () => expect(await swarm("service", "ps", "job")).toMatch(/Ready +Ready/))
    expect(await engine(1).docker("system", "prune", "--force")).toContain("jobs")
    // Each probe is a connection that the host refuses. Those of four rounds would have found the node lost.
    const probes = async () => Number(/AttemptFails +(\d+)/.exec(await engine(0).inNamespace("nstat", "-asz"))?.[1])
    const first = await probes()
    await eventually("the manager has probed", async () => (await probes()) >= first + 4, { every_ms: 300 })
    const twice = "for i in 1 2; do request client 5; done | sort -u | wc -l"
    for (const host of [0, 1])
      await eventually("both tasks answer", async () => expect(await inside(host, "client", twice)).toBe("2"))
  })

  const isPolled = () => readOrEmpty(`/proc/${node(0).pid}/net/ip_tables_names`).includes("filter")

  it("an idle node starts no programs", async ({ skip }) => {
    skip(isPolled(), "the kernel does not announce changes of iptables-legacy")
    /** The page faults of the children that have exited. */
    const started = () => readFileSync(`/proc/${node(0).pid}/stat`, "utf8").split(" ")[10]
    await eventually("none starts for longer than the daemon's tick", async () => {
      const before = started()
      await pause(4_500)
      return started() === before
    })
  })

  it("DNS names resolve while the daemon is paused or stopped, where no other node could answer", async () => {
    const lookUp = () => inside(0, "queue", "nslookup -type=a queue")
    const found = `Address: ${await virtualIp("queue")}`
    const [first] = await nameServers(0)
    node(0).signal("SIGSTOP")
    expect(await lookUp()).toContain(found)
    await node(0).end("SIGTERM")
    expect(await lookUp()).toContain(found)
    node(0).start()
    await answering(node(0))
    await eventually("the daemon informs the same server", async () => {
      await swarm("service", "create", "-d", "--name", "late", "--replicas=0", "--network=jobs", "busybox").catch(
        String,
      )
      await inside(0, "queue", "nslookup -type=a late")
    })
    expect(await nameServers(0)).toEqual([first])
    process.kill(Number(first), "SIGKILL")
    await eventually("the server has exited", () => !existsSync(`/proc/${first}/fd/0`))
    await eventually("a new one answers", async () => expect(await lookUp()).toContain(found))
  })
})
