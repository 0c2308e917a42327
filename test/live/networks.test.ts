import { execFile } from "node:child_process"
import { promisify } from "node:util"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { answering } from "../../testbed/cluster.ts"
import { missingDockerd } from "../../testbed/dockerd.ts"
import { eventually, hang_ms } from "../../testbed/eventually.ts"
import { type Fleet, startFleet } from "../../testbed/fleet.ts"
import { hostState } from "../../testbed/host-state.ts"
import { within } from "../../testbed/lan.ts"
import type { NodeProcess } from "../../testbed/node-process.ts"
import { docker } from "../conformance/docker.ts"
import { managerCli, quick } from "./manager-cli.ts"

const cannot = missingDockerd()
const image = "nginx:alpine"

/** A task that takes requests before its server listens would refuse some. */
const checked = ["--health-cmd", "wget -qO- 127.0.0.1", "--health-interval", "1s", "--health-retries", "100"]

/** Asks a service by its name until it is told to stop; prints how many requests were made, and each that failed. */
const clientScript = `
  n=0; rm -f /stop
  while [ ! -e /stop ]; do n=$((n + 1)); request $1 > /answer 2> /why || echo "request $n: $(cat /why)"; done
  echo "requests: $n"`

/** Answers with the address of who asks, over TCP on port 80 and UDP on 81. */
const mirrorScript = `
  require("node:net").createServer((client) => client.end(client.remoteAddress)).listen(80, "0.0.0.0")
  const socket = require("node:dgram").createSocket("udp4").bind(81)
  socket.on("message", (_, { address, port }) => socket.send(address, port, address))`

/** Asks ports 5000 (TCP) and 5001 (UDP) of an address, and prints the answers. */
const askScript = `
  const [, host] = process.argv
  require("node:net").connect(5000, host).on("data", (answer) => console.log("tcp " + answer))
  const socket = require("node:dgram").createSocket("udp4")
  socket.on("message", (answer) => { console.log("udp " + answer); socket.close() })
  socket.send("who am I?", 5001, host)`

describe.skipIf(cannot !== undefined)("networks between three hosts, each with a real engine", () => {
  let fleet: Fleet

  beforeAll(async () => {
    fleet = await startFleet({ managers: 1, workers: 2 })
  })

  afterAll(() => fleet?.end())

  const at = (index: number): NodeProcess => fleet.cluster.nodes[index] ?? expect.unreachable("there is no such node")

  const { swarm, create } = managerCli(() => fleet)

  /** A command in the one container of a service, wherever that runs; what it prints. */
  const inside = async (service: string, ...command: ReadonlyArray<string>): Promise<string> => {
    for (const engine of fleet.engines) {
      const id = await engine.docker("ps", "-q", "--filter", `label=com.docker.swarm.service.name=${service}`)
      if (id !== "") return await engine.docker("exec", id.split("\n")[0] ?? "", ...command)
    }
    return expect.unreachable(`${service} runs nowhere`)
  }

  it("a service is found by its name, reached through its virtual IP, and balanced over all hosts", async () => {
    await swarm("network", "create", "--driver", "overlay", "front")
    await swarm("network", "create", "--driver", "overlay", "back")
    await create("web", ...quick, ...checked, "--mode", "global", "--network", "name=front,alias=www", image)
    await create("db", ...quick, "--network", "back", "--constraint", "node.role==worker", image)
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
    const addresses = async (name: string) =>
      [...(await inside("client", "nslookup", name)).matchAll(/^Address: (\S+)$/gm)].map(([, address]) => address)
    const [virtualIp] = JSON.parse(
      await swarm("service", "inspect", "web", "--format", "{{json .Endpoint.VirtualIPs}}"),
    )
    for (const name of ["web", "www"]) expect(await addresses(name)).toEqual([virtualIp.Addr.split("/")[0]])
    expect(new Set(await addresses("tasks.web")).size).toBe(3)
    const sixTimes = "set -e; for i in 1 2 3 4 5 6; do request web; done"
    expect(new Set((await inside("client", "sh", "-c", sixTimes)).split("\n")).size).toBe(3)
  })

  it("a container can reach a service as soon as it starts", async () => {
    const job = ["--mode", "replicated-job", "--replicas", "6", "--restart-condition", "none", "--network", "front"]
    await swarm("service", "create", "--detach", "--name", "early", ...job, "busybox", "request", "web")
    await eventually("every task has ended", async () => {
      const states = await swarm("service", "ps", "--format", "{{.CurrentState}}", "early")
      expect(states.match(/^(Complete|Failed)/gm)).toHaveLength(6)
    })
    expect(await swarm("service", "ps", "--format", "{{.Error}}", "early")).toBe("")
    await swarm("service", "rm", "early")
  })

  it("a container outside a service's networks can neither resolve nor reach it", async () => {
    await expect(inside("client", "nslookup", "db")).rejects.toThrow()
    const [{ Addr }] = JSON.parse(await swarm("service", "inspect", "db", "--format", "{{json .Endpoint.VirtualIPs}}"))
    await expect(inside("client", "timeout", "2", "wget", "-qO-", `http://${Addr.split("/")[0]}`)).rejects.toThrow()
  })

  it("no request of a client fails while the service is updated, a node drained and the daemons restarted", async () => {
    const asked = inside("client", "sh", "-c", clientScript, "client", "web")
    await swarm("service", "update", "--detach=false", "--quiet", "--force", "web")
    await swarm("node", "update", "--availability", "drain", "worker2")
    for (const node of fleet.cluster.nodes.slice(1)) {
      await node.end(node.name === "worker1" ? "SIGTERM" : "SIGKILL")
      node.start()
      await answering(node)
    }
    // The node may register just now, which makes the version that the CLI has read an old one.
    await eventually("worker2 takes tasks again", () => swarm("node", "update", "--availability", "active", "worker2"))
    await eventually("the service is everywhere again", async () => {
      expect(await swarm("service", "ls", "--filter", "name=web", "--format", "{{.Replicas}}")).toBe("3/3")
    })
    await inside("client", "touch", "/stop")
    expect(await asked).toMatch(/^requests: \d{2,}$/)
  })

  it("a container behind a published port sees the client's own address, whichever node was asked", async () => {
    const mirror = ["busybox", "chroot", "/host", process.execPath, "-e", mirrorScript]
    const mount = ["--mount", "type=bind,source=/,target=/host,readonly"]
    await create("mirror", ...quick, "--mode", "global", "-p", "5000:80", "-p", "5001:81/udp", ...mount, ...mirror)
    const ask = async ({ address }: NodeProcess, timeout = hang_ms) => {
      const [file, args] = within(fleet.outside.namespace, process.execPath, ["-e", askScript, address])
      return (await promisify(execFile)(file, args, { timeout })).stdout.trim().split("\n").sort()
    }
    const own = [`tcp ${fleet.outside.address}`, `udp ${fleet.outside.address}`]
    // Until the tasks listen, a datagram is lost and the script waits for ever.
    for (const node of fleet.cluster.nodes)
      await eventually("it answers", async () => expect(await ask(node, 5_000)).toEqual(own))
    // As often as there are tasks: on this node, and on others.
    for (const node of fleet.cluster.nodes) for (let i = 0; i < 3; i++) expect(await ask(node)).toEqual(own)
  })

  it("containers made by hand find services and each other across hosts, and their addresses are free once they are gone", async () => {
    const subnets = ["--subnet", "10.90.0.0/28", "--ipv6", "--subnet", "fd00:90::/64"]
    await swarm("network", "create", "--driver", "overlay", "--attachable", ...subnets, "meeting")
    await create("clerk", ...quick, "--network", "meeting", "--mode", "global", image)
    const on = async (index: number, ...args: ReadonlyArray<string>): Promise<string> => {
      const { code, stdout, stderr } = await docker(`unix://${at(index).socketPath}`, args)
      if (code !== 0) throw new Error(`docker ${args.join(" ")}: ${code} ${stderr}`)
      return stdout.trim()
    }
    const run = (index: number, name: string, ...options: ReadonlyArray<string>) =>
      on(index, "run", "--detach", "--name", name, ...options, "busybox", "sleep", "1d")
    const addressOf = (index: number, name: string) =>
      on(index, "inspect", "--format", "{{.NetworkSettings.Networks.meeting.IPAddress}}", name)
    await run(1, "ann", "--network", "meeting", "--network-alias", "chair")
    await run(2, "bob", "--network", "meeting")
    // One that runs already, on a network of its own host, too.
    await run(0, "cyd")
    await on(0, "network", "connect", "--alias", "guest", "meeting", "cyd")
    const [ann, cyd] = [await addressOf(1, "ann"), await addressOf(0, "cyd")]
    const finds = async (index: number, who: string, name: string, address: string) =>
      eventually(`${who} finds ${name}`, async () =>
        expect(await on(index, "exec", who, "nslookup", name)).toContain(`Address: ${address}`),
      )
    await finds(2, "bob", "ann", ann)
    await finds(2, "bob", "chair", ann)
    await finds(2, "bob", "guest", cyd)
    await finds(0, "cyd", "ann", ann)
    for (const [index, who] of ["cyd", "ann", "bob"].entries())
      expect(await on(index, "exec", who, "request", "clerk")).not.toBe("")
    for (const ping of ["ping", "ping6"])
      expect(await inside("clerk", ping, "-c", "1", "ann")).toContain("1 packets received")
    // The engine does not know which addresses are free.
    const direct = fleet.engines[1]?.docker("run", "--rm", "--network", "meeting", "busybox", "true")
    await expect(direct).rejects.toThrow("no available IPv4 addresses")
    await fleet.engines[1]?.docker("restart", "--time=0", "ann")
    await finds(2, "bob", "ann", await addressOf(1, "ann"))
    await expect(swarm("network", "rm", "meeting")).rejects.toThrow("is in use by")

    // 13 addresses: three nodes, a virtual IP, three tasks. What is not given back is soon missing.
    await on(0, "network", "disconnect", "meeting", "cyd")
    for (let i = 0; i < 8; i++) await on(2, "run", "--rm", "--network", "meeting", "busybox", "request", "clerk")
    await at(1).end("SIGKILL")
    await fleet.engines[1]?.docker("rm", "--force", "ann")
    at(1).start()
    await answering(at(1))
    await on(2, "rm", "--force", "bob")
    await on(0, "rm", "--force", "cyd")
    await swarm("service", "rm", "clerk")
    await eventually("the network is free", () => swarm("network", "rm", "meeting"))
  })

  it("nothing is left on any host when the last service is gone", async () => {
    await swarm("service", "rm", "web", "db", "client", "mirror")
    await eventually("the hosts are as they were", async () =>
      expect(await Promise.all(fleet.engines.map(hostState))).toEqual(fleet.before),
    )
    await swarm("network", "rm", "front", "back")
  })
})
